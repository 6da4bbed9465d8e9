// Sends a message to a node and reads the response, both as JSON. Clients' requests do not use this, because they
// stream and may go to another region (edge/upstream/reach.worker.ts). Nor does the control API, which reports why a
// node refused (control-plane/api/nodes.worker.ts).

import type { After } from "../runtime/time/timers.ts";
import { within } from "../runtime/time/timers.worker.ts";
import type { Node } from "./ports.worker.ts";

/** The base URL of calls to any node. Only the path matters. */
export const NODE_URL = "http://node.internal";

export interface NodeMessage {
  readonly path: string;
  /** The body, which is posted as JSON. Without it, the request is a GET. */
  readonly message?: unknown;
  readonly timeoutMillis: number;
  readonly after: After;
}

/** The node's response. Rejects if the node cannot be reached, is late, or responds with an error. */
export const callNode = <Result>(node: Node, { path, message, timeoutMillis, after }: NodeMessage): Promise<Result> =>
  within(after, timeoutMillis, async (signal) => {
    const init = message === undefined ? {} : { method: "POST", body: JSON.stringify(message) };
    const response = await node.fetch(`${NODE_URL}${path}`, { ...init, signal });
    if (response.ok) return response.json<Result>();
    throw new Error(`${path} got the status ${response.status}: ${await response.text()}`);
  });

/** Like `callNode`, where an unreachable node is an expected state: undefined if finding or calling the node fails. */
export const tryNode = <Result>(nodeOf: () => Node, message: NodeMessage): Promise<Result | undefined> =>
  Promise.try(() => callNode<Result>(nodeOf(), message)).catch(() => undefined);
