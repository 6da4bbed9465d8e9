// The launcher of a CDN for tests (main.node.ts), as the test's process sees it. It is a child, because the test may
// run with mocked timers or modules, and may be killed. It keeps the test's process alive only while a call is pending,
// so a test that forgets to stop it still ends.

import { type ChildProcess, fork } from "node:child_process";
import { moduleFile } from "../package/locations.node.ts";
import type { Call, Question, Reply, Results, StubCall, StubReply } from "./messages.ts";

/** The options without which Yarn's Plug'n'Play finds no package, such as `--require "/my site/.pnp.cjs"`. */
const OF_YARN = /--[\w-]+ (?:"[^"]*\.pnp\.[^"]*"|\S*\.pnp\.\S*)/g;

type CallStub = (chain: StubCall["chain"]) => Promise<StubReply["outcome"]>;

export class LauncherProcess {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  readonly #ended: Promise<void>;
  /** Why the launcher can no longer be called. */
  #gone: string | undefined;
  #calls = 0;

  constructor(callStub: CallStub) {
    // The test's Node options, such as a loader or a debugger's port, are not passed on to the launcher.
    const env = { ...process.env, NODE_OPTIONS: process.env.NODE_OPTIONS?.match(OF_YARN)?.join(" ") };
    const main = moduleFile("control-plane/testing/main.node.ts");
    this.#child = fork(main, { execArgv: [], env, stdio: ["ignore", "ignore", "inherit", "ipc"] });
    this.#child.on("message", async (message: Reply | StubCall) => {
      if ("id" in message) return this.#waiting.get(message.id)?.(message);
      const reply: StubReply = { call: message.call, outcome: await callStub(message.chain) };
      if (this.#child.connected) this.#child.send(reply);
    });
    this.#ended = new Promise((resolve) => {
      const end = (why: string): void => {
        this.#gone ??= `The CDN has ended unexpectedly (${why}).`;
        for (const [id, tell] of this.#waiting) tell({ id, error: this.#gone });
        resolve();
      };
      this.#child.on("exit", (code, signal) => end(signal ?? `exit code ${code}`));
      this.#child.on("error", ({ message }) => end(message));
    });
  }

  /** Rejects with the launcher's error, or if it has ended. */
  async call<Kind extends Question["kind"]>(question: Question & { readonly kind: Kind }): Promise<Results[Kind]> {
    if (this.#gone !== undefined) throw new Error(this.#gone);
    const id = ++this.#calls;
    const reply = await new Promise<Reply>((resolve) => {
      this.#child.send({ id, question } satisfies Call);
      this.#waiting.set(id, resolve);
      this.#keepAlive("ref");
    });
    this.#waiting.delete(id);
    if (this.#waiting.size === 0 && this.#gone === undefined) this.#keepAlive("unref");
    if ("error" in reply) throw new Error(reply.error);
    return reply.result as Results[Kind];
  }

  get isGone(): boolean {
    return this.#gone !== undefined;
  }

  /** Resolves once the launcher and all its processes have ended. */
  stop(): Promise<void> {
    this.#gone ??= "The CDN has been stopped.";
    this.#keepAlive("ref");
    if (this.#child.connected) this.#child.disconnect();
    return this.#ended;
  }

  #keepAlive(how: "ref" | "unref"): void {
    this.#child[how]();
    this.#child.channel?.[how]();
  }
}
