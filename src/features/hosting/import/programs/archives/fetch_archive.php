<?php
// Written by Nonet. Fetches an archive that people want to bring in, again only when it has changed.
require_once __DIR__ . '/run_program.php';

/**
 * Leaves an archive as the file `archive` in a folder. One that was fetched before and is the same stays unpacked there, as `notes.json`
 * says. Returns its name.
 */
function fetch_archive(string $work, string $inbox, string $kind): string {
  // Unpacking uses an archive up, so one that was interrupted there has to be fetched again.
  $known = is_file("$work/notes.json") ? json_decode((string) @file_get_contents("$work/source.json"), true) : null;
  if ($kind === 'copy') {
    // Its contents are the input, of which the file tells whether it is the same.
    ['ino' => $file, 'size' => $size, 'mtime' => $time] = fstat(STDIN);
    $source = ['name' => 'the copy', 'is' => "$file $size $time"];
    $fetch = fn() => @file_put_contents("$work/archive.part", STDIN);
  } else {
    $given = trim((string) fgets(STDIN));
    if ($kind === 'address') return fetch_address($work, $given, $known);
    is_file("$inbox/$given") || refuse("There is no $given in the folder import, where people put it by SFTP.");
    $size = filesize("$inbox/$given");
    $source = ['name' => $given, 'is' => implode(' ', [$given, $size, filemtime("$inbox/$given")])];
    $fetch = fn() => @copy("$inbox/$given", "$work/archive.part");
  }
  if (($known['is'] ?? null) === $source['is']) return $source['name'];
  begin_anew($work);
  demand_room($size, $work, $source['name']);
  if ($fetch() === false) refuse("There is no room for {$source['name']} on this web server.");
  return finish($work, $source);
}

/** Forgets what was fetched before. */
function begin_anew(string $work): void {
  run(['sh', '-euc', 'rm -rf "$0"/*', $work]);
}

function finish(string $work, array $source): string {
  rename("$work/archive.part", "$work/archive");
  file_put_contents("$work/source.json", json_encode($source));
  return $source['name'];
}

/** How long an archive counts as the same whose server does not tell, in seconds. */
const TRUST = 900;

/**
 * Goes on where a connection broke: hosts end those that take long. By curl(1), 33 is a server that cannot, and begins anew. No answer may
 * take more than the given number of 512 bytes; the kernel ends who writes more (153), or curl says that it cannot (23).
 */
const FETCH = <<<'END'
ulimit -f "$1"
shift
rm -f "$0"
for pause in 1 2 4 8 16 32; do
  curl "$@" --continue-at - --output "$0" && exit
  status=$?
  case $status in
    18 | 28 | 35 | 52 | 55 | 56 | 92) ;;
    33) rm -f "$0" ;;
    23 | 153) echo 'There is no room for it on this web server.' >&2 && exit 1 ;;
    *) exit $status ;;
  esac
  sleep $pause
done
exit $status
END;

function fetch_address(string $work, string $address, ?array $known): string {
  $name = basename((string) parse_url($address, PHP_URL_PATH));
  $is = hash('sha256', $address);
  $conditions = '';
  if (($known['is'] ?? null) === $is) {
    if ($known['etag'] === null && $known['modified'] === null && time() - $known['fetched'] < TRUST) return $name;
    if ($known['etag'] !== null) $conditions .= 'header = "If-None-Match: ' . addcslashes($known['etag'], '"\\') . "\"\n";
    if ($known['modified'] !== null) $conditions .= 'header = "If-Modified-Since: ' . addcslashes($known['modified'], '"\\') . "\"\n";
  } else {
    begin_anew($work);
  }
  // The address may let everybody fetch the site, so it is on no command line, which neighbours can read.
  file_put_contents("$work/curl", 'url = "' . addcslashes($address, '"\\') . "\"\n$conditions");
  run(
    ['sh', '-uc', FETCH, "$work/archive.part", (string) floor(measure_room($work) / 512), '--fail', '--silent', '--show-error', '--location', '--globoff', '--proto', '=https', '--connect-timeout', '20', '--retry', '3', '--config', "$work/curl", '--dump-header', "$work/headers"],
  );
  unlink("$work/curl");
  // After redirects, the last answer counts.
  $answers = preg_split('~\R\R~', trim(file_get_contents("$work/headers")));
  $headers = end($answers);
  if (preg_match('~^HTTP/\S+ 304~', $headers)) return $name;
  $read = fn(string $header) => preg_match("~^$header:\s*(.+?)\s*$~mi", $headers, $found) ? $found[1] : null;
  foreach (['tree', 'notes.json'] as $old) run(['rm', '-rf', "$work/$old"]);
  return finish($work, ['name' => $name, 'is' => $is, 'etag' => $read('etag'), 'modified' => $read('last-modified'), 'fetched' => time()]);
}
