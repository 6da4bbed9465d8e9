// Readers that close the output, as `| head -1` and `| tee log` do: commands end quietly, and a run continues.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runIn } from "../../../control-plane/local/installation.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";

const MAIN = fileURLToPath(new URL("../../../control-plane/cli/main.node.ts", import.meta.url));
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-closed-"));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Runs a command whose reader has exited before it starts. */
async function unread(closed: "stdout" | "stderr", ...words: string[]): Promise<{ code: number; other: string }> {
  // A shell closes the pipe reliably: the reader exits before the command starts.
  const redirection = closed === "stdout" ? "" : "3>&1 >&2 2>&3";
  const script = `{ sleep 0.2; exec "$0" "$@" ${redirection}; } | true; exit "\${PIPESTATUS[0]}"`;
  const child = spawn("bash", ["-c", script, process.execPath, MAIN, ...words], { stdio: ["ignore", "pipe", "pipe"] });
  const [other, [code]] = await Promise.all([text(child.stderr), once(child, "exit") as Promise<[number]>]);
  return { code, other };
}

describe("a command whose output is closed", () => {
  it.each([[["distances"]], [["--help"]], [["cost", "--requests", "1M", "--json"]]])(
    "ends without a word, as any tool in a pipe does: %s",
    async (words) => {
      expect(await unread("stdout", ...words)).toEqual({ code: 141, other: "" });
    },
  );

  it("keeps its result and its code if only its messages go unread", async () => {
    const failed = await unread("stderr", "status", "--api", "http://127.0.0.1:9", "--json");
    expect(failed.code).toBe(1);
    expect(JSON.parse(failed.other)).toMatchObject({ error: { code: "unreachable" } });
  });
});

describe("a run whose output is closed", () => {
  it("continues, whatever it would have printed", async () => {
    const port = await freeFrontDoor();
    const words = ["up", "--port", String(port), "--regions", "weur,apac", "--no-delay", "--state", folder];
    const child: ChildProcess = spawn(process.execPath, [MAIN, ...words], { stdio: ["ignore", "pipe", "pipe"] });
    try {
      let said = "";
      for await (const piece of child.stdout ?? []) {
        said += String(piece);
        // Leaving the loop destroys the stream, so the output has no reader.
        if (said.includes("Meridian is ready")) break;
      }
      child.stderr?.destroy();
      const pidOf = async (): Promise<number | undefined> => runIn(folder)?.regions.apac?.pid;
      for (let time = 0; time < 2; time++) {
        const pid = await pidOf();
        process.kill(pid ?? 0, "SIGKILL");
        await expect.poll(async () => [undefined, pid].includes(await pidOf())).toBe(false);
      }
      expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200);
      expect(child.exitCode).toBeNull();
    } finally {
      child.kill("SIGINT");
      await once(child, "exit");
    }
  }, 60_000);
});
