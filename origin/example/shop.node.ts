// The local shop: the storefront, and what must not be public: failures on request, bitmaps, which take processor time,
// and the switches for tests. Its responses depend only on the request, the products' versions and the counters; there
// is no clock and no randomness.

import { findProduct } from "./catalogue.ts";
import { plainPage } from "./pages.ts";
import { drawPng } from "./pictures.node.ts";
import { html, json, type Reply, type ReplyHeaders } from "./reply.ts";
import { RequestLog } from "./request-log.ts";
import { pictureReply, respondToVisit, type ShopVisit } from "./storefront.ts";

/** Errors are sent as many frameworks send them: not to be stored, and with a cookie. */
const FAILED: ReplyHeaders = [
  ["Cache-Control", "no-store"],
  ["Set-Cookie", "notice=failed; Path=/; Max-Age=10"],
];

/** The shop with its state: versions of products, counters of requests. */
export class Shop {
  readonly log = new RequestLog();
  readonly #versions = new Map<number, number>();
  #flaky = 0;

  /** Responds to a request, with 404 if the shop has nothing at that path. */
  respond(visit: ShopVisit): Reply {
    return this.#localCorner(visit) ?? respondToVisit(visit, { kind: "local", versions: this.#versions });
  }

  #localCorner(visit: ShopVisit): Reply | undefined {
    const [, first = "", second = "", third = ""] = visit.url.pathname.split("/");
    switch (first) {
      case "images":
        return this.#bitmap(second);
      case "fail":
        return fail(visit);
      case "flaky":
        return this.#maybe(visit);
      case "admin":
        return this.#admin(second, third, visit);
      default:
        return undefined;
    }
  }

  #bitmap(file: string): Reply | undefined {
    const product = findProduct(/^(\d+)\.png$/.exec(file)?.[1] ?? "", this.#versions);
    return product && pictureReply(product, "image/png", drawPng(product));
  }

  /**
   * Fails for the fraction of requests that `?rate=` names. The failures are evenly spread, and the same in every run.
   */
  #maybe(visit: ShopVisit): Reply {
    const rate = Math.min(1, Math.max(0, Number(visit.url.searchParams.get("rate") ?? 0.5)));
    const before = Math.floor(this.#flaky * rate);
    this.#flaky += 1;
    const fails = Math.floor(this.#flaky * rate) > before;
    if (fails) return html(plainPage("Out of order", "This response fails now and then, as requested."), FAILED, 503);
    return html(plainPage("Lucky", "This time it worked."), [["Cache-Control", "public, max-age=1"]]);
  }

  #admin(kind: string, id: string, visit: ShopVisit): Reply | undefined {
    if (kind === "requests" && visit.method === "DELETE") {
      this.log.clear();
      return { status: 204, headers: [["Cache-Control", "no-store"]], body: "" };
    }
    if (kind === "requests") {
      const path = visit.url.searchParams.get("path");
      return json(path === null ? { requests: this.log.all() } : this.log.of(path));
    }
    const product = kind === "products" ? findProduct(id, this.#versions) : undefined;
    if (product === undefined || visit.method !== "POST") return undefined;
    this.#versions.set(product.id, product.version + 1);
    return json({ id: product.id, version: product.version + 1 });
  }
}

function fail(visit: ShopVisit): Reply {
  const status = Number(visit.url.searchParams.get("status") ?? 500);
  const isStatus = Number.isInteger(status) && status >= 400 && status <= 599;
  return html(plainPage("Failed", "This response fails, as requested."), FAILED, isStatus ? status : 500);
}
