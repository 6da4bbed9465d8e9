// The table of uploads, in workerd: each way to the origin, with and without a length, small and large, and with each
// behaviour of a client. Every cell is played twice, through Meridian and at the origin directly, and must end alike.
// There are two differences, both in the manual: some ways hold back an upload's beginning, and a stalled upload gets 408.
// Stalled uploads take the real half minute, all at once.

import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import {
  beginUpload,
  type Framing,
  startUploadOrigin,
  type Upload,
  type UploadOrigin,
} from "./uploads/parties.node.ts";

interface Way {
  /** `own` runs uploads/meridian.worker.ts. */
  readonly cdn: "plain" | "own";
  readonly path: string;
  readonly from?: string;
  /** Whether the origin is contacted only after the first `uploadHeadBytes`. */
  readonly holdsBeginning?: true;
}

// A shard has six connections, and each of its ways takes two for the stalled uploads.
const WAYS: Readonly<Record<string, Way>> = {
  "at an edge": { cdn: "plain", path: "/file?" },
  "on a route with storePost": { cdn: "plain", path: "/queries/file?", holdsBeginning: true },
  "through a shard": { cdn: "plain", path: "/weur/file?", holdsBeginning: true },
  "through a shard in another region": { cdn: "plain", path: "/enam/file?", holdsBeginning: true },
  "through a shard that has a shield": { cdn: "plain", path: "/both/file?", from: "US", holdsBeginning: true },
  "with a hook": { cdn: "own", path: "/file?hook=passes" },
  "with a hook that transforms the body": { cdn: "own", path: "/file?hook=transforms" },
  "with a hook that builds a new request": { cdn: "own", path: "/file?hook=rebuilds" },
  "with a hook that sends a clone": { cdn: "own", path: "/file?hook=clones" },
  "with a hook that calls fetch with the signal": { cdn: "own", path: "/file?hook=fetches" },
  "with a hook in a shard": { cdn: "own", path: "/weur/file?hook=transforms", holdsBeginning: true },
  "with own code that calls fetch": { cdn: "own", path: "/file?front=fetches" },
  "with own code that transforms the body": { cdn: "own", path: "/file?front=transforms" },
  "with own code before a shard": { cdn: "own", path: "/weur/file?front=transforms", holdsBeginning: true },
};
const FRAMINGS: readonly Framing[] = ["with a length", "in chunks"];
const SIZES = { small: 2_000, large: 16 * LIMITS.uploadHeadBytes };

let origin: UploadOrigin;
const cdns = {} as Record<Way["cdn"], Cdn>;
beforeAll(async () => {
  origin = await startUploadOrigin();
  const route = (name: string, settings: object) => ({
    name,
    match: { paths: [`/${name}/*`] },
    origin: "site",
    ...settings,
  });
  cdns.plain = await startCdn({
    config: {
      origins: {
        site: { url: origin.url, place: "weur" },
        down: { url: `http://127.0.0.1:${await freeFrontDoor()}`, place: "weur", backups: ["site"] },
      },
      regions: { weur: { shards: 1 }, enam: { shards: 1 } },
      routes: [
        route("queries", { storePost: "explicit" }),
        route("weur", { residency: ["weur"] }),
        route("enam", { residency: ["enam"] }),
        route("both", { residency: ["enam", "weur"] }),
        route("down", { origin: "down" }),
        { name: "others", origin: "site" },
      ],
    },
  });
  const config = fileURLToPath(new URL("./uploads/meridian.config.json", import.meta.url));
  cdns.own = await startCdn({ config, origin: origin.url });
});
afterAll(async () => {
  await Promise.all(Object.values(cdns).map((cdn) => cdn.stop()));
  origin?.stop();
});

type Client = Awaited<ReturnType<typeof beginUpload>>;
/** What a client does after the first half. `begun` resolves when the origin has a part, or at once if it gets none. */
type Behaviour = (client: Client, begun: Promise<void>) => Promise<unknown>;

const WHOLE = {
  "waits for the response": (client) => client.finish().then(() => client.response),
  "leaves after its last byte": (client) => client.finish().then(() => void client.socket.destroy()),
  "pauses, and leaves after its last byte": (client, begun) =>
    begun.then(client.finish).then(() => void client.socket.destroy()),
} satisfies Record<string, Behaviour>;
const BROKEN = {
  "closes its connection halfway": (client, begun) => begun.then(() => void client.socket.destroy()),
  "resets its connection halfway": (client, begun) => begun.then(() => void client.socket.resetAndDestroy()),
} satisfies Record<string, Behaviour>;

interface Cell extends Omit<Upload, "url" | "headers"> {
  readonly name: string;
  readonly way: Way;
  /** Whether Meridian holds back all of the first half. */
  readonly isHeld: boolean;
}

const cellsOf = (name: string, way: Way): Cell[] =>
  FRAMINGS.flatMap((framing) =>
    Object.entries(SIZES).map(([sizeName, size]) => ({
      name: `${name}, ${sizeName}, ${framing}`,
      way,
      framing,
      size,
      isHeld: way.holdsBeginning === true && size < LIMITS.uploadHeadBytes,
    })),
  );
const CELLS = Object.entries(WAYS).flatMap(([name, way]) => cellsOf(name, way));

let uploads = 0;
/** How each upload has ended, by its URL. */
const settled = new Map<string, string[]>();

/** Begins a cell's upload at a URL of its own. */
async function begin(route: "directly" | "through Meridian", { way, framing, size, isHeld }: Cell, headers = {}) {
  const url = `${way.path}&upload=${++uploads}`;
  const address = route === "directly" ? origin.url : cdns[way.cdn].url;
  const client = await beginUpload(address, {
    url,
    framing,
    size,
    headers: { "meridian-from": way.from ?? "DE", ...headers },
  });
  const isUnseen = isHeld && route !== "directly";
  return {
    client,
    begun: isUnseen ? Promise.resolve() : origin.begun(url),
    /** How the origin's requests have ended. It waits for one, unless the origin cannot have been contacted. */
    async endings(upload: "whole" | "in part"): Promise<string[]> {
      if (upload === "whole" || !isUnseen) await origin.ended(url);
      client.socket.destroy();
      settled.set(url, origin.endings(url));
      return origin.endings(url);
    },
  };
}

/** Plays a cell directly and through Meridian. */
const play = (cell: Cell, behaviour: Behaviour, upload: "whole" | "in part") =>
  Promise.all(
    (["directly", "through Meridian"] as const).map(async (route) => {
      const { client, begun, endings } = await begin(route, cell);
      return { response: await behaviour(client, begun), endings: await endings(upload) };
    }),
  );

describe.for(CELLS.map((cell) => [cell.name, cell] as const))("%s", ([, cell]) => {
  test.for(Object.entries(WHOLE))("the upload is whole if its client %s", async ([, behaviour]) => {
    const [directly, through] = await play(cell, behaviour, "whole");
    expect(directly.endings).toEqual(["whole"]);
    expect(through).toEqual(directly);
  });

  test.for(Object.entries(BROKEN))("the upload is broken if its client %s", async ([, behaviour]) => {
    const [directly, through] = await play(cell, behaviour, "in part");
    expect(directly.endings).toEqual(["broken"]);
    expect(through.endings).toEqual(cell.isHeld ? [] : directly.endings);
  });

  if (!cell.isHeld)
    test("a response that comes before the upload's end is whole", async () => {
      for (const route of ["directly", "through Meridian"] as const) {
        const { client } = await begin(route, cell, { "x-refuse": "1" });
        expect(await client.response, route).toBe("413 too large");
        client.socket.destroy();
      }
    });
});

test.for(FRAMINGS)("a hook that cancels an upload %s gets its response", async (framing) => {
  for (const path of ["/file?hook=cancels", "/weur/file?hook=cancels"]) {
    const cell: Cell = { name: path, way: { cdn: "own", path }, framing, size: SIZES.large, isHeld: false };
    const { client } = await begin("through Meridian", cell, { "x-sent": SIZES.large / 2 });
    expect(await client.response, path).toBe("200 saved");
    client.socket.destroy();
  }
});

// A client that leaves causes the same at a shard, but only about once in a thousand times.
test("a shard sends nothing of a small upload that ends before its announced length", async () => {
  const way: Way = { cdn: "own", path: "/weur/file?front=shortens" };
  const cell: Cell = { name: way.path, way, framing: "with a length", size: SIZES.small, isHeld: true };
  const { client, endings } = await begin("through Meridian", cell);
  expect(await client.response).toBe("408 origin-upload-broken");
  expect(await endings("in part")).toEqual([]);
});

describe("a backup gets a small upload with a length", () => {
  const way: Way = { cdn: "plain", path: "/down/file?" };
  const cell: Cell = { name: "at a backup", way, framing: "with a length", size: SIZES.small, isHeld: false };
  test.for([...Object.entries(WHOLE), ...Object.entries(BROKEN)])(
    "as it is, if its client %s",
    async ([name, behaviour]) => {
      const [directly, through] = await play(cell, behaviour, name in WHOLE ? "whole" : "in part");
      expect(through).toEqual(directly);
    },
  );
});

test.for(Object.entries(WAYS))("%s, a crowd of broken uploads opens no circuit breaker", async ([name, way]) => {
  const cell: Cell = { name, way, framing: "in chunks", size: 4 * LIMITS.uploadHeadBytes, isHeld: false };
  for (let round = 0; round < 3; round++) {
    // A breaker counts lost connections only if they affect several top-level paths.
    const path = way.path.replace(/^\/file/, `/section-${round}/file`);
    const breakOne = () => play({ ...cell, way: { ...way, path } }, BROKEN["resets its connection halfway"], "in part");
    await Promise.all(Array.from({ length: 4 }, breakOne));
  }
  const [, through] = await play(cell, WHOLE["waits for the response"], "whole");
  expect(through).toEqual({ response: "200 saved", endings: ["whole"] });
});

test("a stalled upload gets 408, and is broken as if its client had given up", { timeout: 150_000 }, async () => {
  const stall = async (cell: Cell): Promise<void> => {
    const [directly, through] = [await begin("directly", cell), await begin("through Meridian", cell)];
    const code = cell.isHeld ? "origin-upload-too-slow" : "origin-upload-below-rate";
    expect.soft(await through.client.response, cell.name).toBe(`408 ${code}`);
    directly.client.socket.destroy();
    expect.soft(await directly.endings("in part"), cell.name).toEqual(["broken"]);
    expect.soft(await through.endings("in part"), cell.name).toEqual(cell.isHeld ? [] : ["broken"]);
  };
  await Promise.all(CELLS.map(stall));
});

test("no upload has reached the origin later, or a second time", () => {
  expect(new Map([...settled.keys()].map((url) => [url, origin.endings(url)]))).toEqual(settled);
});
