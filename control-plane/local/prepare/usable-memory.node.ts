// The memory that a local run may count on. macOS fills unused memory with caches, which it gives up when needed. Node
// before 24.16 counts those as taken, so a laptop with 16 GiB would seem to have room for one region.

import { totalmem } from "node:os";
import { type Bytes, bytes } from "../../../config/runtime/units.ts";

/** Returns the machine's available memory. On macOS it returns the total memory instead. */
export const usableMemory = (platform: NodeJS.Platform = process.platform): Bytes =>
  bytes(platform === "darwin" ? totalmem() : process.availableMemory());
