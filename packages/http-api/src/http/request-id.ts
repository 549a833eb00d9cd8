import { randomBytes } from "node:crypto";

const prefix = randomBytes(5).toString("hex");
let counter = 0;

/**
 * A request id that is unique across restarts: a random per-process prefix and a counter. Client-supplied ids are never
 * used.
 */
export function requestId(): string {
  counter += 1;
  return `${prefix}-${counter.toString(36)}`;
}
