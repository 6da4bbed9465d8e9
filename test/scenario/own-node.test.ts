// Meridian on an older Node: how it fetches a newer one, with a fake micromamba, the real npm and a registry on this
// machine, and how its two processes take signals.

import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { delimiter, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, describe, expect, test } from "vitest";
import { closedPort } from "../fixtures/free-ports.node.ts";
import { makeScratch, Project } from "../package/project.node.ts";
import { ROOT } from "../tidy/source-tree.ts";

const scratch = makeScratch();
afterAll(() => rmSync(scratch, { recursive: true }));

const CODE = `${ROOT}control-plane/package/`;
const WORKING = "#!/bin/sh\necho fetched\n";
/** The start of a script in which own-node.mjs takes this Node for that version. */
const onNode = (version: string, code = CODE): string =>
  `Object.defineProperty(process.versions, "node", { value: "${version}" });
  const { addNodeToClone, runModule, suitableNode } = await import("${pathToFileURL(code)}own-node.mjs");`;

/** What the fake micromamba does first. Like conda-forge's build, its Node runs only from the folder that it was put into. */
const INSTALL = `#!/bin/sh
echo "$@" >> calls
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" "$2/ssl/certs"
printf '#!/bin/sh\\n[ "$0" -ef "%s" ] && echo conda\\n' "$2/bin/node" > "$2/bin/node"
chmod +x "$2/bin/node"
`;

/**
 * A project whose .npmrc names a registry with a login. Every package there has `program` as its Node. The
 * project's micromamba installs a Node, and then runs the shell commands `ending`.
 */
async function withRegistry(name: string, program: string, ending = "exit 1") {
  const project = new Project(join(scratch, name));
  mkdirSync(join(project.folder, "package/bin"), { recursive: true });
  project.write("package/package.json", '{ "name": "a-node", "version": "24.0.0" }');
  project.write("package/bin/node", program);
  await project.run("tar czf node.tgz package/package.json package/bin/node");
  const packed = readFileSync(join(project.folder, "node.tgz"));
  const server = createServer(({ url, headers }, response) => {
    const version = { name: "a-node", version: "24.0.0", dist: { tarball: `http://${headers.host}/node.tgz` } };
    if (headers.authorization !== "Bearer mine") response.writeHead(401).end();
    else response.end(url === "/node.tgz" ? packed : JSON.stringify({ versions: { "24.0.0": version } }));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const registry = `//127.0.0.1:${(server.address() as AddressInfo).port}/`;
  project.write("package.json", "{}");
  project.write(".npmrc", `registry=http:${registry}\n${registry}:_authToken=mine\nnoproxy=127.0.0.1\n`);
  const bin = new Project(join(project.folder, "bin")).folder;
  const setMicromamba = (last: string) => writeFileSync(join(bin, "micromamba"), INSTALL + last, { mode: 0o755 });
  setMicromamba(ending);
  project.variables = {
    PATH: `${bin}${delimiter}${process.env.PATH}`,
    npm_config_registry: undefined,
    NPM_CONFIG_REGISTRY: undefined,
    npm_config_cache: join(project.folder, "npm"),
    XDG_CACHE_HOME: join(project.folder, "cache"),
  };
  const folder = join(project.folder, "fetched");
  const checksum = `sha512-${createHash("sha512").update(packed).digest("base64")}`;
  const conda = join(project.folder, "conda");
  const both = [
    `${CODE}fetch-node.mjs`,
    "a-node@24.0.0",
    checksum,
    join(folder, "node"),
    "a-node==24",
    join(conda, "node"),
  ];
  const fetchEither = (...options: string[]) => project.run("node", ...options, ...both);
  const fetchNode = (integrity = checksum) =>
    project.run("node", `${CODE}fetch-node.mjs`, "a-node@24.0.0", integrity, join(folder, "node"));
  const findNode = (version: string) =>
    project.run("node --input-type=module -e", `${onNode(version)} console.log(suitableNode() === process.execPath)`);
  return { project, folder, conda, setMicromamba, fetchNode, fetchEither, findNode };
}

describe("fetching a Node", () => {
  test("happens once for parallel first uses, with the project's registry and login", async () => {
    const { project, folder, fetchNode } = await withRegistry("in parallel", WORKING);
    const said = await Promise.all([fetchNode(), fetchNode(), fetchNode()]);
    expect(said.sort()).toEqual(["", "", expect.stringContaining("fetches a Node")]);
    expect(await project.run("fetched/node")).toBe("fetched\n");
    expect(readdirSync(folder)).toEqual(["node"]);
  });

  test("removes what a killed process left behind", async () => {
    const { folder, fetchNode } = await withRegistry("killed", WORKING);
    for (const name of ["lock", "partial-a"]) {
      mkdirSync(join(folder, name), { recursive: true });
      utimesSync(join(folder, name), 0, 0);
    }
    await fetchNode();
    expect(readdirSync(folder)).toEqual(["node"]);
  });

  test.each([
    ["has the wrong checksum", WORKING, "sha512-other"],
    ["does not run here", "#!/no/such/loader\n", undefined],
  ])("keeps nothing of a package that %s", async (problem, program, integrity) => {
    const { folder, fetchNode } = await withRegistry(`${program.length}`, program);
    await expect(fetchNode(integrity)).rejects.toThrow(problem);
    expect(readdirSync(folder)).toEqual([]);
  });

  test("says what to do without a network or a writable cache, and Node 24 needs neither", async () => {
    const { project, findNode } = await withRegistry("offline", WORKING);
    project.write(".npmrc", `registry=http://127.0.0.1:${await closedPort()}/\nnoproxy=127.0.0.1\n`);
    await expect(findNode("22.0.0")).rejects.toThrow(/ECONNREFUSED.*reach your package registry.*With Node 24/s);
    project.variables = { ...project.variables, XDG_CACHE_HOME: join(project.folder, "package.json") };
    await expect(findNode("22.0.0")).rejects.toThrow("Set XDG_CACHE_HOME");
    expect(await findNode("24.0.0")).toBe("true\n");
  });
});

describe("fetching a Node with micromamba", () => {
  /** An option of Node by which timeouts expire at SIGUSR2, and never by the clock. */
  const MANUAL_TIMEOUTS =
    '--import=data:text/javascript,globalThis.setTimeout = (expire) => (process.once("SIGUSR2", expire), { unref() {} })';

  test("happens once for parallel first uses, and leaves a link to the installation", async () => {
    const { project, folder, conda, fetchEither } = await withRegistry("conda in parallel", WORKING, "");
    const said = await Promise.all([fetchEither(), fetchEither(), fetchEither()]);
    expect(said.sort()).toEqual(["", "", expect.stringMatching(/^.*from conda-forge.*\n$/)]);
    expect(project.read("calls")).toMatch(/^create .*--no-rc --override-channels --channel conda-forge .*\n$/);
    expect(await project.run("conda/node")).toBe("conda\n");
    expect(readdirSync(conda)).toEqual(["node", expect.stringMatching(/^prefix-/)]);
    expect(readlinkSync(join(realpathSync(join(conda, "node")), "../../ssl/certs"))).toBe("/etc/ssl/certs");
    expect(readdirSync(folder)).toEqual([]);
  });

  test.each([
    ["fails", "printf 'warning a\\ncritical libmamba b:\\n  c\\n' >&2; exit 1", "b: c"],
    ["fails in silence", "exit 3", "exit code 3"],
    ["is killed", "kill -s KILL $$", "it was ended by SIGKILL"],
    ["hangs", "kill -s USR2 $PPID; exec sleep 600", "it did not finish in time"],
    ["installs a broken Node", 'echo "exit 1" > "$2/bin/node"', "that Node does not run here"],
  ])("falls back to npm with one line, and keeps nothing, if micromamba %s", async (name, ending, cause) => {
    const { project, folder, conda, fetchEither } = await withRegistry(name, WORKING, ending);
    const [, ...lines] = (await fetchEither(MANUAL_TIMEOUTS)).trim().split("\n");
    expect(lines).toEqual([`micromamba failed (${cause}), so npm fetches a-node@24.0.0 into ${folder} ...`]);
    expect(await project.run("fetched/node")).toBe("fetched\n");
    expect([readdirSync(conda), readdirSync(folder)]).toEqual([[], ["node"]]);
    expect(await fetchEither()).toBe("");
  });

  test("is not mentioned without micromamba on the PATH", async () => {
    const { project } = await withRegistry("no micromamba", WORKING);
    project.variables = { ...project.variables, PATH: project.folder };
    const words = ["--input-type=module", "-e", `${onNode("20.0.0")} suitableNode();`];
    const program = project.start("/usr/bin/env", process.execPath, ...words);
    await expect(program.result()).rejects.toThrow("npm could not fetch");
    expect(program.output()).not.toMatch(/micromamba failed|conda-forge/);
  });

  test("stops micromamba when it is interrupted, and keeps nothing", async () => {
    const ending = "echo $$ > pid; kill -s TERM $PPID; exec sleep 600";
    const { project, folder, conda, fetchEither } = await withRegistry("interrupted", WORKING, ending);
    await expect(fetchEither()).rejects.toThrow();
    expect([readdirSync(conda), readdirSync(folder)]).toEqual([[], []]);
    const state = () => project.run("ps -o stat= -p", project.read("pid").trim()).catch(() => "gone");
    await expect.poll(state).toMatch(/^(?:gone|Z)/);
  });

  test("does not take the installation of a killed run for a finished one, and removes it later", async () => {
    const { folder, conda, setMicromamba, fetchEither } = await withRegistry(
      "both killed",
      WORKING,
      "kill -s KILL $PPID $$",
    );
    await expect(fetchEither()).rejects.toThrow();
    const left = readdirSync(conda);
    expect(left).toEqual([expect.stringMatching(/^prefix-/)]);
    for (const path of [join(conda, `${left[0]}`), join(folder, "lock")]) utimesSync(path, 0, 0);
    setMicromamba("");
    await fetchEither();
    expect(readdirSync(conda)).toEqual(["node", expect.not.stringContaining(`${left[0]}`)]);
  });
});

describe("a clone on an older Node", () => {
  async function makeClone(name: string) {
    const { project } = await withRegistry(name, WORKING, "");
    const code = join(project.folder, "control-plane/package/");
    cpSync(CODE, code, { recursive: true });
    const ofClone = join(new Project(join(project.folder, "node_modules/.bin")).folder, "node");
    const call = (script: string) => project.run("node --input-type=module -e", `${onNode("20.0.0", code)} ${script}`);
    return { project, ofClone, call, cache: join(project.folder, "cache/meridian") };
  }

  test("links conda-forge's pinned Node and none of its neighbours, and fetches it once", async () => {
    const { project, ofClone, call } = await makeClone("linked");
    await call("addNodeToClone();");
    rmSync(ofClone);
    expect(await call("addNodeToClone();")).toBe("");
    expect(await project.run("node_modules/.bin/node")).toBe("conda\n");
    expect(readdirSync(dirname(ofClone))).toEqual(["node"]);
    expect(project.read("calls")).toMatch(/^.* nodejs==24\.\d+\.\d+\n$/);
  });

  test.each([
    ["npm start", "addNodeToClone();"],
    ["a command", 'await runModule(new URL("file:///command.ts"));'],
  ])("mends a link that has lost its target at %s", async (name, script) => {
    const { project, ofClone, call, cache } = await makeClone(name);
    await call("addNodeToClone();");
    rmSync(cache, { recursive: true });
    project.variables = { ...project.variables, XDG_CACHE_HOME: join(project.folder, "other cache") };
    await call(script);
    expect(await project.run("node_modules/.bin/node")).toBe("conda\n");
    rmSync(dirname(dirname(realpathSync(ofClone))), { recursive: true });
    await call(script);
    expect(await project.run("node_modules/.bin/node")).toBe("conda\n");
  });

  test("begins each npm script with one of the two programs that mend a lost link", () => {
    const { scripts } = JSON.parse(readFileSync(`${ROOT}package.json`, "utf8"));
    const firstCommandOf = (name) => {
      const command = scripts[`pre${name}`] ?? scripts[name];
      const [, other] = /^npm (?:run )?(?:-s )?(\S+)/.exec(command) ?? [];
      return other === undefined ? command : firstCommandOf(other);
    };
    const mends = /^node \S+\/(?:install-if-missing|meridian)\.mjs/;
    // tsc runs on any Node, and `prepare` makes the link.
    expect(Object.keys(scripts).filter((name) => !mends.test(firstCommandOf(name)))).toEqual(["types", "prepare"]);
  });

  test("copies npm's Node from the cache without starting micromamba, also over a lost link", async () => {
    const { project, ofClone, call, cache } = await makeClone("copied");
    await call("addNodeToClone();");
    for (const name of readdirSync(cache)) {
      if (name.startsWith("conda-forge")) rmSync(join(cache, name), { recursive: true });
      else writeFileSync(join(cache, name, "node"), WORKING, { mode: 0o755 });
    }
    rmSync(join(project.folder, "calls"));
    expect(await call("addNodeToClone();")).toBe("");
    expect(lstatSync(ofClone).isFile()).toBe(true);
    expect(await project.run("node_modules/.bin/node")).toBe("fetched\n");
    expect(existsSync(join(project.folder, "calls"))).toBe(false);
  });
});

describe("a command in the newer Node", () => {
  const project = new Project(join(scratch, "signals"));
  project.write("parent.mjs", `${onNode("20.0.0")} await runModule(new URL("command.ts", import.meta.url));`);
  // Another process sends the copy of a signal that reaches both processes. SIGUSR2 arrives after that.
  project.write(
    "command.ts",
    `import { execFileSync } from "node:child_process";
    function stop(signal) {
      console.log(signal);
      execFileSync("sh", ["-c", "kill -s $0 $PPID; kill -s USR2 $PPID", signal.slice(3)]);
    }
    process.on("SIGINT", stop).once("SIGTERM", stop).on("SIGUSR2", () => process.exit(7));
    setTimeout(() => process.exit(1), 60_000);
    console.log("ready");`,
  );

  test.each([
    ["SIGINT", "SIGINT", 7],
    ["SIGTERM", "SIGTERM", 7],
    ["SIGKILL", "SIGTERM", null],
  ] as const)("gets the parent's %s as one %s", async (sent, received, code) => {
    const parent = spawn(process.execPath, ["parent.mjs"], { cwd: project.folder });
    let said = "";
    parent.stdout.on("data", (text) => (said += text)).once("data", () => parent.kill(sent));
    expect((await once(parent, "close"))[0]).toBe(code);
    expect(said).toBe(`ready\n${received}\n`);
  });

  test("ends on a signal that its last listener raises again, as wrangler's does", async () => {
    project.write("library.mjs", `${onNode("20.0.0")} await runModule(new URL("library.ts", import.meta.url));`);
    project.write(
      "library.ts",
      `process.on("SIGINT", function cleanUp() {
        if (process.listeners("SIGINT").length === 1) process.off("SIGINT", cleanUp).kill(process.pid, "SIGINT");
      });
      setTimeout(() => process.exit(1), 10_000);
      console.log("ready");`,
    );
    const parent = spawn(process.execPath, ["library.mjs"], { cwd: project.folder });
    parent.stdout.once("data", () => parent.kill("SIGINT"));
    expect((await once(parent, "close"))[0]).toBe(130);
  });
});
