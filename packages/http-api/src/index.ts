export { createHttpServer } from "./server.ts";
export type { BrokerReading, BrokerTraffic, LedPartition } from "./metrics/broker-metrics.ts";
export type { HealthCheck, HttpApiOptions } from "./options.ts";
export type { ServedClusters } from "./clusters/pass-on.ts";
export { servedCluster } from "./routes/clusters.ts";
export { liveEndpoints } from "./live/live-endpoints.ts";
export type { LiveEndpointsOptions } from "./live/ws.ts";
export { asyncApiDocument } from "./docs/asyncapi.ts";
export type * from "./security/api-security.ts";
