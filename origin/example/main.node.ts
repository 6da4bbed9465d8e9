// Runs the example origin by itself: `node origin/example/main.node.ts [--port 8799] [--copy-port 8800]`. The second
// port serves a copy of the same shop, as a second server would, and each copy can fail alone. The local launcher
// starts the origin this way, and is notified over the process channel when the origin listens. The origin exits on
// request, and when its parent is gone. With `--until PID` it exits when that process is gone, for a starter that ends
// earlier.

import { once } from "node:events";
import { parseArgs } from "node:util";
import { createExampleOrigin } from "./server.node.ts";
import { Shop } from "./shop.node.ts";

const { values } = parseArgs({
  options: { port: { type: "string", default: "8799" }, "copy-port": { type: "string" }, until: { type: "string" } },
});
const shop = new Shop();
const ports = [values.port, values["copy-port"]].filter((port) => port !== undefined);
const listening = ports.map(async (port) => {
  const server = createExampleOrigin(shop);
  server.on("error", (error) => {
    console.error(`the example origin cannot listen on port ${port}: ${error.message}`);
    process.exit(1);
  });
  server.listen(Number(port), "127.0.0.1");
  await once(server, "listening");
  console.log(`example origin on http://127.0.0.1:${port}`);
});
void Promise.all(listening).then(() => process.send?.("listening"));
const end = (): void => process.exit(0);
process.on("SIGINT", end).on("SIGTERM", end);
// If a launcher started this process, the channel closes when the launcher's process ends, for whatever reason.
process.on("disconnect", end);

if (values.until !== undefined) {
  const pid = Number(values.until);
  setInterval(() => {
    try {
      process.kill(pid, 0);
    } catch {
      // The process that `--until` names has ended.
      end();
    }
  }, 1000);
}
