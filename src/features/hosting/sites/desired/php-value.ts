import { uploadMb } from "#cluster/nginx/desired/nginx.ts";
import { parseSize } from "#core/settings/nginx-values.ts";
import { toPhpValue, uploadSettings, type PhpValue } from "#core/settings/php-value.ts";

/** Why a setting does not do what it says; `null` if it does. */
export function findPhpProblem(name: string, value: PhpValue, limitMb = uploadMb): string | null {
  // Names of error levels are right in php.ini, although Nonet converts them to a number.
  if (name === "error_reporting") return null;
  const intended = toPhpValue(name, value);
  if (uploadSettings.includes(name) && exceedsUploadLimit(intended, limitMb)) {
    return `web servers accept at most ${limitMb}M; write ${limitMb}M, or raise the site's upload limit`;
  }

  if (intended === value) return null;
  if (/^\d+$/.test(String(value))) return `PHP reads ${value} as bytes; write ${intended}`;
  return `PHP does not understand ${value}; write ${intended}`;
}

/** The site's own PHP settings that keep uploads below a limit. */
export const listLowerUploadSettings = (php: Readonly<Record<string, PhpValue>>, limitMb: number): string[] =>
  uploadSettings.filter((name) => {
    const value = php[name];
    const bytes = value === undefined ? undefined : parseSize(String(toPhpValue(name, value)));
    // For PHP, 0 is no limit.
    return bytes !== undefined && bytes > 0 && bytes < limitMb * 1024 ** 2;
  });

const exceedsUploadLimit = (value: PhpValue, limitMb: number): boolean =>
  (parseSize(String(value)) ?? 0) > limitMb * 1024 ** 2;
