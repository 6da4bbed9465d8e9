// Follows the warning for a route by endings in every order of a few routes, and compares which route each path gets.

import { expect, test } from "vitest";
import { validate } from "../../../config/schema/validate.ts";
import { settingWarnings } from "../../../config/schema/warnings/warnings.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { admit } from "../../../edge/request/admit.ts";

const at = (name, paths, settings = {}) => ({ name, origin: "site", match: { paths }, ...settings });
const FILES = at("files", ["*.png"]);
const OTHERS = [
  at("styles", ["*.css"]),
  at("scripts", ["*.php"], { mode: "bypass" }),
  at("blog", ["/blog/*"], { origin: "blog" }),
  at("hooks", ["/hooks/*"], { actions: { password: false } }),
  at("login", ["/admin/login/*"]),
  at("paid", ["/paid/*", "*.pdf"], { actions: { password: { secret: "PAID" } } }),
];
const ADMIN = at("admin", ["/admin/*"], { actions: { password: { secret: "ADMIN" } } });
const PATHS = ["/", "/blog/", "/hooks/", "/admin/", "/admin/login/", "/paid/"].flatMap((folder) =>
  ["a", "a.png", "a.css", "a.php", "a.pdf"].map((name) => folder + name),
);

/** Every order of up to `count` of the routes. */
function ordersOf(routes, count) {
  const beginningWith = (first, index) =>
    ordersOf(routes.toSpliced(index, 1), count - 1).map((rest) => [first, ...rest]);
  return count === 0 ? [[]] : [[], ...routes.flatMap(beginningWith)];
}

function configOf(routes, site) {
  const origins = { site: { url: "https://origin.test" }, blog: { url: "https://blog.test" } };
  return validate({ origins, regions: { weur: {} }, routes: [...routes, at("all", ["/*"])], ...site }).config;
}

function routeOf(config, path) {
  const request = { method: "GET", url: `https://www.test${path}`, headers: new HeadersList() };
  return admit({ ...request, config, recordOf: () => undefined }).route.name;
}

/** The routes after the advised move. `later`: those after FILES. */
function following(advice, later) {
  if (advice === "move this route after it") return [...later, FILES];
  const names = /^put the routes? (.+) directly before this one$/.exec(advice)?.[1].split(", ");
  expect(names, advice).toBeDefined();
  const moved = names.map((name) => later.find((route) => route.name === name));
  return [...moved, FILES, ...later.filter((route) => !moved.includes(route))];
}

test.each([
  ["an open site", {}],
  ["a closed site", { actions: { password: { secret: "TEAM" } } }],
])("on %s, an advised move reroutes the guarded files and nothing else", (_, site) => {
  let moves = 0;
  for (const between of ordersOf(OTHERS, 3)) {
    const later = [...between, ADMIN];
    const before = configOf([FILES, ...later], site);
    const [, advice] = settingWarnings(before)
      .find((warning) => warning.startsWith("routes[0].match.paths"))
      .split("; ");
    if (advice.includes("but first check")) continue;
    moves += 1;
    const after = configOf(following(advice, later), site);
    const names = later.map(({ name }) => name);
    const guarded = ["/admin/a.png", "/admin/login/a.png", ...(names.includes("paid") ? ["/paid/a.png"] : [])];
    const rerouted = PATHS.filter((path) => routeOf(before, path) !== routeOf(after, path));
    expect(rerouted, `${names}: ${advice}`).toEqual(guarded);
  }
  expect(moves).toBeGreaterThan(80);
});
