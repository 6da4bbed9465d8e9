// The floor of the local run's benchmarks: the least code that moves the same bytes in the same way, without any cache
// logic. A small response is all zeros. A large one is joined from segments, which four objects fetch once and store.

import { DurableObject } from "cloudflare:workers";
import { SEGMENT_BYTES } from "../../edge/segments/segments.ts";

interface FloorEnvironment {
  readonly ORIGIN: Fetcher;
  readonly OWNER: DurableObjectNamespace<Owner>;
}

const SMALL = new Uint8Array(1024);
const OWNERS = 4;

export class Owner extends DurableObject<FloorEnvironment> {
  constructor(ctx: DurableObjectState, env: FloorEnvironment) {
    super(ctx, env);
    ctx.storage.sql.exec("CREATE TABLE IF NOT EXISTS segments (name TEXT PRIMARY KEY, bytes BLOB)");
  }

  override async fetch({ url, headers }: Request): Promise<Response> {
    const { sql } = this.ctx.storage;
    const name = `${url} ${headers.get("range")}`;
    const [stored] = sql.exec<{ bytes: ArrayBuffer }>("SELECT bytes FROM segments WHERE name = ?", name);
    if (stored !== undefined) return new Response(stored.bytes);
    const bytes = await (await this.env.ORIGIN.fetch(url, { headers })).arrayBuffer();
    sql.exec("INSERT INTO segments VALUES (?, ?)", name, bytes);
    return new Response(bytes);
  }
}

async function sendSegments(url: string, count: number, to: WritableStream, env: FloorEnvironment): Promise<void> {
  const writer = to.getWriter();
  for (let index = 0; index < count; index += 1) {
    const headers = { range: `bytes=${index * SEGMENT_BYTES}-${(index + 1) * SEGMENT_BYTES - 1}` };
    const segment = await env.OWNER.getByName(`${index % OWNERS}`).fetch(url, { headers });
    await writer.write(await segment.bytes());
  }
  await writer.close();
}

export default {
  fetch({ url }, env, ctx) {
    const size = /\/bytes\/(\d+)/.exec(url)?.[1];
    if (size !== undefined) return new Response(new Uint8Array(Number(size)));
    const count = Number(/\/large\/(\d+)\//.exec(url)?.[1]);
    if (Number.isNaN(count)) return new Response(SMALL);
    const { readable, writable } = new FixedLengthStream(count * SEGMENT_BYTES);
    ctx.waitUntil(sendSegments(url, count, writable, env));
    return new Response(readable);
  },
} satisfies ExportedHandler<FloorEnvironment>;
