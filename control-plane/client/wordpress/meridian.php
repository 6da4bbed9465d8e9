<?php
/**
 * Plugin Name: Meridian
 * Description: Lets Meridian cache guests' pages, and purges them after each visible change. Setup: docs/reference/recipes.md.
 */

namespace Meridian;

// Give each site behind one CDN a tag of its own.
const TAG = 'wordpress';
// The nonces in a page may expire after twelve hours.
const LIFETIME_SECONDS = 10 * HOUR_IN_SECONDS;

if (!defined('MERIDIAN_API') || !defined('MERIDIAN_TOKEN')) return;
if (!headers_sent()) header('Surrogate-Key: ' . TAG, false);

add_action('template_redirect', function () {
    if (is_user_logged_in()) return;
    // Pages expire when a scheduled post is due, because WordPress needs a visit to publish it.
    $next = get_posts(['post_type' => 'any', 'post_status' => 'future', 'order' => 'ASC', 'numberposts' => 1]);
    $seconds = $next ? min(LIFETIME_SECONDS, max(10, get_post_timestamp($next[0]) - time())) : LIFETIME_SECONDS;
    // Themes and plugins may forbid caching until the header is sent.
    header_register_callback(function () use ($seconds) {
        if (defined('DONOTCACHEPAGE') && DONOTCACHEPAGE) return header('Meridian-CDN-Cache-Control: no-store');
        if (preg_grep('/^Cache-Control:/i', headers_list())) return;
        if (in_array(http_response_code(), [200, 301])) header("Meridian-CDN-Cache-Control: max-age=$seconds");
    });
}, 0);

/** Purges all pages and the given scopes, once, when the request has made all its changes. */
function purge(array $more = []): void {
    static $scopes = [];
    if (!$scopes) register_shutdown_function(function () use (&$scopes) { send($scopes); });
    $scopes = array_map('array_unique', array_merge_recursive($scopes, ['tags' => [TAG]], $more));
}

/** The purge is hard: WordPress would answer 304 for a feed that still has a withdrawn post. */
function send(array $scopes): void {
    $access = defined('MERIDIAN_ACCESS_CLIENT_ID') && defined('MERIDIAN_ACCESS_CLIENT_SECRET')
        ? ['CF-Access-Client-Id' => MERIDIAN_ACCESS_CLIENT_ID, 'CF-Access-Client-Secret' => MERIDIAN_ACCESS_CLIENT_SECRET]
        : [];
    $response = wp_remote_post(rtrim(MERIDIAN_API, '/') . '/v1/purges', [
        'headers' => ['Authorization' => 'Bearer ' . MERIDIAN_TOKEN, 'Content-Type' => 'application/json'] + $access,
        // A login page would get the secrets, and its status 200 would count as a purge.
        'redirection' => 0,
        'body' => wp_json_encode(array_map('array_values', $scopes) + ['wait' => 'complete', 'timeoutSeconds' => 5]),
        'timeout' => 10,
    ]);
    $status = wp_remote_retrieve_response_code($response);
    if (in_array($status, [200, 202])) return;
    $reason = is_wp_error($response) ? $response->get_error_message() : "$status " . wp_remote_retrieve_body($response);
    error_log("Meridian: the purge failed, and will be retried: $reason");
    wp_schedule_single_event(time() + MINUTE_IN_SECONDS, 'meridian_purge_host');
}

function purge_host(): void {
    purge(['hosts' => [wp_parse_url(home_url(), PHP_URL_HOST)]]);
}

function purge_media(int $id): void {
    $url = wp_get_attachment_url($id);
    purge($url ? ['prefixes' => [dirname(\WP_Http::make_absolute_url($url, home_url()))]] : []);
}

/** Whether the command line or an editor's action is running, as opposed to a page view or a background job. */
function is_editing(): bool {
    if (wp_doing_cron() || ($_POST['action'] ?? '') === 'heartbeat') return false;
    if (PHP_SAPI === 'cli') return true;
    $acts = !in_array($_SERVER['REQUEST_METHOD'], ['GET', 'HEAD']) || did_action('check_admin_referer');
    return $acts && did_action('set_current_user') && current_user_can('edit_posts');
}

/** Types without pages hold menus and templates, but also what visitors submit in forms. */
function is_visible($post): bool {
    $post = $post ? get_post($post) : null;
    if (!$post || $post->post_type === 'oembed_cache') return false;
    return in_array(get_post_status($post), ['publish', 'future'])
        && (is_post_type_viewable($post->post_type) || is_editing());
}

function is_approved($id): bool {
    $comment = get_comment($id);
    return $comment && $comment->comment_approved === '1' && is_visible($comment->comment_post_ID);
}

function has_posts(int $user): bool {
    return count_user_posts($user, array_values(get_post_types(['public' => true])), true) > 0;
}

function on(array $hooks, callable $callback): void {
    foreach ($hooks as $hook) add_action($hook, $callback, 0, 4);
}

function on_fields(string $type, callable $callback): void {
    on(["added_{$type}_meta", "updated_{$type}_meta", "deleted_{$type}_meta"],
        fn($row, $id, $key) => (is_editing() || wp_doing_cron()) && $callback((int) $id, $key));
}

// Posts and media
on(['wp_after_insert_post'], fn($id, $post, $update, $before) => (is_visible($post) || is_visible($before)) && purge());
on(['before_delete_post', 'added_term_relationship', 'deleted_term_relationships'], fn($id) => is_visible($id) && purge());
on(['add_attachment', 'edit_attachment', 'delete_attachment'], fn($id) => purge_media($id));
on_fields('post', function ($id, $key) {
    if (preg_match('/^_(edit_lock|edit_last|pingme|encloseme|oembed_)/', $key)) return;
    if (get_post_type($id) === 'attachment') purge_media($id);
    elseif (is_visible($id)) purge();
});

// Comments
on(['wp_insert_comment', 'edit_comment'], fn($id) => is_approved($id) && purge());
on(['transition_comment_status'], fn($new, $old) => in_array('approved', [$new, $old], true) && purge());
on_fields('comment', fn($id) => is_approved($id) && purge());

// Terms and links
on(['saved_term', 'delete_term'], fn($id, $row, $taxonomy) => (is_taxonomy_viewable($taxonomy) || is_editing()) && purge());
on_fields('term', fn() => purge());
on(['add_link', 'edit_link', 'deleted_link'], fn() => purge());

// Authors. A login or a request for a new password also updates a user.
on(['profile_update'], function ($id, $before) {
    $shown = fn($user) => [$user->display_name, $user->user_nicename, $user->user_url, $user->user_email];
    if ($shown($before) !== $shown(get_userdata($id)) && has_posts($id)) purge();
});
on(['delete_user', 'personal_options_update', 'edit_user_profile_update'], fn($id) => has_posts($id) && purge());
on_fields('user', fn($id, $key) => preg_match('/^(description|nickname|(first|last)_name)$/', $key) && has_posts($id) && purge());

// Settings, which include widgets, the active theme and the active plugins
on(['added_option', 'updated_option', 'deleted_option'],
    fn($name) => !preg_match('/^(_site)?_transient_|^cron$|^user_count$|[._]lock(_|$)/', $name) && is_editing() && purge());
on(['customize_save_after', 'meridian_purge'], fn() => purge());

// Code, styles and scripts
on(['upgrader_process_complete', 'deleted_plugin', 'deleted_theme', 'meridian_purge_host'], fn() => purge_host());
on(['wp_ajax_edit-theme-plugin-file'], fn() => is_editing() && purge_host());
