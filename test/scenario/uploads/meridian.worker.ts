// The own code of uploads.test.ts. The query's `front` selects what happens before the cache, and its `hook` what
// happens behind it.

import meridian, { type FetchOrigin } from "meridian/worker";

/** A request whose body is a stream of the script's own. Its headers may still announce a length. */
const transformed = (request) =>
  new Request(request, {
    body: request.body.pipeThrough(new TransformStream({ transform: (x, to) => to.enqueue(x) })),
  });

/** A request whose body ends properly after a few bytes, whatever length its headers announce. */
const shortened = (request) => new Request(request, { body: ReadableStream.from([new Uint8Array(10)]) });

const FRONTS = { passes: (request) => request, transforms: transformed, shortens: shortened };

const HOOKS = {
  passes: (request, next) => next(request),
  transforms: (request, next) => next(transformed(request)),
  rebuilds: (request, next) =>
    next(new Request(request.url, { method: "POST", headers: request.headers, body: request.body })),
  clones: (request, next) => next(request.clone()),
  fetches: ({ url, method, headers, body, signal }) => fetch(url, { method, headers, body, signal }),
  async cancels(request, next) {
    const reader = request.body.getReader();
    // The client sends no more than this, so the last read is still pending when it is cancelled.
    for (let left = Number(request.headers.get("x-sent")); left > 0;) left -= (await reader.read()).value.length;
    // Depending on the kind of stream, that read then ends or rejects.
    const pending = Promise.allSettled([reader.read()]);
    await scheduler.wait(0);
    await reader.cancel();
    await pending;
    return next(new Request(new URL("/refused", request.url)));
  },
};

const choice = (request, name) => new URL(request.url).searchParams.get(name);

const fetchOrigin: FetchOrigin = (request, next) => HOOKS[choice(request, "hook") ?? "passes"](request, next);

export default {
  fetch(request, env, ctx) {
    if (choice(request, "front") === "fetches") return fetch(request);
    return meridian.fetch(FRONTS[choice(request, "front") ?? "passes"](request), env, ctx);
  },
  fetchOrigin,
};
