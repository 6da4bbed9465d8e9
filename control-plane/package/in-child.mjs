// `node in-child.mjs MODULE ...` runs a module for a parent whose Node is too old (own-node.mjs), so that the two behave
// like one process. The module gets each signal once, and stops if the parent is killed.

import { pathToFileURL } from "node:url";

/** The longest time that the parent process may need to forward a signal to this child. */
const FORWARD_MILLIS = 1000;

// `ignore` absorbs duplicate signals. The parent forwards every signal, because `kill PID` reaches only the parent.
// Ctrl-C reaches both processes, and so arrives here twice. `up` would take the duplicate for a second Ctrl-C, and exit
// without its cleanup.
const ignore = () => undefined;
const [emit, kill, listeners] = [process.emit, process.kill, process.listeners].map((method) => method.bind(process));
process.emit = (event, ...details) => {
  if (["SIGINT", "SIGTERM", "SIGHUP"].includes(event)) {
    if (listeners(event).includes(ignore)) return true;
    // Without a listener, the duplicate signal would end a module that listens only once.
    process.on(event, ignore);
    setTimeout(() => process.off(event, ignore), FORWARD_MILLIS).unref();
  }
  return emit(event, ...details);
};

// A library may clean up and then raise the signal again, but only if it is the last listener. wrangler's signal-exit
// does that. `ignore` must neither count as a listener nor swallow that signal, or Ctrl-C would do nothing.
process.listeners = (event) => listeners(event).filter((listener) => listener !== ignore);
process.kill = (pid, signal) => {
  if (pid === process.pid) process.off(signal ?? "SIGTERM", ignore);
  return kill(pid, signal);
};

if (!process.connected) process.exit(1);
process.on("disconnect", () => kill(process.pid, "SIGTERM"));
process.channel.unref();

process.argv.splice(1, 1);
await import(pathToFileURL(process.argv[1]).href);
