<?php
// Creates WordPress's tables unless they exist.
define('WP_INSTALLING', true);
$_SERVER['HTTP_HOST'] = getenv('DOMAIN');

// It replaces the function that sends mail.
function wp_new_blog_notification() {}

require '/usr/share/wordpress/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
add_filter('pre_http_request', fn() => new WP_Error('offline'));
if (!is_blog_installed()) {
    wp_install('Blog', 'admin', 'admin@example.org', false, '', wp_generate_password());
}
echo "WordPress is installed\n";
