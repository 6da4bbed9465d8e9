// Own code that only passes requests and responses on, for own-code.node.ts.

import meridian from "meridian/worker";

export default {
  fetch: (request, env, ctx) => meridian.fetch(request, env, ctx),
  fetchOrigin: (request, next) => next(request),
};
