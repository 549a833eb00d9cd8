/** Reads a user's permissions from real brokers. The model is her ACLs, in which READ and WRITE imply DESCRIBE. */
import { ACL_OPERATION_CODES } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { expect, onTestFinished, test } from "vitest";
import { acl, ALICE } from "../../../../../packages/broker/test/secured-cluster.ts";
import { runningBrokers, WITH_AUTHORIZER } from "../../../../../packages/operations/test/three-brokers.ts";
import { KafkaAccessReader } from "./read-access.ts";

const operationsOf = (bits: number) =>
  Object.entries(ACL_OPERATION_CODES)
    .flatMap(([name, code]) => (bits & (1 << code) ? name : []))
    .join();
const named = (found: ReadonlyMap<string, number>) =>
  Object.fromEntries(Array.from(found, ([name, bits]) => [name, operationsOf(bits)]));

test("each resource has the operations that its own ACLs allow", async () => {
  const { engine, stop } = runningBrokers(WITH_AUTHORIZER);
  onTestFinished(stop);
  const admin = new Admin(engine);
  const acls = [
    "READ TOPIC orders*",
    "WRITE TOPIC audit",
    "READ GROUP billing*",
    "WRITE TRANSACTIONAL_ID own*",
    "DESCRIBE CLUSTER",
  ];
  await admin.createAcls(acls.map((text) => acl(text)));
  for (const name of ["orders", "audit", "hidden"])
    await admin.ensureTopic({ name, partitions: 1, replicationFactor: 3, configs: {} });
  for (const group of ["billing-1", "billing-2", "others"])
    await admin.alterOffsets(group, [{ topic: "orders", partition: 0, offset: 0, leaderEpoch: -1, metadata: "" }]);
  for (const transactionalId of ["own", "foreign"]) await new Producer(engine, { transactionalId }).initTransactions();

  const reader = new KafkaAccessReader(sharedCluster(engine).engineFor({ principal: ALICE }));
  const access = (await reader.list())!;
  expect([
    operationsOf(access.cluster),
    named(access.TOPIC),
    named(access.GROUP),
    named(access.TRANSACTIONAL_ID),
  ]).toEqual([
    "DESCRIBE",
    { orders: "READ,DESCRIBE", audit: "WRITE,DESCRIBE" },
    { "billing-1": "READ,DESCRIBE", "billing-2": "READ,DESCRIBE", others: "" },
    { own: "DESCRIBE" },
  ]);
  for (const [type, allowed] of [
    ["TOPIC", "orders-new"],
    ["GROUP", "billing-new"],
    ["TRANSACTIONAL_ID", "own-new"],
  ] as const)
    expect(named(await reader.probe(type, ["hidden", allowed]))).toEqual({
      hidden: "",
      [allowed]: expect.stringContaining("DESCRIBE"),
    });
});
