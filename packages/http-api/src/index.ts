export type { FastifyInstance as HttpInstance } from "fastify";
export { createHttpServer } from "./server.ts";
export type { BrokerReading, BrokerTraffic, LedPartition } from "./broker-metrics.ts";
export type {
  HealthCheck,
  HttpApiOptions,
  Lab,
  LabPrognosis,
  LabRun,
  ProcessCommand,
  ProcessControl,
  ProcessResult,
} from "./options.ts";
export { alterConfig, describeConfig } from "./routes/config.ts";
export { putTopic } from "./routes/put-topic.ts";
export type { ServedClusters } from "./clusters/pass-on.ts";
export { servedCluster } from "./routes/clusters.ts";
export { foreseenProblem } from "./problem-error.ts";
export { liveEndpoints } from "./live-endpoints.ts";
export type { LiveEndpointsOptions } from "./live-endpoints.ts";
export { asyncApiDocument } from "./asyncapi.ts";
