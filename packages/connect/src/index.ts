/** Kafka Connect over the engine port. */
export { parseSettings } from "./config/parse-settings.ts";
export { type ConnectWorker, openConnectWorker } from "./worker/connect-worker.ts";
export { ConnectorOffsets } from "./worker/connector-offsets.ts";
export { Connectors, type ConnectorStatus } from "./worker/connectors.ts";
export { connectorReports } from "./worker/connector-reports.ts";
