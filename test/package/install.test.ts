// Meridian as its users get it: installed by npm outside the checkout, and run through npx with the machine's own Node.
// The tests of a project run in order, as a user's commands do.

import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { publint } from "publint";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from "vitest";
import { createExampleOrigin } from "../../origin/example/server.node.ts";
import { Shop } from "../../origin/example/shop.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { run } from "../sites/program.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { addNativeSite } from "./native-site.node.ts";
import { gitUrlIn, isHit, makeScratch, Project } from "./project.node.ts";

const port = await freeFrontDoor();
const at = (offset: number): string => `http://127.0.0.1:${port + offset}`;
const [DOOR, CONTROL, SITE] = [at(0), at(-1), at(30)];
const PAGE = `${DOOR}/products/7`;
const UP = `npx meridian up --regions weur --no-delay --port ${port}`;
const DEV = `wrangler dev --ip 127.0.0.1 --port ${port} --inspector-port ${port + 31}`;
const DEV_CONTROL = `http://control.localhost:${port}`;

const scratch = makeScratch();
const site = createExampleOrigin(new Shop()).listen(port + 30, "127.0.0.1");
afterAll(() => {
  site.close();
  rmSync(scratch, { recursive: true, force: true });
});

const textOf = async (url: string): Promise<string> => (await fetch(url)).text();
const fingerprint = (project: Project): string[] =>
  project.installed().map(([path, { mtimeMs }]) => `${path} ${mtimeMs}`);

async function expectHitUntilPurge(project: Project, purge: string): Promise<void> {
  await expect.poll(() => isHit(PAGE)).toBe(true);
  expect(await project.run(`npx meridian purge ${purge} --wait complete`)).toContain("complete");
  expect(await isHit(PAGE)).toBe(false);
}

/** Returns the script that would be deployed. An origin on this machine cannot be, so it is a binding meanwhile. */
async function dryRun(project: Project, wranglerFile: string): Promise<string> {
  const settings = project.read(wranglerFile);
  project.write(wranglerFile, `services = [{ binding = "ORIGIN_SITE", service = "site" }]\n${settings}`);
  const said = await project.run("npx meridian deploy --dry-run").finally(() => project.write(wranglerFile, settings));
  expect(said).toMatch(/env\.SHARD[\s\S]*The dry run passed/);
  return project.read(".meridian/deploy/worker.js");
}

async function expectFourJobs(project: Project, wranglerFile: string): Promise<void> {
  expect(await project.run(`npx meridian init ${SITE}`)).toContain(`Wrote ${wranglerFile}`);
  await project.serving(UP, async () => {
    await expectHitUntilPurge(project, "/products/7");
    expect(await project.run("npx meridian latency --html .meridian/report.html")).toContain("weur");
    expect(project.read(".meridian/report.html")).toContain('<div class="bar" title="warm: p50');
    const dashboard = await fetch(CONTROL);
    expect(await dashboard.text()).toContain("<script");
    expect(dashboard.headers.get("content-security-policy")).toContain("require-trusted-types-for");
    expect(await project.run("npx meridian config diff")).toContain("No differences");
    expect(await project.run("npx meridian doctor --json")).not.toMatch(/npm (?:start|run|ci)/);
  });
  expect(await dryRun(project, wranglerFile)).toContain(SITE);
}

/** The site of `addNativeSite` starts with the machine's Node, and Meridian caches and purges its page. */
async function expectSiteBehindCdn(project: Project): Promise<void> {
  const node = (await project.run("node -p process.execPath")).trim();
  await project.serving(`npm start -- ${port + 32}`, () =>
    project.serving(`${UP} --origin ${at(32)}`, async () => {
      expect(await textOf(PAGE)).toBe(node);
      await expectHitUntilPurge(project, "/products/7");
    }),
  );
}

test("the tarball's installation leaves a site with a native module its Node", async () => {
  const project = new Project(join(scratch, "my native site"));
  await project.copyFrom(inject("installation"));
  await addNativeSite(project);
  await expectSiteBehindCdn(project);
});

describe("the tarball, installed in an empty folder without install scripts", () => {
  const project = new Project(join(scratch, "my new cdn"));
  let installed: string[];
  beforeAll(async () => {
    await project.copyFrom(inject("installation"));
    installed = fingerprint(project);
  });

  test("passes publint, and brings neither tests nor their tools", async () => {
    const { messages } = await publint({
      pack: { tarball: new Uint8Array(readFileSync(inject("tarball"))).buffer },
      level: "warning",
    });
    expect(messages).toEqual([]);
    const unwanted = /node_modules\/(?:meridian\/(?:.*\/)?test|vitest|playwright-core|typescript|@biomejs)\//;
    expect(installed.filter((path) => unwanted.test(path))).toEqual([]);
  });

  test("brings the licences of the packages in its dashboard and its prebuilt scripts", () => {
    const notices = project.read("node_modules/meridian/dist/package/THIRD-PARTY-NOTICES.txt");
    for (const name of ["preact", "hono", "lru-cache"]) expect(notices).toMatch(new RegExp(`^${name} \\d`, "m"));
  });

  test("runs the example shop without a configuration", async () => {
    await project.serving(UP, async () => await expect.poll(() => isHit(PAGE)).toBe(true));
  });

  test("does the four jobs, and leaves only the user's files", async () => {
    await expectFourJobs(project, "wrangler.toml");
    const names = ".meridian meridian.config.ts node_modules package-lock.json package.json wrangler.toml";
    expect(readdirSync(project.folder).sort().join(" ")).toBe(names);
  });

  test("loads wrangler in one process of a dry run, also with a .env", async () => {
    project.write(".env", "SITE_NAME=tea\n");
    project.write(
      "count.cjs",
      `process.on("exit", () => {
        if (Object.keys(require.cache).some((file) => /wrangler-dist.cli.js$/.test(file)))
          require("node:fs").appendFileSync(__dirname + "/loads", "wrangler\\n");
      });`,
    );
    project.variables = { NODE_OPTIONS: `--require ${JSON.stringify(join(project.folder, "count.cjs"))}` };
    onTestFinished(() => {
      project.variables = {};
      for (const name of [".env", "count.cjs", "loads"]) rmSync(join(project.folder, name), { force: true });
    });
    await dryRun(project, "wrangler.toml");
    expect(project.read("loads")).toBe("wrangler\n");
  });

  test("starts meridian/test without the bundler", async () => {
    project.write(
      "start.mjs",
      `import { startCdn } from "meridian/test";
      const config = { origins: { site: { url: "${SITE}" } }, regions: { weur: {} }, routes: [{ name: "all", origin: "site" }] };
      const cdn = await startCdn({ config });
      console.log((await cdn.fetch("/products/7")).status);
      await cdn.stop();`,
    );
    // This program ends at once, so any build would fail.
    expect(await project.run("env ESBUILD_BINARY_PATH=/usr/bin/false node start.mjs")).toBe("200\n");
  });

  test("bundles own code that appears while it runs, and serves without it when it is deleted", async () => {
    onTestFinished(() => rmSync(join(project.folder, "meridian.worker.ts"), { force: true }));
    await project.serving(`${UP} --watch`, async () => {
      await expect.poll(() => isHit(PAGE)).toBe(true);
      project.write("meridian.worker.ts", 'export default { fetch: () => new Response("mine") };');
      await expect.poll(() => textOf(PAGE), { timeout: 60_000 }).toBe("mine");
      rmSync(join(project.folder, "meridian.worker.ts"));
      await expect.poll(() => textOf(PAGE), { timeout: 60_000 }).toMatch(/^<!doctype html>/i);
    });
  });

  test("names documents and commands that exist there", async () => {
    const advice = await project.run("npx meridian status --api", CONTROL).catch((error: Error) => error.message);
    expect(advice).toContain("npx meridian up");
    const said = [
      await project.run("npx meridian deploy --help"),
      ...["meridian.config.ts", "wrangler.toml"].map(project.read),
    ];
    const documents = said.join("\n").match(/[\w/-]+\.md/g) ?? [];
    expect(documents.length).toBeGreaterThan(2);
    expect(documents.filter((path) => !existsSync(join(project.folder, path)))).toEqual([]);
  });

  test("runs with neither ps nor a shell on the search path", async () => {
    const onlyNode = new Project(join(scratch, "bin")).folder;
    symlinkSync((await project.run("node -p process.execPath")).trim(), join(onlyNode, "node"));
    const bare = UP.replace("npx meridian", "env PATH=../bin:node_modules/.bin meridian");
    await project.serving(bare, async () => {
      await expect.poll(() => isHit(PAGE)).toBe(true);
      await expect(project.run(bare)).rejects.toThrow("start a second one");
    });
  });

  test("puts the example's Hono app in front of the cache, locally and in the dry run", async () => {
    project.write("meridian.worker.ts", readFileSync(`${ROOT}config/own-worker/meridian.worker.ts`, "utf8"));
    await project.serving(UP, async () => {
      expect(await textOf(`${DOOR}/hello/you`)).toBe('{"hello":"you"}');
      await expectHitUntilPurge(project, "/products/7");
      await expect.poll(() => isHit(DOOR)).toBe(true);
      const page = await fetch(DOOR, { headers: { "accept-encoding": "gzip" } });
      expect([page.headers.has("x-visit"), page.headers.get("content-encoding")]).toEqual([true, "gzip"]);
      expect(await page.text()).toMatch(/^<!doctype html>/i);
    });
    expect(await dryRun(project, "wrangler.toml")).toContain("/hello/:name");
  });

  test("runs under wrangler dev, where that app does not get the control API's requests", async () => {
    const classes = 'export { Hub, Meter, Shard } from "meridian/worker";';
    project.write("meridian.worker.ts", project.read("meridian.worker.ts") + classes);
    await project.serving(`node_modules/.bin/${DEV}`, async () => {
      await expectHitUntilPurge(project, `--tag product-7 --api ${DEV_CONTROL}`);
      expect(await textOf(`${DOOR}/hello/you`)).toBe('{"hello":"you"}');
      expect(await project.run(`curl -si ${DOOR}/hello/you -H Host:control.localhost`)).toMatch(/^HTTP\/1.1 40[14]/);
    });
  });

  test("has exports that the machine's Node loads, with types that find mistakes", async () => {
    const imports = `import { defineConfig } from "meridian";
      import { MeridianClient, nextCacheHandler } from "meridian/client";`;
    project.write(
      "use.mjs",
      `${imports} console.log(typeof defineConfig, typeof MeridianClient, typeof nextCacheHandler);`,
    );
    expect(await project.run("node use.mjs")).toBe("function function function\n");
    project.write(
      "use.mts",
      `${imports}
      import meridian, { Hub, Meter, Shard } from "meridian/worker";
      // @ts-expect-error
      defineConfig({ origins: {}, regions: {}, routes: [{ name: "a", origin: "a", mode: "misspelt" }] });
      // @ts-expect-error
      new MeridianClient({ api: "", token: "" }).purge({ tags: 7 });
      // @ts-expect-error
      meridian.fetch();`,
    );
    const options = "--noEmit --strict --skipLibCheck --module nodenext use.mts meridian.config.ts";
    await run(process.execPath, [`${ROOT}node_modules/typescript/bin/tsc`, ...options.split(" ")], {
      cwd: project.folder,
    });
  });

  test("has written nothing into node_modules", () => {
    expect(fingerprint(project)).toEqual(installed);
  });
});

describe("a git URL, installed in the repository of a site that is CommonJS and a Worker", () => {
  const project = new Project(join(scratch, "my old site"));
  const OWN = {
    ".gitignore": "node_modules\n",
    ".dev.vars": "SITE_SECRET=mine\n",
    "wrangler.jsonc": '{ "name": "the-site", "main": "site.js" }\n',
    "tsconfig.json": '{ "compilerOptions": { "target": "es5", "module": "commonjs", "jsx": "preserve" } }\n',
  };
  beforeAll(async () => {
    for (const [path, text] of Object.entries(OWN)) project.write(path, text);
    project.write("package.json", '{ "name": "site", "type": "commonjs", "scripts": { "build": "exit 1" } }');
    await addNativeSite(project);
    const readme = readFileSync(`${ROOT}README.md`, "utf8");
    const [install = ""] = /^npm install.*(?= git\+file:\/\/\/path\/to\/meridian$)/m.exec(readme) ?? [];
    expect(install, "the README's install command").not.toBe("");
    await project.run(install, await gitUrlIn(scratch));
    await project.run("git init");
    await project.run("git add .");
  });

  test("leaves the site and its native module their Node", async () => {
    await expectSiteBehindCdn(project);
    rmSync(join(project.folder, ".meridian"), { recursive: true });
  });

  test("does the four jobs", () => expectFourJobs(project, "meridian-cdn/wrangler.toml"));

  test("runs under its own wrangler dev", async () => {
    await project.serving(`npx meridian ${DEV}`, () =>
      expectHitUntilPurge(project, `--tag product-7 --api ${DEV_CONTROL}`),
    );
  });

  test("finds its configuration from a folder below, and does not replace it", async () => {
    const below = new Project(join(project.folder, "src"));
    await expect(below.run(`npx meridian init ${SITE}`)).rejects.toThrow("use --force");
  });

  test("has changed none of the site's files, and git sees no secret and nothing that was built", async () => {
    for (const [path, text] of Object.entries(OWN)) expect(project.read(path)).toBe(text);
    const added = await project.run("git ls-files --others --exclude-standard");
    expect(added).toBe("meridian-cdn/.gitignore\nmeridian-cdn/wrangler.toml\nmeridian.config.ts\n");
  });
});
