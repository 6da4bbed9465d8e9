// Debian's Tomcat in a temporary folder, with the settings that the package gives a new instance. Only its address is
// changed. It serves the shop of apps/tomcat/ twice: as it is, and with sessions in cookies only.

import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../tidy/source-tree.ts";
import { type Program, serve } from "./program.node.ts";

/** What `startTomcat` needs. */
export const TOMCAT_PACKAGES: readonly string[] = ["tomcat10-user"];

/** The shop's path with Tomcat's defaults, which write a new session's id into links. */
export const DEFAULT_SHOP = "/default";
/** The shop's path with `tracking-mode` set to `COOKIE`. */
export const COOKIE_SHOP = "/cookie";

const HOME = "/usr/share/tomcat10";
const CONNECTOR = '<Connector port="8080"';
const COOKIES_ONLY = `<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0">
  <session-config><tracking-mode>COOKIE</tracking-mode></session-config>
</web-app>`;

/** Starts Tomcat at this port of 127.0.0.1, and waits until it has deployed both shops. */
export async function startTomcat(port: number): Promise<Pick<Program, "stop">> {
  const base = await mkdtemp(join(tmpdir(), "meridian-tomcat-"));
  await cp(`${HOME}/skel`, base, { recursive: true });
  const settings = await readFile(`${base}/conf/server.xml`, "utf8");
  if (!settings.includes(CONNECTOR)) throw new Error(`Tomcat's server.xml lacks ${CONNECTOR}`);
  const address = `<Connector address="127.0.0.1" port="${port}"`;
  await writeFile(`${base}/conf/server.xml`, settings.replace(CONNECTOR, address));
  for (const shop of [DEFAULT_SHOP, COOKIE_SHOP]) {
    await cp(`${ROOT}test/sites/apps/tomcat`, `${base}/webapps${shop}`, { recursive: true });
  }
  for (const folder of ["temp", `webapps${COOKIE_SHOP}/WEB-INF`]) await mkdir(join(base, folder));
  await writeFile(`${base}/webapps${COOKIE_SHOP}/WEB-INF/web.xml`, COOKIES_ONLY);

  const server = await serve(port, `${HOME}/bin/catalina.sh`, ["run"], { env: { CATALINA_BASE: base } });
  await server.until(() => server.output().includes("Catalina.start"));
  return {
    async stop() {
      await server.stop();
      await rm(base, { recursive: true, force: true });
    },
  };
}
