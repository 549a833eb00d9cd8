/**
 * `import { startSource } from "vitrine/connect"`: the API for writing your own connector, and for testing its tasks
 * without a cluster.
 */
export * from "./plugin/index.ts";
export * from "./testing/index.ts";
