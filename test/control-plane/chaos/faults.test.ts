// Faults as a user names them, and the calls that begin and end them.

import { describe, expect, test } from "vitest";
import { defaultFaults, type LocalFault, parseFault, type Targets } from "../../../control-plane/chaos/faults.ts";

const TARGETS: Targets = {
  regions: ["weur", "apac"],
  links: ["weur>apac", "apac>weur", "weur>origin:main", "apac>origin:main"],
};

function faultOf(name: string): LocalFault {
  const parsed = parseFault(name, TARGETS);
  if (parsed.kind === "invalid") throw new Error(parsed.detail);
  return parsed.fault;
}

describe("a fault", () => {
  test.each([
    ["kill:weur", ["/regions/weur/stop"], ["/regions/weur/start"]],
    ["freeze:apac", ["/regions/apac/freeze"], ["/regions/apac/thaw"]],
    ["isolate:weur", ["/regions/weur/isolate"], ["/regions/weur/rejoin"]],
    ["cut:weur:apac", ["/links/weur/apac/cut"], ["/links/weur/apac/heal"]],
    ["disk-full:weur", ["/regions/weur/fill-disk"], ["/regions/weur/free-disk"]],
    ["clock:weur:-30", ["/regions/weur/clock?ahead=-30000"], ["/regions/weur/clock"]],
    [
      "origin-down",
      ["/links/weur/origin%3Amain/cut?how=reset", "/links/apac/origin%3Amain/cut?how=reset"],
      ["/links/weur/origin%3Amain/heal", "/links/apac/origin%3Amain/heal"],
    ],
  ])("%s", (name, begin, end) => {
    expect(faultOf(name)).toMatchObject({ name, begin, end });
  });

  test("of one origin leaves the others as they are", () => {
    const links = [...TARGETS.links, "weur>origin:copy"];
    const parsed = parseFault("origin-down:copy", { ...TARGETS, links });
    expect(parsed).toMatchObject({ fault: { begin: ["/links/weur/origin%3Acopy/cut?how=reset"] } });
  });

  test("of a region's links affects both directions, and the way to its origins", () => {
    const { begin, end } = faultOf("slow:weur:300");
    expect(begin).toEqual([
      "/links/weur/apac/impair?delay=300",
      "/links/apac/weur/impair?delay=300",
      "/links/weur/origin%3Amain/impair?delay=300",
    ]);
    expect(end).toHaveLength(3);
  });
});

test.each([
  ["burn:weur", "there is no fault"],
  ["kill", "must have the form kill:REGION"],
  ["kill:weur:apac", "must have the form kill:REGION"],
  ["kill:oc", "not a region of this run (weur, apac)"],
  ["slow:weur:fast", "must be a whole number from 1 to 60000"],
  ["slow:weur:-5", "must be a whole number from 1 to 60000"],
  ["clock:weur:3601", "must be a whole number from -3600 to 3600"],
  ["lossy:weur:100", "must be a whole number from 1 to 99"],
  ["origin-down:shop", "not an origin that this run can cut off (main)"],
  ["origin-down:main:2", "must have the form origin-down or origin-down:NAME"],
  ["cut:weur:weur", "no link that it could affect"],
])("%s is refused, with what would be right", (name, words) => {
  const parsed = parseFault(name, TARGETS);
  expect(parsed.kind === "invalid" && parsed.detail).toContain(words);
});

test("without names, every fault is one that this run can have", () => {
  for (const name of defaultFaults(TARGETS)) expect(parseFault(name, TARGETS).kind).toBe("fault");
  expect(defaultFaults({ regions: ["weur"], links: ["weur>origin:main"] })).not.toContain("kill:weur");
  const overTls = { regions: ["weur", "apac"], links: ["weur>apac", "apac>weur"] };
  for (const name of defaultFaults(overTls)) expect(parseFault(name, overTls).kind).toBe("fault");
});
