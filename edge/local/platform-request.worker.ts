// Gives a team's own code the request that Cloudflare would give it: with `request.cf` for the emulated place, the
// client's address, and https. The place is the one by which Meridian routes. A client's own `CF-` headers are replaced.

import { DATA_CENTRE_HEADER } from "../../config/rpc/emulated-edges.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { ownRegion } from "../../config/rpc/nodes.worker.ts";
import { dataCentre, nearestDataCentre } from "../../config/runtime/geo/data-centres.ts";
import { parseJson } from "../../config/runtime/parse-json.ts";
import { CF_HEADER } from "../../config/runtime/testing/test-run.ts";
import { now } from "../../config/runtime/time/timers.worker.ts";
import { localAddress } from "../request/client.ts";
import { locate } from "../route/geo/locate.ts";
import { vouchedClient } from "../serve/serve.worker.ts";
import { databaseFor } from "./addresses.worker.ts";

const EUROPEAN_UNION = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK".split(" ");

/**
 * The members of `request.cf` that do not depend on the client's place. The ASN is reserved for documentation (RFC
 * 5398).
 */
const CONNECTION = {
  asn: 64_496,
  asOrganization: "Emulated Network",
  httpProtocol: "HTTP/1.1",
  clientTcpRtt: 0,
  edgeRequestKeepAliveStatus: 1,
  requestPriority: "",
  verifiedBotCategory: "",
  tlsClientAuth: { certPresented: "0", certVerified: "NONE", certRevoked: "0" },
  botManagement: { score: 99, verifiedBot: false, corporateProxy: false, staticResource: false, detectionIds: [] },
};
const WITH_TLS = { tlsVersion: "TLSv1.3", tlsCipher: "AEAD-AES128-GCM-SHA256" };
const WITHOUT_TLS = { tlsVersion: "", tlsCipher: "" };

export async function asOnPlatform(sent: Request, env: Environment): Promise<Request> {
  const { headers } = sent;
  const { assertedAddress, assertedScheme } = await vouchedClient(env, headers, now());
  const from = headers.get("meridian-from")?.trim();
  const recordOf = await databaseFor(headers, env);
  const place = locate({ from, address: assertedAddress, recordOf, region: ownRegion(env) });
  // The defaults are for an invalid Meridian-From, which Meridian later rejects with 400.
  const {
    coordinates,
    country = "XX",
    continent,
  } = "kind" in place ? { coordinates: { latitude: 0, longitude: 0 } } : place;
  // `up` has no TLS, so a client or a proxy before it names the scheme.
  const scheme = assertedScheme ?? (headers.get("x-forwarded-proto") === "https" ? "https" : "http");
  const colo = (dataCentre(headers.get(DATA_CENTRE_HEADER) ?? "") ?? nearestDataCentre(coordinates)).code;
  const placedBy = "source" in place && place.source === "database" ? assertedAddress : from;
  const {
    timezone = timeZoneOf(country),
    city = timezone.replace(/.*\//, "").replaceAll("_", " "),
    region = city,
    regionCode = "00",
    postalCode = "00000",
  } = recordOf(placedBy ?? "") ?? {};
  const cf = {
    ...CONNECTION,
    // Report TLS unless the scheme is explicitly http: as in `wrangler dev`, the local address stands for an https
    // site.
    ...(assertedScheme === "http" ? WITHOUT_TLS : WITH_TLS),
    country,
    continent,
    ...(EUROPEAN_UNION.includes(country) && { isEUCountry: "1" }),
    latitude: coordinates.latitude.toFixed(5),
    longitude: coordinates.longitude.toFixed(5),
    ...{ timezone, city, region, regionCode, postalCode },
    colo,
    clientAcceptEncoding: headers.get("accept-encoding") ?? undefined,
    ...chosenMembers(headers),
  };
  const request = new Request(scheme === "https" ? new Request(sent.url.replace(/^http:/, "https:"), sent) : sent, {
    cf,
  });
  request.headers.set("cf-connecting-ip", localAddress(from, assertedAddress) ?? "127.0.0.1");
  request.headers.set("cf-ipcountry", cf.country);
  request.headers.set("cf-ray", `${crypto.randomUUID().replaceAll("-", "").slice(-16)}-${cf.colo}`);
  request.headers.set("x-forwarded-proto", scheme);
  request.headers.delete(CF_HEADER);
  return request;
}

function chosenMembers(headers: Headers): object | undefined {
  const members = parseJson(headers.get(CF_HEADER) ?? "");
  return typeof members === "object" && members !== null ? members : undefined;
}

/** Matches the time zone of the largest city, for countries that have several zones. */
const MAIN_ZONE =
  /\/(?:New_York|Toronto|Mexico_City|Sao_Paulo|Buenos_Aires|Santiago|Guayaquil|Madrid|Lisbon|Moscow|Kiev|Kyiv|Almaty|Tashkent|Ulaanbaatar|Jakarta|Kuala_Lumpur|Nicosia|Sydney|Auckland)$/;

function timeZoneOf(region: string): string {
  const zones = (new Intl.Locale("und", { region }) as { getTimeZones?(): string[] | undefined }).getTimeZones?.();
  return zones?.find((zone) => MAIN_ZONE.test(zone)) ?? zones?.[0] ?? "UTC";
}
