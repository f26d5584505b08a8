<?php
// Written by Nonet. Runs wp-cron.php in the current folder. In a network, WordPress chooses a site by the address of the request, and each
// site has its own schedule, so it then runs once more for each of them.
declare(strict_types=1);

/** Runs the due jobs of each live site of a network, in a process of its own, so that a site that fails stops no other. */
function nonet_run_network_cron(string $folder): void {
  global $wpdb;
  // Only a network has the table of sites.
  if (empty($wpdb->blogs)) return;
  $sites = $wpdb->get_results("SELECT domain, path FROM $wpdb->blogs WHERE archived = '0' AND deleted = 0 AND spam = 0 ORDER BY blog_id");
  foreach ($sites as $site) {
    $request = ['HTTP_HOST' => $site->domain, 'SERVER_NAME' => $site->domain, 'REQUEST_URI' => "{$site->path}wp-cron.php"];
    $status = proc_close(proc_open([PHP_BINARY, 'wp-cron.php'], [], $pipes, $folder, $request + getenv()));
    if ($status !== 0) fwrite(STDERR, "wp-cron.php of $site->domain$site->path ended with status $status.\n");
  }
}

// wp-cron.php ends with exit. In a network it ends early, because this run has no address, and warns of that.
register_shutdown_function('nonet_run_network_cron', getcwd());
set_error_handler(fn(int $level, string $message, string $file): bool => str_ends_with($file, '/ms-settings.php'));
// Plugins recognize the job by these.
$_SERVER['PHP_SELF'] = $_SERVER['SCRIPT_NAME'] = $_SERVER['SCRIPT_FILENAME'] = 'wp-cron.php';
require './wp-cron.php';
