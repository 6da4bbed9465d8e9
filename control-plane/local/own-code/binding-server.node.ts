// The workerd process that stores the data of a team's own bindings, such as KV, and runs the team's Durable Objects.
// It runs only if wrangler's file declares some. **Decided: it is separate from the regions**, so that all regions see
// the same data whichever of them is lost or frozen.

import { existsSync } from "node:fs";
import { mkdir, realpath, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { getWorkerRegistry, resolveDevRegistryPath } from "miniflare";
import { BINDING_SERVER_HEADER, type Chain, type Outcome } from "../../../config/runtime/testing/test-run.ts";
import { fetchLocal } from "../../client/direct-connections.node.ts";
import { HOST, leadingTo, Runtime, type RuntimeOptions, type RuntimeWorker, type Wiring } from "../runtime.node.ts";
import { Repetition, type RuntimeLine, screenText } from "../supervision/runtime-lines.ts";

export interface BindingServerOptions extends RuntimeOptions {
  readonly ports: { readonly server: number; readonly unused: number; readonly frontDoor: number };
  readonly wiring: Wiring;
  /** The cluster key. */
  readonly key: string;
  /** Called with an error of the runtime, in one line. */
  readonly onError: (text: string) => void;
}

export class BindingServer extends Runtime<BindingServerOptions> {
  readonly name = "the server of your bindings";
  readonly #said = new Repetition();
  #isPrepared = false;

  /** Runs a test's chain of method calls on a binding, such as `DB.prepare(...).all()`. */
  async follow(chain: Chain): Promise<Outcome> {
    const headers = { [BINDING_SERVER_HEADER]: encodeURIComponent(JSON.stringify({ key: this.options.key })) };
    const init = { method: "POST", headers, body: JSON.stringify(chain) } as const;
    return JSON.parse(await (await fetchLocal(`http://${HOST}:${this.options.ports.server}/`, init)).text()) as Outcome;
  }

  protected async prepare(): Promise<RuntimeWorker> {
    const { ports, key, wiring } = this.options;
    const { name, folder, registry } = wiring.shared as NonNullable<Wiring["shared"]>;
    if (!this.#isPrepared) await prepareFolders(folder, resolveDevRegistryPath(registry));
    this.#isPrepared = true;
    return {
      name,
      bindings: { CLUSTER_KEY: key },
      serviceBindings: { MERIDIAN_DOOR: leadingTo(ports.frontDoor) },
      unsafeDirectSockets: [{ host: HOST, port: ports.server, entrypoint: "MeridianBindings" }],
    };
  }

  protected async cleanUp(): Promise<void> {
    // There is nothing to delete: all of this runtime's files are the team's data.
  }

  protected heard(line: RuntimeLine): void {
    const text = screenText(line);
    if (text !== undefined && this.#said.shouldPrint(text, performance.now()))
      this.options.onError(`${this.name}: ${text} (more in ${this.options.logFile})`);
  }
}

/**
 * Creates the bindings' data folder, which git ignores. Removes the lock and registry entries of a killed run, for
 * which Miniflare would wait.
 */
async function prepareFolders(folder: string, registry: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  if (!existsSync(join(folder, ".gitignore"))) await writeFile(join(folder, ".gitignore"), "*\n");
  await rm(join(folder, ".miniflare-startup.lock"), { force: true });
  const scope = await realpath(folder);
  for (const [name, { storageScope }] of Object.entries(getWorkerRegistry(registry))) {
    if (storageScope === scope) await rm(join(registry, name), { force: true });
  }
}
