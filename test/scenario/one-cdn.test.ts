// Subjects that need real processes and exact bytes, but cause no faults. They share one CDN (one-cdn/cdn.node.ts),
// because starting it costs more than their tests. `-t lengths` runs one of them.

import { describe } from "vitest";
import { useOneCdn } from "./one-cdn/cdn.node.ts";

useOneCdn();

describe("lengths", async () => void (await import("./one-cdn/lengths.node.ts")));
describe("WebSockets", async () => void (await import("./one-cdn/websockets.node.ts")));
describe("explanations", async () => void (await import("./one-cdn/explain-sharing.node.ts")));
describe("invalidation", async () => void (await import("./one-cdn/invalidation.node.ts")));
describe("settle times", async () => void (await import("./one-cdn/settle.node.ts")));
describe("requests with content", async () => void (await import("./one-cdn/cached-by-content.node.ts")));
// Its last route takes all other paths.
describe("frameworks", async () => void (await import("./one-cdn/frameworks.node.ts")));
