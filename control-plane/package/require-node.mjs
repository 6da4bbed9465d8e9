// Ends the process with advice if Node is too old. Each entry point imports this before any TypeScript, on which an old
// Node would fail with a syntax error. Plain JavaScript, for any Node.

const MIN_NODE = 26;

if (Number.parseInt(process.versions.node, 10) < MIN_NODE) {
  console.error(`Meridian needs Node ${MIN_NODE} or newer, but ${process.execPath} is ${process.versions.node}.`);
  console.error("Install a newer Node, and run the command again.");
  process.exit(1);
}
