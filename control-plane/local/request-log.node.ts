// Receives the request log of a local run and writes it to a file. When the file is full, it becomes
// `requests.1.ndjson`, and the one before is deleted.

import { randomUUID } from "node:crypto";
import { appendFile, rename, stat } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import { MiB } from "../../config/runtime/units.ts";
import type { Config } from "../../config/schema/schema.ts";
import { openOn } from "./door/door.node.ts";

/**
 * The size at which the request log's file is rotated; one previous file is kept. The next constant limits one upload
 * of log lines, which has at most half a million characters.
 */
const REQUEST_LOG_BYTES = 64 * MiB;
const REQUEST_LOG_BATCH_BYTES = 4 * MiB;

/**
 * Returns the configuration with its request log redirected to `file`, because the site's real receiver should not get
 * local requests. The local receiver is added to `servers`.
 */
export async function withLocalLog(config: Config, file: string, servers: Server[]): Promise<Config> {
  const { telemetry } = config;
  if (telemetry.requestLog === undefined) return config;
  const { secretHeader: _secret, ...requestLog } = telemetry.requestLog;
  const { server, url } = await receiveRequestLog(file);
  servers.push(server);
  return { ...config, telemetry: { ...telemetry, requestLog: { ...requestLog, to: url } } };
}

/** Starts the receiver. Batches go to `url`, whose random path keeps others from writing. */
async function receiveRequestLog(file: string): Promise<{ readonly server: Server; readonly url: string }> {
  const path = `/${randomUUID()}`;
  // One batch after the other, so that no line is written in the middle of another.
  let writing: Promise<void> = Promise.resolve();
  const server = createServer(async (request, response) => {
    if (request.url !== path || request.method !== "POST") return void response.writeHead(404).end();
    try {
      const text = await promisify(gunzip)(await buffer(request), {
        maxOutputLength: REQUEST_LOG_BATCH_BYTES,
      });
      writing = writing.catch(() => undefined).then(() => write(file, text));
      await writing;
      response.writeHead(204).end();
    } catch (error) {
      response.writeHead(500).end((error as Error).message);
    }
  });
  return { server, url: `http://127.0.0.1:${await openOn(server, 0, "request log")}${path}` };
}

async function write(file: string, text: Buffer): Promise<void> {
  const { size } = await stat(file).catch(() => ({ size: 0 }));
  if (size > 0 && size + text.length > REQUEST_LOG_BYTES) {
    await rename(file, file.replace(/(\.ndjson)?$/, ".1$1"));
  }
  await appendFile(file, text, { mode: 0o600 });
}
