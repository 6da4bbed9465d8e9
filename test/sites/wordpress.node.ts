// A new installation of Debian's WordPress with the recipe's plugin, on nginx, PHP and MariaDB in temporary folders.
// Only nginx has a port. WordPress sends no mail and may request nothing but the control API, and a content security
// policy keeps its pages from loading anything from other hosts.

import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { NGINX_PACKAGES, type Nginx, startNginx } from "./nginx.node.ts";
import { type Program, run, start } from "./program.node.ts";

const PLUGIN = new URL("../../control-plane/client/wordpress/meridian.php", import.meta.url);

/** What `startWordpress` needs. */
export const WORDPRESS_PACKAGES: readonly string[] = [
  ...NGINX_PACKAGES,
  ...["mariadb-server", "php", "php-cgi", "php-cli", "php-curl", "php-xml"],
  ...["wordpress", "wordpress-theme-twentytwentythree"],
];

/** The password of the administrator `ada` and of the subscriber `bob`. */
export const PASSWORD = "only-for-this-test";

/** A running WordPress. */
export interface Wordpress extends Nginx {
  /** Runs PHP statements in WordPress on the command line, and returns their output. */
  php(code: string): Promise<string>;
  /** Writes `wp-config.php` with these further constants. */
  configure(constants: Readonly<Record<string, string | boolean>>): Promise<void>;
}

const CONFINEMENT = `<?php
function wp_mail() { return true; }
add_filter('pre_http_request', fn($pass, $request, $url) =>
  defined('MERIDIAN_API') && str_starts_with($url, MERIDIAN_API . '/') ? $pass : new WP_Error('offline', 'offline'), 10, 3);
add_filter('wp_resource_hints', '__return_empty_array');
// All visitors have one address.
add_filter('wp_is_comment_flood', '__return_false', 99);`;

const INSTALLATION = `
require ABSPATH . 'wp-admin/includes/upgrade.php';
wp_install('Blog', 'ada', 'ada@blog.test', true, '', '${PASSWORD}');
wp_create_user('bob', '${PASSWORD}', 'bob@blog.test');
update_option('show_avatars', 0);
update_option('permalink_structure', '/%postname%/');
delete_option('rewrite_rules');`;

const directives = (socket: string): string => `
index index.php;
add_header Content-Security-Policy "default-src 'self' 'unsafe-inline' 'unsafe-eval' data: blob:" always;
location / { try_files $uri $uri/ /index.php?$args; }
location /wp-content/uploads/ {}
location ~ \\.php$ {
  include /etc/nginx/fastcgi.conf;
  fastcgi_param HTTP_HOST $http_host;
  fastcgi_pass unix:${socket};
}`;

function configuration(constants: Readonly<Record<string, string | boolean>>): string {
  const lines = Object.entries(constants).map(([name, value]) => `const ${name} = ${JSON.stringify(value)};`);
  return ["<?php", ...lines, "$table_prefix = 'wp_';", "require ABSPATH . 'wp-settings.php';"].join("\n");
}

/** Starts MariaDB without accounts and without a port. */
async function startDatabase(folder: string, socket: string): Promise<Program> {
  const options = [
    "--no-defaults",
    `--user=${userInfo().username}`,
    `--datadir=${folder}`,
    "--innodb-log-file-size=8M",
  ];
  await run("mariadb-install-db", options);
  const access = [`--socket=${socket}`, "--skip-networking", "--skip-grant-tables"];
  const program = start("/usr/sbin/mariadbd", [...options, ...access, "--innodb-flush-log-at-trx-commit=0"]);
  await program.until(() => program.output().includes("ready for connections"));
  return program;
}

/** Starts a WordPress at `port` whose own address, which all its links have, is the URL `home`. */
export async function startWordpress(port: number, home: string): Promise<Wordpress> {
  const folder = await mkdtemp(join(tmpdir(), "meridian-wordpress-"));
  const [database, gateway] = [join(folder, "database.socket"), join(folder, "php.socket")];
  const nginx = await startNginx(port, directives(gateway));
  // PHP must notice a changed file at once.
  const workers = start("php-cgi", ["-b", gateway, "-d", "opcache.revalidate_freq=0"], {
    env: { PHP_FCGI_CHILDREN: "4" },
  });
  const servers: Pick<Program, "stop">[] = [nginx, workers];
  const stop = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server.stop()));
    await rm(folder, { recursive: true, force: true });
  };
  const load = `$_SERVER['HTTP_HOST'] = '${new URL(home).host}'; require '${nginx.root}/wp-load.php';`;
  const settings = {
    ...{ DB_NAME: "blog", DB_USER: "blog", DB_PASSWORD: "", DB_HOST: `localhost:${database}` },
    ...{ WP_HOME: home, WP_SITEURL: home, DISABLE_WP_CRON: true, FS_METHOD: "direct" },
    ...{ WP_HTTP_BLOCK_EXTERNAL: true, WP_ACCESSIBLE_HOSTS: "127.0.0.1" },
  };
  const configure: Wordpress["configure"] = (more) =>
    nginx.deploy({ "wp-config.php": configuration({ ...settings, ...more }) });
  try {
    servers.push(await startDatabase(join(folder, "database"), database));
    await run("mariadb", ["--no-defaults", "--socket", database, "--execute", "create database blog"]);
    await run("cp", ["--recursive", "--dereference", "--preserve=timestamps", "/usr/share/wordpress", nginx.root]);
    await configure({});
    await nginx.deploy({
      "wp-content/mu-plugins/confinement.php": CONFINEMENT,
      "wp-content/mu-plugins/meridian.php": readFileSync(PLUGIN, "utf8"),
    });
    await run("php", ["-r", `const WP_INSTALLING = true; ${load} ${INSTALLATION}`]);
    await workers.until(() => existsSync(gateway));
  } catch (error) {
    await stop();
    throw error;
  }
  const php: Wordpress["php"] = (code) =>
    run("php", ["-r", `${load} require_once ABSPATH . 'wp-admin/includes/admin.php'; ${code};`]);
  return { ...nginx, php, configure, stop };
}
