/** Runs a node inside another program's process, as `vitrine up --ephemeral --brokers 1` does. */
export { parseNodeConfig } from "./config.ts";
export { startNode } from "./wire.ts";
export type { RunningNode } from "./wire.ts";
