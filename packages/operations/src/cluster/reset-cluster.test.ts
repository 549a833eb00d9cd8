import { Admin } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, onTestFinished, test } from "vitest";
import { acl } from "../../../broker/test/secured-cluster.ts";
import { runningBrokers, WITH_AUTHORIZER } from "../../test/three-brokers.ts";
import { resetCluster } from "./reset-cluster.ts";
import { fakeEngine } from "../../../kafka-client/test/fake-engine.ts";

test("a reset fails, and changes no config, if no broker reports the initial min.insync.replicas", async () => {
  const sent: number[] = [];
  const body = { errorCode: 0, configResources: [], entries: [], results: [], responses: [] };
  const engine = fakeEngine({
    selfId: 1,
    topics: () => [],
    brokers: () => [{ id: 1, fenced: false }],
    call: async (apiKey: number) => {
      sent.push(apiKey);
      return apiKey === ApiKey.DescribeConfigs ? { ok: false, reason: "timeout" } : { ok: true, body };
    },
  });
  await expect(resetCluster(new Admin(engine))).rejects.toMatchObject({ failure: { error: "BROKER_NOT_AVAILABLE" } });
  expect(sent).not.toContain(ApiKey.AlterConfigs);
});

test("a reset leaves only the kept users' ACLs, and the brokers' initial min.insync.replicas", async () => {
  const { engine, stop } = runningBrokers({ ...WITH_AUTHORIZER, "min.insync.replicas": "3" });
  onTestFinished(stop);
  const admin = new Admin(engine);
  for (const name of ["orders", "audit"])
    await admin.ensureTopic({ name, partitions: 1, replicationFactor: 3, configs: {} });
  const kept = acl("READ TOPIC orders", { principal: "User:kept" });
  await admin.createAcls([kept, acl("READ TOPIC orders"), acl("READ SUBJECT orders-value")]);
  const changes = [
    ["min.insync.replicas", "1"],
    ["log.retention.ms", "7000"],
  ] as const;
  await admin.alterConfigs([
    { type: "broker", name: "", changes, errorPrefix: "cluster" },
    { type: "broker", name: "2", changes: changes.slice(1), errorPrefix: "broker" },
  ]);

  await resetCluster(admin, (name) => name === "kept");
  await admin.reloadMetadata();
  await Promise.all([1, 2, 3].map(async (id) => engine.membership?.awaitBroker(id)));
  const configs = await admin.describeConfigs({ type: "broker", name: "2" });
  const dynamic = configs.filter(({ source }) => source.startsWith("DYNAMIC")).map(({ name, value }) => [name, value]);
  expect([[...engine.topics()], dynamic]).toEqual([[], [["min.insync.replicas", "3"]]]);
  expect([await admin.describeAcls(), await admin.describeAcls({ resourceType: "SUBJECT" })]).toEqual([[kept], []]);
});
