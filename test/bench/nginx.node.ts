// nginx as a cache in front of the benchmark's origin, for scale: what a hit and a miss cost without a JavaScript
// runtime. It is one process on 127.0.0.1, with its files in a temporary folder.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { freePort } from "../fixtures/free-ports.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";
import type { Server } from "./server.node.ts";

/** The program, if it is installed. Debian keeps it outside a user's PATH. */
export const NGINX = ["nginx", "/usr/sbin/nginx"].find((program) => spawnSync(program, ["-v"]).status === 0);

const configuration = (servers: string): string => `
  daemon off;
  master_process off;
  pid nginx.pid;
  events { worker_connections 8192; }
  http {
    access_log off;
    keepalive_requests 1000000;
    ${["client_body", "proxy", "fastcgi", "scgi", "uwsgi"].map((kind) => `${kind}_temp_path ${kind};`).join(" ")}
    ${servers}
  }`;

const oneCache = (port: number, originUrl: string): string => `
    proxy_cache_path cache keys_zone=bench:16m max_size=256m;
    upstream origin { server ${new URL(originUrl).host}; keepalive 64; }
    server {
      listen 127.0.0.1:${port};
      location / {
        proxy_pass http://origin;
        proxy_http_version 1.1;
        proxy_set_header Connection "";
        proxy_cache bench;
        add_header Cache-Status "nginx; $upstream_cache_status";
      }
    }`;

/** Starts `program` as one cache. */
export const startNginx = (program: string, originUrl: string): Promise<Server> =>
  startNginxWith(program, (port) => oneCache(port, originUrl));

/** Starts `program` with these servers, and waits until the one at `port` responds. Throws if it exits before. */
export async function startNginxWith(program: string, serversAt: (port: number) => string): Promise<Server> {
  const folder = mkdtempSync(join(tmpdir(), "meridian-nginx-"));
  const port = await freePort(new Set());
  writeFileSync(join(folder, "nginx.conf"), configuration(serversAt(port)));
  const child = spawn(program, ["-p", folder, "-c", "nginx.conf", "-e", "stderr"], { stdio: ["ignore", 2, 2] });
  const ended = once(child, "exit").then(() => rmSync(folder, { recursive: true, force: true }));
  const url = `http://127.0.0.1:${port}`;
  while (!(await fetch(url, { method: "HEAD" }).catch(() => undefined))) {
    if (child.exitCode !== null) throw new Error(`nginx has exited with ${child.exitCode}`);
    await setTimeout(20);
  }
  return {
    url,
    cpuMicros: () => (child.pid === undefined ? undefined : cpuMicrosOf(child.pid)),
    stop: () => {
      child.kill();
      return ended;
    },
  };
}
