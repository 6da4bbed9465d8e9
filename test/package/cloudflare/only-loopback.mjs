// Loaded into every Node process of the guide's commands. A connection to any other host goes to the stand-in's port on
// this machine instead, so the commands run with the page's host names and nothing leaves.

import { Socket } from "node:net";

const { connect } = Socket.prototype;

Socket.prototype.connect = function (...given) {
  // `net.connect` passes its arguments as one array.
  const [options] = Array.isArray(given[0]) ? given[0] : given;
  if (typeof options !== "object") throw new Error("this form of connect is not redirected");
  if (!options.path && !["127.0.0.1", "localhost", undefined].includes(options.host))
    Object.assign(options, { host: "127.0.0.1", port: Number(process.env.STAND_IN_PORT) });
  return connect.apply(this, given);
};
