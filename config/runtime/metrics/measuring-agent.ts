// How a local run recognizes the requests of `meridian latency`, which are not counted as clients' requests: on a
// laptop they are often most of the traffic, and half of them are misses on purpose. A deployment counts them, because
// any client could claim to be a measurement.

/** The `User-Agent` of its requests. */
export const MEASURING_AGENT = "meridian-latency";
