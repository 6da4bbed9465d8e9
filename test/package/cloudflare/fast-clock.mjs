// For `--import`: a command's pauses end at once, and `Date.now` moves on as if it had waited. wrangler keeps real time.

import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers/promises";

if (!/wrangler/.test(process.argv[1])) {
  const [{ setTimeout }, { now }] = [timers, Date];
  let skipped = 0;
  Date.now = () => now() + skipped;
  timers.setTimeout = (time, ...rest) => {
    skipped += time;
    return setTimeout(0, ...rest);
  };
  syncBuiltinESMExports();
}
