/**
 * Values that PHP cannot read for a directive. PHP starts all the same, and uses 0, "off" or its default instead, so the mistake would
 * only show on the live site. The schema lets these values pass, because stored sites may have them.
 */
import { findNearest } from "../command/words.ts";
import { attempt } from "../util/attempt.ts";
import { joinWithOr, toSingleLine } from "../util/format.ts";
import { toPhpValue, type PhpValue } from "./php-value.ts";
import { listNames } from "./setting-names.ts";

/** The directives that Nonet checks, by how PHP 8.2 and 8.4 read their values. */
export const phpDirectives = {
  memory: ["memory_limit"],
  size: listNames(`
    post_max_size upload_max_filesize realpath_cache_size fiber.stack_size mysqlnd.net_read_buffer_size opcache.jit_buffer_size
    opcache.max_file_size`),
  /** Read like sizes: a suffix other than K, M or G is an error. */
  integer: listNames(`
    max_input_time max_input_vars max_input_nesting_level default_socket_timeout realpath_cache_ttl user_ini.cache_ttl
    unserialize_max_depth pcre.backtrack_limit pcre.recursion_limit session.cache_expire session.cookie_lifetime session.gc_divisor
    session.gc_maxlifetime session.gc_probability opcache.revalidate_freq opcache.file_update_protection mysqli.default_port
    mysqli.max_links mysqli.max_persistent mysqlnd.net_read_timeout zlib.output_compression_level zend.assertions`),
  /** Read up to the first character that is no part of a number, so `30s` is 30. */
  number: listNames(`
    max_execution_time max_file_uploads max_multipart_body_parts precision serialize_precision date.default_latitude
    date.default_longitude opcache.memory_consumption opcache.interned_strings_buffer opcache.max_accelerated_files
    opcache.max_wasted_percentage`),
  switch: listNames(`
    allow_url_fopen allow_url_include display_startup_errors enable_post_data_reading expose_php file_uploads html_errors
    ignore_repeated_errors ignore_repeated_source ignore_user_abort implicit_flush log_errors mail.add_x_header register_argc_argv
    short_open_tag zend.enable_gc zend.exception_ignore_args assert.active assert.exception pcre.jit phar.readonly
    mysqli.allow_local_infile mysqli.allow_persistent session.auto_start session.cookie_httponly session.cookie_secure
    session.lazy_write session.upload_progress.enabled session.use_cookies session.use_only_cookies session.use_strict_mode
    session.use_trans_sid opcache.enable opcache.enable_cli opcache.enable_file_override opcache.revalidate_path
    opcache.save_comments opcache.use_cwd opcache.validate_permission opcache.validate_timestamps`),
  switchOrSize: ["output_buffering", "zlib.output_compression"],
  switchOrStream: ["display_errors"],
  errorLevel: ["error_reporting"],
  timeZone: ["date.timezone"],
} as const;
type Kind = keyof typeof phpDirectives;

interface ValueRule {
  accepts(text: string): boolean;
  /** Completes the sentence “VALUE is …”. */
  explain(text: string): string;
}

/** PHP needs this much before it runs a script, and rejects a lower limit. */
const leastMemoryBytes = 2 * 1024 ** 2;

const rules: Readonly<Record<Kind, ValueRule>> = {
  memory: {
    accepts: (text) => parseQuantity(text) === -1 || (parseQuantity(text) ?? 0) >= leastMemoryBytes,
    explain: (text) =>
      `${parseQuantity(text) === undefined ? "not a size" : "less than the 2M that PHP needs"}; write a size such as 256M, or -1 for no limit`,
  },
  size: { accepts: isQuantity, explain: () => "not a size; write a whole number with K, M or G, such as 32M" },
  integer: { accepts: isQuantity, explain: () => "not a whole number; write digits without a unit" },
  number: { accepts: beginsWithNumber, explain: () => "not a number; write digits without a unit" },
  switch: { accepts: beginsWithNumber, explain: () => "neither on nor off; write one of these" },
  switchOrSize: { accepts: isQuantity, explain: () => "not a switch or a size; write on, off, or a size such as 4096" },
  switchOrStream: {
    accepts: (text) => beginsWithNumber(text) || /^std(?:out|err)$/i.test(text),
    explain: () => "neither on nor off; write on, off or stderr",
  },
  errorLevel: { accepts: isQuantity, explain: () => "not an error level of PHP; write E_ALL & ~E_NOTICE, or a number" },
  timeZone: { accepts: isTimeZone, explain: (text) => `not a time zone that PHP knows; ${suggestTimeZone(text)}` },
};

const kinds: ReadonlyMap<string, Kind> = new Map(
  Object.entries(phpDirectives).flatMap(([kind, names]) => names.map((name) => [name, kind as Kind] as const)),
);

/** Says why PHP cannot read the value of a directive; `undefined` if it can, or if Nonet does not know the directive. */
export function findPhpValueProblem(name: string, value: PhpValue): string | undefined {
  const kind = kinds.get(name);
  const text = replaceSwitchWord(String(toPhpValue(name, value)));
  // PHP replaces ${NAME} with an environment variable, which only the node knows.
  if (kind === undefined || text.includes("${") || rules[kind].accepts(text)) return undefined;
  return `“${toSingleLine(String(value), 40)}” is ${rules[kind].explain(text)}`;
}

/** In php.ini, these words and an empty value stand for 1 and 0, whatever the directive. */
function replaceSwitchWord(text: string): string {
  if (/^(?:on|yes|true)$/i.test(text)) return "1";
  return /^(?:off|no|false|none|null|\s*)$/i.test(text) ? "0" : text;
}

/** Reads an integer as `ini_parse_quantity()` does: in any base of PHP, with an optional K, M or G. `undefined` where PHP warns. */
function parseQuantity(text: string): number | undefined {
  const [, sign, digits, unit = ""] =
    /^\s*([-+]?)(?!0\s+\S)(0x[\da-f]+|0b[01]+|0o[0-7]+|0[0-7]*|[1-9]\d*)\s*([kmg])?\s*$/i.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const exponent = ["", "k", "m", "g"].indexOf(unit.toLowerCase());
  const amount = Number(digits.replace(/^0(?=\d)/, "0o")) * 1024 ** exponent;
  if (amount > 2 ** 64) return undefined;
  return sign === "-" ? -amount : amount;
}

function isQuantity(text: string): boolean {
  return parseQuantity(text) !== undefined;
}

function beginsWithNumber(text: string): boolean {
  return /^\s*[-+]?\.?\d/.test(text);
}

/** Debian's PHP takes the name of any zone file in /usr/share/zoneinfo, in any letter case. Unlike Temporal, it takes no offset. */
function isTimeZone(text: string): boolean {
  const name = text.replace(/^(?:posix|right)\//i, "");
  if (/^(?:factory|localtime|posixrules)$/i.test(name)) return true;
  return /^[a-z][\w+/-]*$/i.test(name) && attempt(() => Temporal.Now.plainDateISO(name)) !== undefined;
}

function suggestTimeZone(text: string): string {
  const zones = new Map(Intl.supportedValuesOf("timeZone").map((zone) => [zone.toLowerCase(), zone]));
  const similar = findNearest(text.toLowerCase(), [...zones.keys()]).flatMap((key) => zones.get(key) ?? []);
  return similar.length > 0 ? `did you mean ${joinWithOr(similar)}?` : "write a name such as Europe/Berlin or UTC";
}
