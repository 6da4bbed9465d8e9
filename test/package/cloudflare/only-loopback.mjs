// Loaded into every Node process of the guide's commands. A connection to any other host goes to the stand-in's port on
// this machine instead, so the commands run with the page's host names and nothing leaves. With
// resolver.node.ts, names in the zones must resolve first.

import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";
import timers from "node:timers/promises";

/** How late a new record is. Only a pause of `meridian deploy` counts, so no result depends on the machine's speed. */
const RECORD_MILLIS = 4_000;
const resolver = process.env.STAND_IN_RESOLVER;

if (resolver && process.argv.includes("deploy") && !process.argv[1].includes("wrangler")) {
  const { setTimeout } = timers;
  timers.setTimeout = async (time, ...rest) => {
    if (!(time >= RECORD_MILLIS)) return setTimeout(time, ...rest);
    for (const host of readdirSync(`${resolver}/late`)) rmSync(`${resolver}/late/${host}`);
    return setTimeout(0, ...rest);
  };
  syncBuiltinESMExports();
}

function resolves(host = "") {
  if (!resolver || !/(?:^|\.)example\.(?:com|net)$/.test(host)) return true;
  const isIn = (list) => existsSync(`${resolver}/${list}/${host}`);
  if (!isIn("names") || isIn("late")) writeFileSync(`${resolver}/missing/${host}`, "");
  return !isIn("missing");
}

const { connect } = Socket.prototype;

Socket.prototype.connect = function (...given) {
  // `net.connect` passes its arguments as one array.
  const [options] = Array.isArray(given[0]) ? given[0] : given;
  if (typeof options !== "object") throw new Error("this form of connect is not redirected");
  if (!resolves(options.host)) {
    const error = Object.assign(new Error(`getaddrinfo ENOTFOUND ${options.host}`), { code: "ENOTFOUND" });
    options.lookup = (_host, _options, done) => setImmediate(done, error);
  } else if (!options.path && !["127.0.0.1", "localhost", undefined].includes(options.host))
    Object.assign(options, { host: "127.0.0.1", port: Number(process.env.STAND_IN_PORT) });
  return connect.apply(this, given);
};
