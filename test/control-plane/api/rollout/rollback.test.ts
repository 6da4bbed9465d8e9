// What a rollback undoes: the latest version, unless that has been undone already, or the version that it names.

import { expect, test } from "vitest";
import { Deployment } from "../deployment.ts";

const routes = [{ name: "all", origin: "shop" }];

async function started() {
  const deployment = await Deployment.start();
  const post = async (path: string, body: object) => {
    const response = await deployment.post(path, body, { as: "config" });
    return { status: response.status, body: (await response.json()) as Record<string, unknown> };
  };
  const apply = async (host: string, canary: string): Promise<string> => {
    const origins = { shop: { url: `https://${host}.example` } };
    const { body } = await post("/v1/config/versions", { origins, routes, canary });
    return body.written as string;
  };
  const rollBack = (to?: string) => post("/v1/config/rollback", { to });
  return { apply, rollBack, rollout: deployment.rollout };
}

test("a rollback after a canary has ended does not undo the good version before it", async () => {
  const { apply, rollBack } = await started();
  const good = await apply("good", "none");
  const bad = await apply("bad", "weur");
  expect(await rollBack()).toMatchObject({ status: 202, body: { version: good } });
  const again = await rollBack();
  expect(again).toMatchObject({ status: 409, body: { code: "nothing-to-roll-back" } });
  expect(again.body.detail).toContain(bad);
  expect(await rollBack("0")).toMatchObject({
    status: 202,
    body: { versions: [{ comment: "rollback to 0" }, {}, {}] },
  });
});

test("a rollback to a named version ends a canary, too", async () => {
  const { apply, rollBack } = await started();
  const good = await apply("good", "none");
  await apply("bad", "weur");
  const { body } = await rollBack("0");
  expect(body).toMatchObject({ versions: [{ comment: "rollback to 0", replaces: good }, {}, {}] });
  expect(body.trial).toBeUndefined();
});

test("a rollback of a canary that has just passed undoes its version in all regions", async () => {
  const { apply, rollBack, rollout } = await started();
  const good = await apply("good", "none");
  const bad = await apply("bad", "weur");
  rollout.passed = bad;
  const { status, body } = await rollBack();
  expect(status).toBe(202);
  expect(body).toMatchObject({
    version: body.written,
    versions: [{ replaces: bad, comment: `rollback to ${good}` }, {}, {}],
  });
});

test("a rollback of a rollback returns to the version that it undid", async () => {
  const { apply, rollBack } = await started();
  const good = await apply("good", "none");
  const { body } = await rollBack();
  const undone = body.written;
  expect(await rollBack()).toMatchObject({
    status: 202,
    body: { versions: [{ replaces: undone, comment: `rollback to ${good}` }, {}, {}] },
  });
});
