// The local run's records stay within their limits, and a miss costs no call. The folder is a fake, and time is set by hand.

import { describe, expect, it } from "vitest";
import { FolderCache, LOCAL_STORE, SIZE_HEADER } from "../../../edge/store/folder-cache.worker.ts";

Object.assign(LOCAL_STORE, { records: 3, bytes: 25 });

function folder() {
  const files = new Map<unknown, string>();
  const state = { time: 0, calls: 0, isFull: false };
  async function fetch(address: unknown, { method, body }: RequestInit = {}): Promise<Response> {
    state.calls += 1;
    if (method === "PUT" && state.isFull) return new Response(null, { status: 500 });
    if (method === "PUT") files.set(address, await new Response(body).text());
    if (method === "DELETE") files.delete(address);
    const text = files.get(address);
    return new Response(text, { status: text ? 200 : 404, headers: { "content-length": `${text?.length}` } });
  }
  const cache = new FolderCache({ fetch }, () => state.time);
  const put = (url: string, text = url) =>
    cache.put(url, new Response(text, { headers: { "cache-control": "max-age=2", [SIZE_HEADER]: `${text.length}` } }));
  const get = async (url: string) => (await cache.match(url))?.text();
  return { files, state, cache, put, get };
}

describe("the local run's store", () => {
  it("reports a miss without a call", async () => {
    const { get, state } = folder();
    expect([await get("a"), state.calls]).toEqual([undefined, 0]);
  });

  it("returns the latest record until its lifetime ends", async () => {
    const { put, get, state, files } = folder();
    for (const text of ["the first record", "the second record"]) await put("a", text);
    state.time = 1_999;
    expect([await get("a"), files.size]).toEqual(["the second record", 1]);
    state.time = 2_000;
    expect(await get("a")).toBeUndefined();
  });

  it("deletes its oldest records beyond its size", async () => {
    const { put, get, files } = folder();
    for (const name of "abcde") await put(name);
    expect([files.size, await get("b"), await get("c")]).toEqual([3, undefined, "c"]);
    for (const name of "fgh") await put(name, name.repeat(10));
    expect(files.size).toBe(2);
  });

  it("leaves no file of a record that is deleted during its write", async () => {
    const { put, cache, files } = folder();
    await Promise.all([put("a"), cache.delete("a")]);
    expect(files.size).toBe(0);
  });

  it("reports a failed write, and returns what the folder has with its own size", async () => {
    const { put, get, cache, state } = folder();
    await put("a");
    state.isFull = true;
    for (const name of "ab") await expect(put(name, "longer")).rejects.toThrow("500");
    expect([(await cache.match("a"))?.headers.get(SIZE_HEADER), await get("b")]).toEqual(["1", undefined]);
  });
});
