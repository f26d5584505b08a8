/** The value that PHP gets for a setting of a site. */

export type PhpValue = string | number | boolean;

/** Error constants of PHP 8. PHP-FPM does not resolve their names in its own configuration. */
const errorLevels: Readonly<Record<string, number>> = {
  E_ERROR: 1,
  E_WARNING: 2,
  E_PARSE: 4,
  E_NOTICE: 8,
  E_CORE_ERROR: 16,
  E_CORE_WARNING: 32,
  E_COMPILE_ERROR: 64,
  E_COMPILE_WARNING: 128,
  E_USER_ERROR: 256,
  E_USER_WARNING: 512,
  E_USER_NOTICE: 1024,
  E_STRICT: 2048,
  E_RECOVERABLE_ERROR: 4096,
  E_DEPRECATED: 8192,
  E_USER_DEPRECATED: 16_384,
  E_ALL: 32_767,
};

export const uploadSettings = ["post_max_size", "upload_max_filesize"];
const sizeSettings = ["memory_limit", ...uploadSettings];

/** Converts a setting to the form in which PHP-FPM reads it as its author meant it. */
export function toPhpValue(name: string, value: PhpValue): PhpValue {
  // A size below 1000 without a unit can only mean megabytes.
  if (sizeSettings.includes(name) && /^[1-9]\d{0,2}$/.test(String(value))) return `${value}M`;
  if (typeof value !== "string") return value;
  if (name === "error_reporting") return evaluateErrorLevel(value) ?? value;
  return normalizeSize(value);
}

/** PHP reads only a whole number and the last letter: 100MB would be 100 bytes, and 1.5G only 1G. */
function normalizeSize(text: string): string {
  const [, decimal, unit = ""] = /^\s*(\d+\.\d+)\s*([mg])(?:i?b)?\s*$/i.exec(text) ?? [];
  if (decimal !== undefined) {
    const smallerUnit = unit.toUpperCase() === "G" ? "M" : "K";
    return `${Math.round(Number(decimal) * 1024)}${smallerUnit}`;
  }
  return text.replace(/^\s*(\d+)\s*([kmg])i?b\s*$/i, (_, size: string, letter: string) => size + letter.toUpperCase());
}

/** Evaluates an expression such as `E_ALL & ~(E_NOTICE | E_STRICT)`; `null` if it is invalid. */
function evaluateErrorLevel(text: string): number | null {
  const tokens = text.match(/\w+|\S/g) ?? [];
  if (!tokens.every(isKnownToken)) return null;

  const isWellFormed = /^(?:[~(\s]*\w+[)\s]*(?:[&|^](?!\s*$)|$))+$/.test(text);
  if (!isWellFormed) return null;

  const level = consumeExpression(tokens);
  return tokens.length === 0 ? level : null;
}

function isKnownToken(token: string): boolean {
  const isWord = /^\w/.test(token);
  return !isWord || token in errorLevels || /^\d+$/.test(token);
}

/** Removes an expression from the front of `tokens`, and evaluates it from left to right as `php.ini` does. */
function consumeExpression(tokens: string[]): number {
  let result = consumeOperand(tokens);
  while (["&", "|", "^"].includes(tokens[0] ?? "")) {
    const operator = tokens.shift();
    const operand = consumeOperand(tokens);
    if (operator === "&") result &= operand;
    else if (operator === "|") result |= operand;
    else result ^= operand;
  }
  return result;
}

function consumeOperand(tokens: string[]): number {
  const token = tokens.shift() ?? "";
  if (token === "~") return ~consumeOperand(tokens);
  if (token !== "(") return errorLevels[token] ?? Number(token);

  const result = consumeExpression(tokens);
  tokens.shift(); // The closing parenthesis.
  return result;
}
