// A new installation of Debian's MediaWiki with the manual's settings, on nginx, PHP and SQLite in temporary folders.
// It sends no mail, and requests nothing but the relay.

import { existsSync } from "node:fs";
import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NGINX_PACKAGES, startNginx } from "./nginx.node.ts";
import { run, start } from "./program.node.ts";

/** What `startMediawiki` needs. */
export const MEDIAWIKI_PACKAGES: readonly string[] = [
  ...NGINX_PACKAGES,
  ...["php", "php-cgi", "php-cli", "php-curl", "php-sqlite3", "mediawiki"],
];

/** The password of the administrator `Ada`. */
export const PASSWORD = "only-for-this-test";

const CODE = "/usr/share/mediawiki";

/** A running MediaWiki. */
export interface Mediawiki {
  readonly url: string;
  /** Runs the jobs that changes have queued, as a wiki's cron job does. Returns their log. */
  runJobs(): Promise<string>;
  stop(): Promise<void>;
}

/** Starts a wiki at `port` whose public address is the URL `server`. `settings` is PHP for `LocalSettings.php`. */
export async function startMediawiki(port: number, server: string, settings: string): Promise<Mediawiki> {
  const folder = await mkdtemp(join(tmpdir(), "meridian-mediawiki-"));
  const [gateway, file] = [join(folder, "php.socket"), join(folder, "LocalSettings.php")];
  const env = { MW_CONFIG_FILE: file };
  const nginx = await startNginx(
    port,
    `location / { root ${CODE}; index index.php; }
    location ~ \\.php$ { root ${CODE}; include /etc/nginx/fastcgi.conf; fastcgi_pass unix:${gateway}; }`,
  );
  const workers = start("php-cgi", ["-b", gateway], { env: { ...env, PHP_FCGI_CHILDREN: "4" } });
  const stop = async (): Promise<void> => {
    await Promise.all([nginx.stop(), workers.stop()]);
    await rm(folder, { recursive: true, force: true });
  };
  try {
    const database = ["--dbtype", "sqlite", "--dbpath", folder, "--confpath", folder];
    const site = ["--server", server, "--scriptpath", "", "--skins", "Vector", "--pass", PASSWORD, "Wiki", "Ada"];
    await run("php", [`${CODE}/maintenance/install.php`, ...database, ...site], { env });
    const own = `$wgEnableEmail = false; $wgPingback = false; $wgJobRunRate = 0; $wgCacheDirectory = '${folder}/cache';`;
    await appendFile(file, `\n${own}\n${settings}`);
    await workers.until(() => existsSync(gateway));
  } catch (error) {
    await stop();
    throw error;
  }
  return { url: nginx.url, runJobs: () => run("php", [`${CODE}/maintenance/runJobs.php`], { env }), stop };
}
