// The WordPress recipe and its plugin, in real WordPress. After a change that visitors can see, the very next request
// gets what the origin returns. Everything else leaves stored pages alone. The rows build on each other.

import { beforeAll, describe, expect, test } from "vitest";
import { FakeApi, RECEIPT } from "../control-plane/cli/fake-api.ts";
import { behindAccess, SERVICE_TOKEN } from "../control-plane/client/access-gate.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts } from "./meridian.node.ts";
import { startRecipe } from "./recipes.node.ts";
import { PASSWORD, startWordpress, WORDPRESS_PACKAGES, type Wordpress } from "./wordpress.node.ts";

await requirePackages(WORDPRESS_PACKAGES);

const HOST = "www.example.com";
const POST = "/hello-world/";
const STYLE = "/wp-includes/css/dashicons.css";
const LIFETIME = "meridian-cdn-cache-control";
/** What other plugins do during visits. */
const OTHER_PLUGINS = `<?php
add_action('init', function () {
  register_post_type('message');
  update_option('requests_' . PHP_SAPI, PHP_SAPI === 'cli' ? 0 : microtime());
});
add_action('template_redirect', function () {
  update_post_meta(1, 'views', microtime());
  if (isset($_POST['message'])) wp_insert_post(['post_type' => 'message', 'post_title' => 'Hi', 'post_status' => 'publish']);
  if (isset($_GET['cart'])) define('DONOTCACHEPAGE', true);
  if (isset($_GET['account'])) nocache_headers();
  if (isset($_GET['elsewhere']) && wp_redirect('/')) exit;
});
add_filter('the_content', fn($text) => $text . get_post_meta(get_the_ID(), 'price', true) . get_the_author_meta('description'));`;

let site: Wordpress;
let cdn: Running;
const ports = await freePorts();
const connect = (token: string): Promise<void> =>
  site.configure({ MERIDIAN_API: cdn.cluster.control, MERIDIAN_TOKEN: token });

beforeAll(async () => {
  site = await startWordpress(ports.site, `http://${HOST}`);
  return site.stop;
});
beforeAll(async () => {
  await site.deploy({
    "wp-content/mu-plugins/others.php": OTHER_PLUGINS,
    "wp-content/uploads/2020/01/leaflet.txt": "Leaflet",
    "wp-content/themes/plain/style.css": "/* Theme Name: Plain */",
    "wp-content/themes/plain/index.php": "<?php wp_nav_menu(['menu' => 'Main']);",
  });
  await site.php("wp_insert_attachment(['import_id' => 50, 'post_title' => 'Leaflet'], '2020/01/leaflet.txt')");
  cdn = await startRecipe("WordPress", site.url);
  await connect(cdn.cluster.token);
  return () => cdn.end();
});

type PendingResponse = ReturnType<Running["request"]>;
const directly = (path: string): PendingResponse => cdn.request(site.url + path, { headers: { host: HOST } });
const visit = (path: string, cookie = "_ga=GA1.1.1.1"): PendingResponse =>
  cdn.request(cdn.cluster.frontDoor + path, { headers: { host: HOST, cookie } });
const submit = (path: string, body: string, cookie = "_ga=GA1.1.1.1"): PendingResponse =>
  cdn.request(cdn.cluster.frontDoor + path, {
    method: "POST",
    headers: { host: HOST, cookie, "content-type": "application/x-www-form-urlencoded" },
    body,
  });

/** Returns a stored response. The first request shows that the URL is shareable, and the second may join its fill. */
async function stored(path: string): PendingResponse {
  await visit(path);
  await visit(path);
  const response = await visit(path);
  expect(cacheStatusOf(response)).toMatch(HIT);
  return response;
}

async function expectRenewed(path: string, change: () => Promise<unknown>): Promise<void> {
  const before = await stored(path);
  await change();
  const [through, { status, text }] = [await visit(path), await directly(path)];
  expect(text === before.text, "the origin's response is unchanged").toBe(false);
  expect(through).toMatchObject({ status, text });
}

async function purgesBy(action: () => Promise<unknown>): Promise<number> {
  const count = async (): Promise<number> =>
    ((await cdn.api("/v1/purges?limit=100")).json as { readonly purges: readonly unknown[] }).purges.length;
  const before = await count();
  await action();
  return (await count()) - before;
}

async function logIn(): Promise<string> {
  const { headers } = await submit("/wp-login.php", `log=ada&pwd=${PASSWORD}`);
  return [headers["set-cookie"] ?? []]
    .flat()
    .map((line) => line.split(";")[0])
    .join("; ");
}

test("visits, forms, logins and a look at the administration purge nothing", async () => {
  const purges = await purgesBy(async () => {
    const cookie = await logIn();
    for (const path of ["/", POST, "/feed/", "/?s=hello", "/wp-sitemap.xml", "/wp-cron.php"]) {
      expect([(await visit(path)).status, (await visit(path, cookie)).status], path).toEqual([200, 200]);
    }
    for (const path of ["", "edit.php", "plugins.php", "post-new.php", "post.php?post=1&action=edit"]) {
      expect((await visit(`/wp-admin/${path}`, cookie)).status, path).toBe(200);
    }
    const forms = [
      await submit("/wp-admin/admin-ajax.php", "action=heartbeat", cookie),
      await submit("/sample-page/", "message=Hi"),
      await submit("/wp-login.php?action=lostpassword", "user_login=ada"),
      await submit("/wp-comments-post.php", "comment_post_ID=1&author=Cy&email=cy@blog.test&comment=Pending"),
    ];
    expect(forms.map(({ status }) => status)).toEqual([200, 200, 302, 302]);
  });
  expect(purges).toBe(0);
});

test.each([
  ["a draft", "wp_delete_post(wp_insert_post(['post_title' => 'Draft', 'meta_input' => ['price' => 1]]), true)"],
  [
    "an autosave",
    "wp_set_current_user(1); wp_set_post_lock(1); is_int(wp_create_post_autosave(['post_ID' => 1, 'post_type' => 'post', 'content' => 'Soon'])) || exit(1)",
  ],
  [
    "spam",
    "$id = wp_insert_comment(['comment_post_ID' => 1, 'comment_approved' => 0]); wp_spam_comment($id); wp_delete_comment($id)",
  ],
  ["a new subscriber", "wp_create_user('cy', wp_generate_password())"],
  ["a transient", "set_transient('weather', 'fine', 60)"],
])("%s purges nothing", async (_, code) => {
  expect(await purgesBy(() => site.php(code))).toBe(0);
});

test("DONOTCACHEPAGE forbids storing, in case the route has a default lifetime", async () => {
  expect((await directly("/?cart")).headers[LIFETIME]).toBe("no-store");
});

test.each(["/?account", "/?elsewhere", "/missing/", "/?rest_route=/"])("%s gets no lifetime", async (path) => {
  expect((await directly(path)).headers[LIFETIME]).toBeUndefined();
});

test("many changes in one request are one purge, which spares static files", async () => {
  await stored(STYLE);
  const code = "foreach (['A', 'B'] as $title) wp_insert_post(['post_title' => $title, 'post_status' => 'publish'])";
  expect(await purgesBy(() => site.php(code))).toBe(1);
  expect(cacheStatusOf(await visit(STYLE))).toMatch(HIT);
});

test("pages expire when a scheduled post is due, and WP-Cron's publication purges them", async () => {
  expect((await directly("/")).headers[LIFETIME]).toBe("max-age=36000");
  const schedule =
    "wp_insert_post(['import_id' => 70, 'post_title' => 'Later', 'post_status' => 'future', 'post_date' => gmdate('Y-m-d H:i:s', time() + 900)])";
  expect(await purgesBy(() => site.php(schedule))).toBe(1);
  expect(Number(String((await directly("/")).headers[LIFETIME]).split("=")[1])).toBeLessThanOrEqual(900);
  await expectRenewed("/", () => site.php("define('DOING_CRON', true); wp_publish_post(70)"));
});

test("a setting that an administrator saves in a form is shown at once", async () => {
  const cookie = await logIn();
  const nonce = /name="_wpnonce" value="(\w+)"/.exec((await visit("/wp-admin/options-reading.php", cookie)).text)?.[1];
  const form = `option_page=reading&action=update&_wpnonce=${nonce}&show_on_front=posts&posts_per_page=9&posts_per_rss=9&blog_public=0`;
  await expectRenewed("/", () => submit("/wp-admin/options.php", form, cookie));
});

test("a purge that fails does not fail the change, and WP-Cron retries it", async () => {
  await expectRenewed("/", async () => {
    await connect("revoked");
    expect(await purgesBy(() => site.php("update_option('blogname', 'Retried')"))).toBe(0);
    await connect(cdn.cluster.token);
    await site.php(
      "wp_clear_scheduled_hook('meridian_purge_host') && wp_schedule_single_event(1, 'meridian_purge_host')",
    );
    await visit("/wp-cron.php");
  });
});

test("behind Cloudflare Access, a login page is a failure, and a service token passes", async ({ onTestFinished }) => {
  const api = new FakeApi();
  const address = await api.start(behindAccess(() => ({ status: 200, body: RECEIPT })));
  onTestFinished(() => {
    api.stop();
    return connect(cdn.cluster.token);
  });
  const retriesAfterPurge = async (access: Readonly<Record<string, string>>): Promise<string> => {
    await site.configure({ MERIDIAN_API: address, MERIDIAN_TOKEN: "mine", ...access });
    await site.php("do_action('meridian_purge')");
    return site.php("echo wp_clear_scheduled_hook('meridian_purge_host')");
  };
  expect(await retriesAfterPurge({})).toBe("1");
  const { clientId, clientSecret } = SERVICE_TOKEN;
  const access = { MERIDIAN_ACCESS_CLIENT_ID: clientId, MERIDIAN_ACCESS_CLIENT_SECRET: clientSecret };
  expect(await retriesAfterPurge(access)).toBe("0");
  expect(api.requests.map(({ url }) => url)).toEqual(["/v1/purges", "/v1/purges"]);
});

test.each([
  ["an edited post", POST, "wp_update_post(['ID' => 1, 'post_content' => 'Edited'])"],
  ["a custom field", POST, "update_post_meta(1, 'price', '7 euros')"],
  ["a new comment", POST, "wp_insert_comment(['comment_post_ID' => 1, 'comment_content' => 'Splendid'])"],
  ["an approved comment", POST, "wp_set_comment_status(2, 'approve')"],
  ["an edited comment", POST, "wp_update_comment(['comment_ID' => 1, 'comment_content' => 'Reworded'])"],
  ["a deleted comment", POST, "wp_delete_comment(1, true)"],
  ["a renamed category", POST, "wp_update_term(1, 'category', ['name' => 'News'])"],
  ["a post's removal from a category", POST, "wp_remove_object_terms(1, 1, 'category')"],
  ["an author's name", POST, "wp_update_user(['ID' => 1, 'display_name' => 'Countess'])"],
  ["an author's biography", POST, "update_user_meta(1, 'description', 'Writes programs')"],
  [
    "a change that another plugin reports",
    POST,
    "$wpdb->update($wpdb->posts, ['post_title' => 'Sold out'], ['ID' => 1]); do_action('meridian_purge')",
  ],
  ["a post's password", POST, "wp_update_post(['ID' => 1, 'post_password' => 'secret'])"],
  ["an older post's withdrawal", "/feed/", "wp_update_post(['ID' => 1, 'post_status' => 'draft'])"],
  ["a page's deletion without the trash", "/sample-page/", "wp_delete_post(2, true)"],
  ["a media file's deletion", "/wp-content/uploads/2020/01/leaflet.txt", "wp_delete_attachment(50, true)"],
  [
    "an edited template",
    "/",
    "wp_set_current_user(1); $edit = new WP_REST_Request('POST', '/wp/v2/template-parts/twentytwentythree//footer'); $edit['content'] = 'Imprint'; rest_do_request($edit)",
  ],
  ["another theme", "/", "switch_theme('plain'); wp_create_nav_menu('Main')"],
  [
    "a menu item",
    "/",
    "wp_update_nav_menu_item(wp_get_nav_menu_object('Main')->term_id, 0, ['menu-item-title' => 'Shop', 'menu-item-url' => '/shop', 'menu-item-status' => 'publish'])",
  ],
  [
    "a theme's update",
    "/wp-content/themes/plain/style.css",
    `require ABSPATH . 'wp-admin/includes/class-wp-upgrader.php'; require ABSPATH . 'wp-admin/includes/class-pclzip.php';
    (new PclZip(ABSPATH . 'plain.zip'))->create(array_map(fn($name) => [PCLZIP_ATT_FILE_NAME => "plain/$name", PCLZIP_ATT_FILE_CONTENT => '/* Theme Name: Plainer */'], ['style.css', 'index.php']));
    (new Theme_Upgrader(new Automatic_Upgrader_Skin()))->install(ABSPATH . 'plain.zip', ['overwrite_package' => true])`,
  ],
])("%s is shown at once in %s", (_, path, code) => expectRenewed(path, () => site.php(code)));

describe("on a network", () => {
  const SITES = [`${HOST}/`, "ann.example.com/", "bob.example.com/", `${HOST}/cy/`, `${HOST}/di/`] as const;
  const [MAIN, ANN, BOB, CY, DI] = SITES;
  const PLUGIN = "wp-content/mu-plugins/older.php";
  let shared: Running;

  async function useToken(limits?: object): Promise<void> {
    const wanted = { name: `site-${crypto.randomUUID().slice(0, 8)}`, scopes: ["purge"], ...limits };
    const created = JSON.stringify((await shared.api("/v1/tokens", wanted)).json);
    const access = { MERIDIAN_API: shared.cluster.control, MERIDIAN_TOKEN: `${/mrd_[\w-]+/.exec(created)}` };
    await site.configure({ MULTISITE: true, SUBDOMAIN_INSTALL: false, ...access });
  }

  /** The sites whose first page is no longer cached after this code has run. */
  async function purgedBy(code: string): Promise<string[]> {
    const missing = async (): Promise<string[]> => {
      const found: string[] = [];
      for (const address of SITES) {
        const { host, pathname } = new URL(`http://${address}`);
        const response = await shared.prime(pathname, undefined, { headers: { host } });
        expect(response.status, address).toBe(200);
        if (!HIT.test(cacheStatusOf(response))) found.push(address);
      }
      return found;
    };
    await missing();
    expect(await missing()).toEqual([]);
    await site.php(code);
    return missing();
  }

  const publish = (address: (typeof SITES)[number]): string =>
    `switch_to_blog(${SITES.indexOf(address) + 1}); wp_insert_post(['post_title' => 'New', 'post_status' => 'publish']); restore_current_blog()`;

  beforeAll(async () => {
    await site.configure({});
    await site.php(`require ABSPATH . 'wp-admin/includes/upgrade.php';
      foreach ($wpdb->tables('ms_global') as $name => $table) $wpdb->$name = $table;
      install_network(); populate_network(1, '${HOST}', 'ada@blog.test', 'Network')`);
    await site.configure({ MULTISITE: true, SUBDOMAIN_INSTALL: false });
    await site.php(`foreach (${JSON.stringify(SITES.slice(1))} as $at)
      wpmu_create_blog(strtok($at, '/'), strstr($at, '/'), 'Site', $at === '${BOB}' ? 2 : 1, ['public' => 1])`);
    shared = await startCdn({
      input: {
        origins: { site: { url: site.url, host: "client" } },
        regions: { weur: {} },
        routes: [{ name: "pages", origin: "site", framework: "wordpress" }],
      },
    });
    return () => shared.end();
  });

  test("a post purges its site's pages that have only an earlier plugin's tag", async () => {
    await useToken();
    await site.deploy({ [PLUGIN]: "<?php header('Surrogate-Key: wordpress');" });
    expect(await purgedBy(`${publish(ANN)}; ${publish(CY)}`)).toEqual([ANN, CY]);
    await site.deploy({ [PLUGIN]: "<?php" });
  });

  // The first row meets pages of the earlier plugin. The second's token lacks the hosts of sites that were added later.
  test.each([
    [`wordpress:${HOST}/*`, "*.example.com"],
    ["wordpress*", HOST],
  ])("a change of code purges every site, and no other WordPress, with a token for the tags %s", async (tag, host) => {
    await useToken({ hosts: [host], tags: [tag] });
    expect(await purgedBy("do_action('deleted_theme', 'old', true)")).toEqual(SITES);
    const receipts = JSON.stringify((await shared.api("/v1/purges")).json);
    expect(receipts).toContain(`"wordpress:${HOST}/:network"`);
    expect(receipts).not.toContain('"wordpress"');
  });

  test("an author's new name purges the sites with that author's posts", async () => {
    await useToken();
    expect(await purgedBy("wp_update_user(['ID' => 2, 'display_name' => 'Robert'])")).toEqual([BOB]);
  });

  test.each([
    [MAIN, {}],
    [CY, {}],
    [ANN, { hosts: ["ann.example.com"] }],
    [DI, { prefixes: [`http://${HOST}/di`] }],
  ] as const)("a post at %s purges only that site, with a token limited to %j", async (address, limits) => {
    await useToken(limits);
    expect(await purgedBy(publish(address))).toEqual([address]);
  });
});
