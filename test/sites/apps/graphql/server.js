// One schema on Apollo Server or on Yoga, as the argument says. Both have their default settings, with the recipe's
// way of giving a lifetime.

import { createServer } from "node:http";
import { ApolloServer } from "@apollo/server";
import { startStandaloneServer } from "@apollo/server/standalone";
import { GraphQLError } from "graphql";
import { createSchema, createYoga } from "graphql-yoga";

const typeDefs = `
  enum CacheControlScope { PUBLIC, PRIVATE }
  directive @cacheControl(maxAge: Int, scope: CacheControlScope!, inheritMaxAge: Boolean) on FIELD_DEFINITION | OBJECT | INTERFACE | UNION
  type Query { price(id: Int!): Int @cacheControl(maxAge: 600, scope: PUBLIC), broken: Int @cacheControl(maxAge: 600, scope: PUBLIC), me: String }
  type Mutation { order: Int }`;

let orders = 0;
const resolvers = {
  Query: {
    price: (_, { id }) => id * 10,
    broken: () => new GraphQLError("The database is down"),
    me: (_, __, { user }) => user,
  },
  Mutation: { order: () => ++orders },
};
const context = ({ req }) => ({ user: req.headers["x-api-key"] ?? req.headers.authorization });
const listen = { host: "127.0.0.1", port: Number(process.env.PORT) };

if (process.argv[2] === "Apollo") {
  await startStandaloneServer(new ApolloServer({ typeDefs, resolvers }), { context, listen });
} else {
  const lifetimes = {
    onExecutionResult({ result, setResult }) {
      if (result.errors !== undefined || Object.keys(result.data).join() !== "price") return;
      setResult({
        ...result,
        extensions: { http: { headers: { "Meridian-CDN-Cache-Control": "public, max-age=600" } } },
      });
    },
  };
  createServer(createYoga({ schema: createSchema({ typeDefs, resolvers }), context, plugins: [lifetimes] })).listen(
    listen,
  );
}
