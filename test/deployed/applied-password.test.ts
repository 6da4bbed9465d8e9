// The deployed script on virtual time, with a password that 0.26 had applied. A new isolate begins with the deployed
// configuration, which has none. It learns of the version only from the shard's reply, which already has the content.
// Large files and an image's sizes reach the client by their own ways, and each must stop for that version.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { reconfiguredSite, SECRETS, storeGuardsLikeEarlierHubs } from "./reconfigured-site.node.ts";
import { oneRoute } from "./whole-site.node.ts";

storeGuardsLikeEarlierHubs();
const start = await scriptOf();
const MEMBER = { authorization: `Basic ${btoa(`team:${SECRETS.PASSWORD}`)}` };
const FILM = { "content-type": "video/mp4", "accept-ranges": "bytes" };
/** A file of this size is stored in segments. */
const LARGE_FILE = { bytes: 2_200_000, pageAt: () => ({ body: "film", headers: FILM }) };

/** What the site has, what a visitor requests, and what a permitted visitor gets. */
const CONTENTS = {
  "a large file": { options: LARGE_FILE, path: "/tea.mp4", headers: {}, status: 200, text: "film" },
  "a range of a large file": {
    options: LARGE_FILE,
    path: "/tea.mp4",
    headers: { range: "bytes=0-1499999" },
    status: 206,
    text: "film",
  },
  "an image's size": {
    options: { route: { images: {} }, pageAt: () => ({ body: "photo" }) },
    path: "/tea.jpg?w=640",
    headers: { accept: "image/webp,*/*" },
    status: 200,
    text: "640 image/webp photo",
  },
};

describe.for(Object.entries(CONTENTS))("%s", ([, { options, path, headers, status, text }]) => {
  test.for([
    ["that cached it", "AMS"],
    ["of another region", "NRT"],
  ])("reaches only a member at a new isolate in the data centre %s", async ([, from]) => {
    const site = reconfiguredSite(start, options);
    for (let visit = 0; visit < 3; visit++) {
      await site.image(path, headers);
      await site.pass(3_000);
    }
    const cached = { "cache-status": expect.stringContaining(";hit") };
    expect(await site.image(path, headers)).toMatchObject({ status, text, headers: cached });
    await site.submit(oneRoute({ ...options.route, actions: { password: { secret: "PASSWORD" } } }));
    await site.pass(11_000);
    site.requests.length = 0;

    const stranger = await site.image(path, headers, { from, isolate: 1 });
    expect(stranger.status).toBe(401);
    expect(stranger.text).not.toContain(text);
    // The content is still cached, so the shard has sent it to the new isolate.
    expect(site.requests).toEqual([]);

    const member = await site.image(path, { ...headers, ...MEMBER }, { from, isolate: 2 });
    expect(member).toMatchObject({ status, text, headers: cached });
  });
});
