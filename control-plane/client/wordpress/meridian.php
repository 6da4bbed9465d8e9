<?php
/**
 * Plugin Name: Meridian
 * Description: Lets Meridian cache guests' pages, and purges them after each visible change. Setup: docs/reference/recipes.md.
 */

namespace Meridian;

// The pages of every WordPress have this tag, so the plugin never purges it. The tags of a site or network begin with it.
const TAG = 'wordpress';
// The nonces in a page may expire after twelve hours.
const LIFETIME_SECONDS = 10 * HOUR_IN_SECONDS;

if (!defined('MERIDIAN_API') || !defined('MERIDIAN_TOKEN')) return;
if (!headers_sent()) header('Surrogate-Key: ' . implode(' ', [TAG, ...site_tags(), ...network_tags()]), false);

function host_of(string $url): string {
    return strtolower((string) wp_parse_url($url, PHP_URL_HOST));
}

function folder_of(string $url): string {
    return trim((string) wp_parse_url($url, PHP_URL_PATH), '/');
}

/** Meridian gives this tag to all pages of a host, and the host's token may purge it. */
function pages_tag(string $url): string {
    return 'meridian-pages:' . host_of($url);
}

function tag_of(string $home): string {
    $has_sites_below = is_multisite() && !is_subdomain_install() && host_of($home) === host_of(network_home_url());
    if (folder_of($home) === '' && !$has_sites_below) return pages_tag($home);
    return TAG . ':' . host_of($home) . '/' . rawurlencode(folder_of($home));
}

/**
 * The current site's tags, on all hosts that show it. They are fixed before plugins for languages change its address.
 * WP_HOME may follow the request's host, so the address in the database counts too.
 */
function site_tags(): array {
    static $tags = [];
    $homes = array_filter([get_option('home'), wp_load_alloptions()['home'] ?? '']);
    return $tags[get_current_blog_id()] ??= array_values(array_unique(array_map(fn($home) => tag_of($home), $homes)));
}

/** The tag of all pages of a network, on any host. No site's tag equals it, because folders are percent-encoded. */
function network_tags(): array {
    if (!is_multisite()) return [];
    $network = get_network(get_main_network_id());
    return [TAG . ':' . host_of("//$network->domain") . '/' . rawurlencode(trim($network->path, '/')) . ':network'];
}

/** Runs a callback as one site of a network, unless that site has been deleted. */
function in_site(int $id, callable $callback): void {
    if ($id === get_current_blog_id()) $callback();
    elseif (get_site($id)) {
        switch_to_blog($id);
        $callback();
        restore_current_blog();
    }
}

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

/** Purges the current site's pages and the given scopes, once, when the request has made all its changes. */
function purge(array $more = []): void {
    static $sites = [];
    // A network's new site has the main site's address until it is installed.
    if (is_multisite() && ms_is_switched() && wp_installing()) return;
    if (!$sites) register_shutdown_function(function () use (&$sites) {
        foreach ($sites as $id => $scopes) {
            in_site($id, fn() => deliver($scopes, $id === array_key_last($sites) ? 'complete' : 'accepted'));
        }
    });
    $id = get_current_blog_id();
    $sites[$id] = merged($sites[$id] ?? [], ['tags' => site_tags()], $more);
}

function merged(array ...$scopes): array {
    return array_map('array_unique', array_merge_recursive(...$scopes));
}

/** Sends the current site's purge, and schedules a retry if it fails. */
function deliver(array $scopes, string $wait): void {
    $home = get_option('home');
    $by_address = folder_of($home) === '' ? ['tags' => [pages_tag($home)]] : ['prefixes' => [$home]];
    // Until the first purge, cached pages may lack the site's tags.
    $response = send(get_option('meridian_has_purged') ? $scopes : merged($scopes, $by_address), $wait);
    // A token for the site's host or folder may purge no other tags.
    $untagged = merged(array_diff_key($scopes, ['tags' => true]), $by_address);
    if (wp_remote_retrieve_response_code($response) === 403 && $untagged != $scopes) $response = send($untagged, $wait);
    $status = wp_remote_retrieve_response_code($response);
    if (in_array($status, [200, 202])) {
        add_option('meridian_has_purged', 1);
        return;
    }
    $reason = is_wp_error($response) ? $response->get_error_message() : "$status " . wp_remote_retrieve_body($response);
    error_log("Meridian: the purge failed, and will be retried: $reason");
    $retry = array_intersect(network_tags(), $scopes['tags']) ? 'meridian_purge_code' : 'meridian_purge_host';
    wp_schedule_single_event(time() + MINUTE_IN_SECONDS, $retry);
}

/** The purge is hard: WordPress would return 304 for a feed that still has a withdrawn post. */
function send(array $scopes, string $wait) {
    $access = defined('MERIDIAN_ACCESS_CLIENT_ID') && defined('MERIDIAN_ACCESS_CLIENT_SECRET')
        ? ['CF-Access-Client-Id' => MERIDIAN_ACCESS_CLIENT_ID, 'CF-Access-Client-Secret' => MERIDIAN_ACCESS_CLIENT_SECRET]
        : [];
    return wp_remote_post(rtrim(MERIDIAN_API, '/') . '/v1/purges', [
        'headers' => ['Authorization' => 'Bearer ' . MERIDIAN_TOKEN, 'Content-Type' => 'application/json'] + $access,
        // A login page would get the secrets, and its status 200 would count as a purge.
        'redirection' => 0,
        'body' => wp_json_encode(array_map('array_values', $scopes) + ['wait' => $wait, 'timeoutSeconds' => 5]),
        'timeout' => 10,
    ]);
}

/** Purges the site with its files. A site in a folder spares the rest of its host. */
function purge_host(): void {
    $home = get_option('home');
    purge(folder_of($home) === '' ? ['hosts' => [host_of($home)]] : ['prefixes' => [$home, site_url()]]);
}

/** All sites of a network run the same code. */
function purge_code(): void {
    purge_host();
    purge(['tags' => network_tags()]);
    if (is_multisite() && !get_site_option('meridian_has_purged')) purge_network_hosts();
}

/** Until this has succeeded once, cached pages may lack the network's tag. A purge has at most 5,000 scopes. */
function purge_network_hosts(): void {
    $tags = array_map(fn($site) => pages_tag("//$site->domain"), get_sites(['number' => 4000]));
    $status = wp_remote_retrieve_response_code(send(['tags' => array_unique($tags)], 'accepted'));
    if (in_array($status, [200, 202])) add_site_option('meridian_has_purged', 1);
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

/** A user has one profile for all sites of a network. */
function purge_author(int $user): void {
    foreach (array_unique([get_current_blog_id(), ...array_keys(get_blogs_of_user($user))]) as $id) {
        in_site($id, fn() => has_posts($user) && purge());
    }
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
    if ($shown($before) !== $shown(get_userdata($id))) purge_author($id);
});
on(['delete_user', 'personal_options_update', 'edit_user_profile_update'], fn($id) => purge_author($id));
on_fields('user', fn($id, $key) => preg_match('/^(description|nickname|(first|last)_name)$/', $key) && purge_author($id));

// Settings, which include widgets, the active theme and the active plugins
on(['added_option', 'updated_option', 'deleted_option'],
    fn($name) => !preg_match('/^(_site)?_transient_|^cron$|^user_count$|^meridian_has_purged$|[._]lock(_|$)/', $name) && is_editing() && purge());
on(['customize_save_after', 'meridian_purge'], fn() => purge());

// Code, styles and scripts
on(['upgrader_process_complete', 'deleted_plugin', 'deleted_theme', 'meridian_purge_code'], fn() => purge_code());
on(['update_site_option_active_sitewide_plugins'], fn() => purge_code());
on(['wp_ajax_edit-theme-plugin-file'], fn() => is_editing() && purge_code());
on(['meridian_purge_host'], fn() => purge_host());
