<?php
// A plugin with the routes of the sample application, so that its client can write posts and count them.
define('GREETING', "Hello from WordPress");
add_filter('option_blogname', fn() => GREETING);

add_action('init', function () {
    global $wpdb;
    $path = $_SERVER['REQUEST_URI'];
    if ($_SERVER['REQUEST_METHOD'] === 'POST' && str_starts_with($path, '/rows/')) {
        $post = wp_insert_post(['post_title' => basename($path), 'post_status' => 'private']);
        wp_send_json(['visits' => null], $post ? 201 : 503);
    } elseif ($path === '/rows') {
        $titles = $wpdb->get_col("SELECT post_title FROM $wpdb->posts");
        wp_send_json($titles, $wpdb->last_error ? 503 : 200);
    } elseif ($path === '/healthz') {
        wp_send_json('ok');
    }
});
