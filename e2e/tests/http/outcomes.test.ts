/** What the HTTP API reports about requests that are retried or repeated, over a Vitrine broker. */
import { afterAll, beforeAll, describe } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type FaultyGateway, startFaultyGateway } from "../../fixtures/cluster/faulty-gateway.ts";
import { testRepeatedWrites } from "../../fixtures/workloads/repeated-writes.ts";
import { testUnknownOutcomes } from "../../fixtures/workloads/unknown-outcomes.ts";

let cluster: RunningCluster;
let gateway: FaultyGateway;

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  gateway = await startFaultyGateway(cluster.bootstrapServers);
});
afterAll(async () => {
  await gateway?.stop();
  await cluster?.stop();
});

describe("repeated writes", () => testRepeatedWrites(() => gateway));
describe("unknown outcomes", () => testUnknownOutcomes(() => gateway));
