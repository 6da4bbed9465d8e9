// `meridian observe` with stand-ins for Prometheus and Grafana: what it tells them, and that both stop with it. The
// real Prometheus runs in test/scenario/alerts.test.ts.

import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { register } from "../../../../control-plane/cli/commands/observe.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { needs } from "../../../fixtures/systems.ts";
import { runCommand } from "../run-command.ts";

/**
 * A program that responds to every request with 200 at its port, and leaves its arguments and environment in a file.
 */
const standIn = (port: string) => `#!${process.execPath}
const { writeFileSync } = require("node:fs");
writeFileSync(__filename + ".seen", JSON.stringify({ args: process.argv.slice(2), env: process.env }));
require("node:http").createServer((_, answer) => answer.end()).listen(${port}, "127.0.0.1");
`;

const folder = temporaryFolder();
let searchPath: string;
beforeAll(async () => {
  const programs = {
    "prometheus/bin/prometheus": standIn('process.argv.find((one) => one.includes("listen")).split(":").at(-1)'),
    "grafana/bin/grafana": standIn("process.env.GF_SERVER_HTTP_PORT"),
  };
  for (const [name, text] of Object.entries(programs)) {
    await mkdir(join(folder, name, ".."), { recursive: true });
    await writeFile(join(folder, name), text);
    await chmod(join(folder, name), 0o755);
  }
  await mkdir(join(folder, "grafana/conf"));
  await writeFile(join(folder, "grafana/conf/defaults.ini"), "");
  await mkdir(join(folder, ".meridian"));
  searchPath = ["prometheus", "grafana"].map((name) => join(folder, name, "bin")).join(delimiter);
});

const seenBy = async (program: string) =>
  JSON.parse(await readFile(join(folder, `${program}.seen`), "utf8")) as {
    readonly args: readonly string[];
    readonly env: Readonly<Record<string, string>>;
  };

test("Prometheus and Grafana get the deployment, the rules and the dashboard, and stop with the command", async (context) => {
  needs("executable scripts", context);
  await writeFile(join(folder, "secret"), "mrd_a\n");
  let interrupt = (): void => undefined;
  const args = ["observe", "--api", "https://control.example.com", "--token-file", "secret"];
  const run = await runCommand(register, args, {
    folder,
    environment: { PATH: searchPath },
    interrupt: (callback) => {
      interrupt = callback;
    },
    onOut: (line) => line.startsWith("Ctrl-C") && interrupt(),
  });
  expect([run.err, run.exit]).toEqual(["", undefined]);
  const [prometheus = "", grafana = ""] = [...run.out.matchAll(/http:\/\/127\.0\.0\.1:\d+/g)].map(([url]) => url);

  const scraper = await seenBy("prometheus/bin/prometheus");
  const file = scraper.args.find((one) => one.startsWith("--config.file="))?.split("=")[1] ?? "";
  const configuration = JSON.parse(await readFile(file, "utf8"));
  expect(configuration.rule_files).toEqual([expect.stringMatching(/control-plane\/monitoring\/alerts\.yaml$/)]);
  expect(configuration.scrape_configs).toEqual([
    {
      job_name: "meridian",
      scheme: "https",
      authorization: { type: "Bearer", credentials_file: join(folder, "secret") },
      static_configs: [{ targets: ["control.example.com"] }],
    },
  ]);

  const { args: given, env } = await seenBy("grafana/bin/grafana");
  expect(given).toEqual(["server", "--homepath", join(folder, "grafana")]);
  const source = JSON.parse(await readFile(join(env.GF_PATHS_PROVISIONING ?? "", "datasources/meridian.yaml"), "utf8"));
  expect(source.datasources[0]).toMatchObject({ type: "prometheus", url: prometheus, isDefault: true });
  await expect(fetch(prometheus)).rejects.toThrow();
  await expect(fetch(grafana)).rejects.toThrow();
});

test("without a local run or a complete deployment, it says what is missing", async () => {
  const alone = await runCommand(register, ["observe"]);
  expect([alone.err, alone.exit]).toEqual([expect.stringContaining("start it with npx meridian up"), 1]);
  const half = await runCommand(register, ["observe", "--api", "https://control.example.com"]);
  expect([half.err, half.exit]).toEqual([expect.stringContaining("needs --token-file"), 2]);
});

test("Prometheus gets a plain copy of a token in UTF-16, and is not started without a token", async () => {
  let interrupt = (): void => undefined;
  const observe = (file: string) =>
    runCommand(register, ["observe", "--api", "http://127.0.0.1:1", "--token-file", file], {
      folder,
      environment: { PATH: join(folder, "prometheus/bin") },
      interrupt: (callback) => {
        interrupt = callback;
      },
      onOut: (line) => line.startsWith("Ctrl-C") && interrupt(),
    });
  expect(await observe("none")).toMatchObject({ exit: 1, out: "", err: expect.stringContaining("no such file") });
  await writeFile(join(folder, "saved"), "\ufeffmrd_b\r\n", "utf16le");
  await observe("saved");
  const { scrape_configs } = JSON.parse(await readFile(join(folder, ".meridian/observe/prometheus.yaml"), "utf8"));
  expect(await readFile(scrape_configs[0].authorization.credentials_file, "utf8")).toBe("mrd_b");
});
