// Real nginx that takes a visitor's address from its proxy (`real_ip`), behind what `init` writes. Its internal folder
// admits the office and 127.0.0.1, which is also the address of Meridian's connections.

import { request } from "undici";
import { expect, onTestFinished, test } from "vitest";
import { requirePackages } from "./debian.node.ts";
import { freePorts, meridianBefore } from "./meridian.node.ts";
import { NGINX_PACKAGES, startNginx } from "./nginx.node.ts";

await requirePackages(NGINX_PACKAGES);

const OFFICE = "198.51.100.7";
const STRANGERS = ["203.0.113.1", "203.0.113.2", "203.0.113.3", "203.0.113.4"];

const directivesFor = (header: string): string => `
set_real_ip_from 127.0.0.1;
real_ip_header ${header};
expires 1h;
location /internal/ { allow 127.0.0.1; allow ${OFFICE}; deny all; }`;

test.each(["X-Forwarded-For", "X-Real-IP"])(
  "with real_ip_header %s, strangers get no internal file, and public files are hits",
  async (header) => {
    const ports = await freePorts();
    const nginx = await startNginx(ports.site, directivesFor(header));
    onTestFinished(() => nginx.stop());
    await nginx.deploy({ "index.html": "<!doctype html>Tea", "menu.pdf": "The menu", "internal/plan.pdf": "The plan" });
    const cdn = await meridianBefore(nginx.url, ports.cdn);
    onTestFinished(() => cdn.stop());

    async function inTurn(path: string, addresses: readonly string[]) {
      const visits = [];
      for (const address of addresses) {
        const { statusCode, headers, body } = await request(cdn.url + path, { headers: { "meridian-from": address } });
        visits.push({ status: statusCode, text: await body.text(), cacheStatus: headers["cache-status"] });
      }
      return visits;
    }

    const colleagues = await inTurn("/internal/plan.pdf", [OFFICE, OFFICE, OFFICE]);
    expect(colleagues.map(({ text }) => text)).toEqual(["The plan", "The plan", "The plan"]);
    const strangers = await inTurn("/internal/plan.pdf", STRANGERS);
    expect(strangers.map(({ status }) => status)).toEqual([403, 403, 403, 403]);

    const last = (await inTurn("/menu.pdf", STRANGERS)).at(-1);
    expect(last).toEqual({ status: 200, text: "The menu", cacheStatus: expect.stringMatching(/meridian-\w+;hit/) });
  },
);
