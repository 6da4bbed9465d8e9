// Debian's nginx on 127.0.0.1, with its configuration and its site in a temporary folder.
// It compresses text as Debian's own configuration does: with weak entity tags, and without `Vary`.

import { mkdir, mkdtemp, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { serve } from "./program.node.ts";

/** What `startNginx` needs. */
export const NGINX_PACKAGES: readonly string[] = ["nginx", "libnginx-mod-http-image-filter"];

/** A running nginx. */
export interface Nginx {
  readonly url: string;
  /** The folder that it serves. */
  readonly root: string;
  /** Writes files by path. They are days old, so their heuristic lifetime outlasts a test, and newer with each call. */
  deploy(files: Readonly<Record<string, string | Uint8Array>>): Promise<void>;
  stop(): Promise<void>;
}

/** Starts nginx with these directives in its `server` block, and `shared` in its `http` block. */
export async function startNginx(port: number, directives: string, shared = ""): Promise<Nginx> {
  const folder = await mkdtemp(join(tmpdir(), "meridian-nginx-"));
  const root = join(folder, "site");
  const buffers = ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"].map((name) => `${name}_temp_path ${name};`);
  await writeFile(
    join(folder, "nginx.conf"),
    `load_module /usr/lib/nginx/modules/ngx_http_image_filter_module.so;
    ${process.getuid?.() === 0 ? "user root;" : ""}
    daemon off;
    pid nginx.pid;
    events {}
    http {
      include /etc/nginx/mime.types;
      access_log off;
      ${buffers.join(" ")}
      gzip on;
      gzip_proxied any;
      ${shared}
      server { listen 127.0.0.1:${port}; root ${root}; ${directives} }
    }`,
  );
  const program = await serve(port, "/usr/sbin/nginx", ["-p", folder, "-c", "nginx.conf", "-e", "stderr"]);
  let modifiedAtSeconds = Date.now() / 1000 - 10 * 86_400;
  return {
    url: `http://127.0.0.1:${port}`,
    root,
    async deploy(files) {
      modifiedAtSeconds += 60;
      for (const [path, content] of Object.entries(files)) {
        const file = join(root, path);
        await mkdir(dirname(file), { recursive: true });
        await writeFile(file, content);
        await utimes(file, modifiedAtSeconds, modifiedAtSeconds);
      }
    },
    stop: () => program.stop().finally(() => rm(folder, { recursive: true, force: true })),
  };
}
