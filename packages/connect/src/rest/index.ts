/** Kafka Connect's REST API. It is a separate entry point so that task threads never load Fastify. */
export { LogLevels } from "./log-levels.ts";
export { createConnectServer } from "./server.ts";
export { workerLog } from "./worker-log.ts";
