// The memory of contents that an edge isolate reads for cache keys, under the name that request-content.worker.ts
// imports. A client that sends slowly could otherwise fill it. The mechanism is that of all bodies at the edge
// (body-loans.ts).

export { BodyLoans as HeldContents, type Reservation } from "./body-loans.ts";
