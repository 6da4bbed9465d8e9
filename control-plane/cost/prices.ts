// Cloudflare's list prices for Workers Paid, which `npx meridian cost` uses. They were read on 2026-12-01 from the
// "Pricing" pages of Workers and of Durable Objects. Update them here if today's differ. Workers are billed in
// proportion. For Durable Objects, usage beyond the plan is rounded up to whole units. Cloudflare says so of "each
// metered dimension", but only in the sections on requests and duration. This file rounds storage up too, which may
// overestimate by up to 1.21 dollars.

export const PRICES_READ_ON = "2026-12-01";

/** What the plan costs a month, in dollars. */
export const PLAN_DOLLARS = 5;

/** The units of prices and amounts. */
export const UNITS = { M: 1e6, G: 1e9 } as const;

interface Price {
  readonly name: string;
  /** Dollars for one `unit`. */
  readonly dollars: number;
  readonly unit: keyof typeof UNITS;
  /** The amount that the plan includes each month. */
  readonly included: number;
  /** Whether a part of a `unit` costs its share, or as much as a whole one. */
  readonly billed: "in-proportion" | "rounded-up";
}

export const PRICES = {
  workerRequests: { name: "Worker requests", dollars: 0.3, unit: "M", included: 10e6, billed: "in-proportion" },
  workerMillis: { name: "Worker CPU, ms", dollars: 0.02, unit: "M", included: 30e6, billed: "in-proportion" },
  objectRequests: { name: "Durable Object requests", dollars: 0.15, unit: "M", included: 1e6, billed: "rounded-up" },
  objectDuration: {
    name: "Durable Object duration, GB-s",
    dollars: 12.5,
    unit: "M",
    included: 400_000,
    billed: "rounded-up",
  },
  rowsWritten: { name: "Rows written", dollars: 1, unit: "M", included: 50e6, billed: "rounded-up" },
  rowsRead: { name: "Rows read", dollars: 0.001, unit: "M", included: 25e9, billed: "rounded-up" },
  storedBytes: { name: "Stored bytes", dollars: 0.2, unit: "G", included: 5e9, billed: "rounded-up" },
} as const satisfies Record<string, Price>;

/** Cloudflare Images, a product of its own: the price of transformations, and how many a month are free. */
export const IMAGE_PRICE = { dollarsPerThousand: 0.5, included: 5_000 } as const;

/** Memory for which a Durable Object is billed, however little it uses, in gigabytes. */
export const OBJECT_GIGABYTES = 0.128;
