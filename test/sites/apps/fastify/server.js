// A shop's API on Fastify, with its plugins for CORS, ETags and rate limits. A token is its user's name.

import cors from "@fastify/cors";
import etag from "@fastify/etag";
import rateLimit from "@fastify/rate-limit";
import Fastify from "fastify";

const userOf = (request) => request.headers.authorization?.replace("Bearer ", "");
const shared = (reply) => reply.header("cache-control", "max-age=0, s-maxage=3600");

/** Starts the API for the web app at the origin `app`. Each write calls `productChanged`. */
export async function startApi({ port, app, productChanged }) {
  const api = Fastify({ trustProxy: true, forceCloseConnections: true });
  await api.register(cors, {
    origin: [app],
    credentials: true,
    methods: ["GET", "POST", "PUT", "PATCH", "DELETE"],
    exposedHeaders: ["ETag", "Link", "X-Total-Count"],
  });
  await api.register(etag);
  // All clients of a test have one address, so a header stands in for it. Fills carry neither.
  await api.register(rateLimit, {
    global: false,
    keyGenerator: (request) => request.headers["x-device"] ?? request.ip,
    // The default message has the remaining time, which differs between two servers.
    errorResponseBuilder: () => ({ statusCode: 429, message: "Rate limit exceeded" }),
  });

  const names = new Map();
  // It is long enough to be compressed.
  const product = (id) => ({ name: names.get(id) ?? "new", text: "tea ".repeat(500) });
  const read = async ({ params: { id } }, reply) => {
    shared(reply).headers({ "surrogate-key": `product-${id}`, link: '</reviews>; rel="next"', "x-total-count": 2 });
    return product(id);
  };
  api.get("/products/:id", read);
  api.get("/teasers/:id", read);
  api.get("/limited/:id", { config: { rateLimit: { max: 3, timeWindow: "1 hour" } } }, read);
  api.route({
    method: ["POST", "PUT", "PATCH", "DELETE"],
    url: "/products/:id",
    async handler({ url, params: { id }, headers, body }, reply) {
      const current = (await api.inject(url)).headers.etag;
      if ((headers["if-match"] ?? current) !== current) return reply.code(412).send({ name: "outdated" });
      names.set(id, body.name);
      await productChanged(id);
      return product(id);
    },
  });

  const own = (request) => ({ name: userOf(request) ?? "anonymous" });
  api.get("/me", async (request) => own(request));
  api.get("/orders", (request, reply) => reply.code(userOf(request) ? 200 : 401).send(own(request)));
  api.get("/articles", (request, reply) => shared(reply).header("vary", "Origin, Authorization").send(own(request)));
  api.get("/offers", (request, reply) => shared(reply).send(own(request)));

  const notes = [];
  api.post("/notes", async (request) => ({ id: notes.push(userOf(request)) }));
  api.get("/notes", async (request) => notes.filter((owner) => owner === userOf(request)));

  await api.listen({ host: "127.0.0.1", port });
  return api;
}
