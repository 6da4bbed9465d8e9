// Gives a team's own code the request that Cloudflare would give it: with `request.cf` for the emulated place, the
// client's address, and https. The place is the one by which Meridian routes. A client's own `CF-` headers are replaced.

import { DATA_CENTRE_FIELD } from "../../config/runtime/node/emulated-edges.ts";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { ownRegion } from "../../config/runtime/node/nodes.worker.ts";
import { now } from "../../config/runtime/node/timers.worker.ts";
import { dataCentre, nearestDataCentre } from "../../config/runtime/world/data-centres.ts";
import { parseIpAddress } from "../../config/runtime/world/ip-address.ts";
import { locate } from "../route/geo/locate.ts";
import { vouchedFacts } from "../serve/serve.worker.ts";
import { countriesFor } from "./addresses.worker.ts";

const EUROPEAN_UNION = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK".split(" ");

export async function asOnPlatform(sent: Request, env: Environment): Promise<Request> {
  const { headers } = sent;
  const { assertedAddress, assertedScheme } = await vouchedFacts(env, headers, now());
  const from = headers.get("meridian-from")?.trim();
  const place = locate({
    from,
    address: assertedAddress,
    countryOf: await countriesFor(headers, env),
    region: ownRegion(env),
  });
  // Meridian answers an invalid Meridian-From with 400.
  const {
    coordinates,
    country = "XX",
    continent,
  } = "kind" in place ? { coordinates: { latitude: 0, longitude: 0 } } : place;
  const cf = {
    country,
    continent,
    ...(EUROPEAN_UNION.includes(country) && { isEUCountry: "1" }),
    latitude: coordinates.latitude.toFixed(5),
    longitude: coordinates.longitude.toFixed(5),
    colo: (dataCentre(headers.get(DATA_CENTRE_FIELD) ?? "") ?? nearestDataCentre(coordinates)).code,
    httpProtocol: "HTTP/1.1",
    clientAcceptEncoding: headers.get("accept-encoding") ?? undefined,
  };
  // `up` has no TLS, so a client or a proxy before it names the scheme.
  const scheme = assertedScheme ?? (headers.get("x-forwarded-proto") === "https" ? "https" : "http");
  const request = new Request(scheme === "https" ? new Request(sent.url.replace(/^http:/, "https:"), sent) : sent, {
    cf,
  });
  const address = parseIpAddress(from ?? "") ?? parseIpAddress(assertedAddress ?? "");
  request.headers.set("cf-connecting-ip", address?.text ?? "127.0.0.1");
  request.headers.set("cf-ipcountry", country);
  request.headers.set("x-forwarded-proto", scheme);
  return request;
}
