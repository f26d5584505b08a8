<?php
// Gives the WordPress in the current folder posts that are due. The argument `single` installs it, `network` makes a network of it, and
// `sites` adds sites to that network.
declare(strict_types=1);

function schedule_post(): void {
  global $wpdb;
  $past = gmdate('Y-m-d H:i:s', time() - 60);
  $wpdb->insert($wpdb->posts, ['post_title' => 'Due', 'post_status' => 'future', 'post_date' => $past, 'post_date_gmt' => $past]);
  $id = $wpdb->insert_id;
  wp_schedule_single_event(time() - 60, 'publish_future_post', [$id]);
}

$step = $argv[1];
$_SERVER += ['HTTP_HOST' => 'blog.example.org', 'REQUEST_URI' => '/', 'SERVER_PROTOCOL' => 'HTTP/1.1'];
define('WP_INSTALLING', true);
require './wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
add_filter('pre_wp_mail', fn(): bool => true);
if ($step === 'single') {
  wp_install('Holm', 'alice', 'alice@example.org', true, '', 'bread-and-butter');
  schedule_post();
} elseif ($step === 'network') {
  foreach ($wpdb->tables('ms_global') as $table => $name) $wpdb->$table = $name;
  install_network();
  populate_network(1, 'blog.example.org', 'alice@example.org', 'Holm', '/', false);
  schedule_post();
} else {
  $sites = [['blog.example.org', '/broken/', 0], ['blog.example.org', '/cakes/', 0], ['rye.example.net', '/', 0], ['old.example.net', '/', 1]];
  foreach ($sites as [$domain, $path, $archived]) {
    switch_to_blog(wp_insert_site(['domain' => $domain, 'path' => $path, 'archived' => $archived, 'user_id' => 1]));
    schedule_post();
    restore_current_blog();
  }
}
