/** A node inside another program's process: `vitrine up --ephemeral` with one broker is that. */
export { parseNodeConfig } from "./config.ts";
export type { EmbeddedGateway } from "./http-listener.ts";
export { startNode } from "./wire.ts";
export type { RunningNode } from "./wire.ts";
