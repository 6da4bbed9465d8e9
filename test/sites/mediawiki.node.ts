// A new installation of Debian's MediaWiki with the manual's settings, on nginx, PHP and SQLite in temporary folders.
// It sends no mail, and requests nothing but the relay. Editors reach it through a CDN.

import { existsSync } from "node:fs";
import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ReceivedResponse, Running } from "../fixtures/cluster.node.ts";
import { readPage } from "../manual/whole-configurations.ts";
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

/** The manual's lines for `LocalSettings.php`, with the relay at this host and port. */
export function recipeFor(relay: string): string {
  const [, lines] = /### MediaWiki\n.*?```php\n([^`]*)```/s.exec(readPage("docs/reference/migration.md")) ?? [];
  if (lines === undefined) throw new Error("the manual has no recipe for MediaWiki");
  return lines.replace("127.0.0.1:6081", relay);
}

type Form = Readonly<Record<string, string>>;

/** A person at one address who uses the wiki through a CDN, and keeps its cookies. */
export class Editor {
  readonly #cdn: Running;
  readonly #host: string;
  readonly #address: string;
  readonly #cookies = new Map<string, string>();

  constructor(cdn: Running, host: string, address: string) {
    [this.#cdn, this.#host, this.#address] = [cdn, host, address];
  }

  /** Returns the API's result. Throws with the code of its error, such as `blocked`. */
  async call(parameters: Form) {
    const { text } = await this.#send("/api.php", { format: "json", formatversion: "2", ...parameters });
    const result = JSON.parse(text);
    if (result.error !== undefined) throw new Error(result.error.code);
    return result;
  }

  async logIn(lgname: string, lgpassword: string): Promise<void> {
    const { login } = await this.call({ action: "login", lgname, lgpassword, lgtoken: await this.#token("login") });
    if (login.result !== "Success") throw new Error(login.reason);
  }

  /** Calls an action that needs a CSRF token. */
  async write(parameters: Form): Promise<void> {
    await this.call({ ...parameters, token: await this.#token("csrf") });
  }

  edit(title: string, text: string): Promise<void> {
    return this.write({ action: "edit", title, text });
  }

  /** Opens a page's edit form, and saves it with this text, as a browser does. */
  async saveForm(title: string, wpTextbox1: string): Promise<void> {
    const page = `/index.php?title=${encodeURIComponent(title)}`;
    const inputs = (await this.#send(`${page}&action=edit`)).text.match(/<input [^>]*type=["']hidden[^>]*>/g) ?? [];
    const attributeOf = (tag: string, name: string): string =>
      new RegExp(` ${name}=(["'])(.*?)\\1`).exec(tag)?.[2] ?? "";
    const hidden = Object.fromEntries(inputs.map((tag) => [attributeOf(tag, "name"), attributeOf(tag, "value")]));
    const { status } = await this.#send(`${page}&action=submit`, { ...hidden, title, wpTextbox1, wpSave: "1" });
    if (status !== 302) throw new Error(`the form was not saved: status ${status}`);
  }

  /** Sends a GET, or a POST if there is a `form`. */
  async #send(path: string, form?: Form): Promise<ReceivedResponse> {
    const cookie = [...this.#cookies.values()].join("; ");
    const type = form && { "content-type": "application/x-www-form-urlencoded" };
    const response = await this.#cdn.visit(path, this.#address, {
      headers: { host: this.#host, ...type, ...(cookie && { cookie }) },
      ...(form && { method: "POST", body: new URLSearchParams(form).toString() }),
    });
    for (const line of [response.headers["set-cookie"] ?? []].flat())
      this.#cookies.set(line.split("=")[0] ?? "", line.split(";")[0] ?? "");
    return response;
  }

  async #token(type: string): Promise<string> {
    return (await this.call({ action: "query", meta: "tokens", type })).query.tokens[`${type}token`];
  }
}
