/** Seeded changes of several resources on a real broker. After each, `Admin` must read what a model has. */
import { type Acl, aclKey, partitionKey } from "@vitrine/core";
import { hashOfKey } from "@vitrine/protocol";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { BROKER_ID, FEW_COORDINATORS, startBroker } from "../../../connect/test/one-broker.ts";
import { commitInside, createUnevenLogs, offsetRows, seededDraws } from "../../../connect/test/uneven-logs.ts";
import { Consumer } from "../consumer/consumer.ts";
import { byTopic } from "../groups/fetch-offsets.ts";
import { Producer } from "../produce/producer.ts";
import { EARLIEST, LATEST } from "../read/list-offsets.ts";
import { Admin } from "./admin.ts";
import type { ConfigResource } from "./configs.ts";

const node = await startBroker({
  ...FEW_COORDINATORS,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
});
afterAll(() => node.stop());
const admin = new Admin(node.engine);
const logs = await createUnevenLogs(node.engine, seededDraws(1));
const timeoutMs = 30_000;

test("offsets, epochs and sizes belong to the partitions that were requested", async () => {
  const chosen = [logs[2]!, logs[4]!, logs[1]!];
  const query = { isolation: "uncommitted", timeoutMs } as const;
  for (const [timestamp, bound] of [
    [EARLIEST, "start"],
    [LATEST, "end"],
  ] as const) {
    const listed = await admin.listLeaderOffsets({ ...query, node: BROKER_ID, partitions: chosen, timestamp });
    expect(Object.fromEntries(Array.from(listed, ([key, { offset }]) => [key, offset]))).toEqual(
      Object.fromEntries(chosen.map((log) => [partitionKey(log.topic, log.partition), log[bound]])),
    );
  }
  const epochEnds = await admin.epochEnds(BROKER_ID, "orders", new Map([2, 1].map((partition) => [partition, 0])));
  expect(Object.fromEntries(epochEnds)).toMatchObject({
    1: { leaderEpoch: 0, endOffset: logs[1]!.end },
    2: { leaderEpoch: 0, endOffset: logs[2]!.end },
  });
  const [directory] = (await admin.describeLogDirs(BROKER_ID, chosen, timeoutMs))!;
  expect(directory!.replicas.map(({ topic, partition }) => `${topic}-${partition}`).toSorted()).toEqual([
    "orders-1",
    "orders-2",
    "payments-1",
  ]);
});

test("a key's ranges contain its records", async () => {
  const topic = node.engine.topic("orders")!;
  const { partition, start, end, records } = logs[2]!;
  const { key } = records[3]!;
  const hash = hashOfKey(Buffer.from(key));
  const [location] = await admin.locateKey(topic, [{ partition, hash, from: start + 1, upTo: end, order: "oldest" }]);
  expect(location).toMatchObject({ partition, error: "NONE", ranges: { reached: end } });
  for (const { offset } of records.slice(1).filter((record) => record.key === key))
    expect(location!.ranges!.spans.some(({ from, upTo }) => offset >= from && offset < upTo)).toBe(true);
});

test("topics are grown, emptied and deleted by name or id, and a validation changes none", async () => {
  const own = await createUnevenLogs(node.engine, seededDraws(5), { first: 2, second: 3 });
  const spec = { name: "third", partitions: 4, replicationFactor: 1, configs: {} };
  await admin.createTopic(spec, { validateOnly: true });
  await admin.createPartitions("first", 9, { validateOnly: true });
  await admin.createPartitions("second", 5);
  await expect(admin.createPartitions("second", 4)).rejects.toMatchObject({ failure: { error: "INVALID_PARTITIONS" } });
  const counts = () => ["first", "second", "third"].map((name) => node.engine.topic(name)?.partitions.length);
  expect(counts()).toEqual([2, 5, undefined]);
  expect([await admin.createTopic(spec), await admin.createTopic(spec)]).toEqual([true, false]);

  const cuts = [own[4]!, own[1]!, own[2]!].map((log, at) => ({ ...log, offset: log.start + at + 1 }));
  await admin.deleteRecordsOfAll(cuts);
  const query = { node: BROKER_ID, partitions: own, timestamp: EARLIEST, isolation: "committed", timeoutMs } as const;
  const starts = await admin.listLeaderOffsets(query);
  expect(own.map(({ topic, partition }) => starts.get(partitionKey(topic, partition))!.offset)).toEqual(
    own.map((log) => cuts.find(({ end }) => end === log.end)?.offset ?? log.start),
  );
  await admin.deleteTopicsById([node.engine.topic("second")!.topicId]);
  expect([await admin.deleteTopic("third"), await admin.deleteTopic("third")]).toEqual([true, false]);
  expect(counts()).toEqual([2, undefined, undefined]);
});

test("transactions are listed by state and producer, and an abort affects only its own partition", async () => {
  const own = await createUnevenLogs(node.engine, seededDraws(6), { ledger: 3 });
  for (const [at, transactionalId] of ["idle", "narrow", "wide"].entries()) {
    const producer = new Producer(node.engine, { transactionalId, transactionTimeoutMs: 61_000 + at });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.produceAll(own.slice(3 - at).map(({ topic, partition }) => ({ topic, partition, value: "a" })));
  }
  const { transactions: open } = await admin.listTransactions({ states: ["Ongoing"] });
  const [narrow, wide] = (await admin.describeTransactions(open)).toSorted((a, b) => a.timeoutMs - b.timeoutMs);
  expect([open.length, narrow, wide]).toMatchObject([
    2,
    { transactionalId: "narrow", timeoutMs: 61_001, coordinator: BROKER_ID, partitions: { ledger: [2] } },
    { transactionalId: "wide", timeoutMs: 61_002, coordinator: BROKER_ID, partitions: { ledger: [1, 2] } },
  ]);
  expect((await admin.listTransactions({ producerIds: [wide!.producerId] })).transactions).toMatchObject([
    { transactionalId: "wide" },
  ]);
  const openIn = async (partition: number) =>
    (await admin.describeProducers(own, timeoutMs, "open")).get(partitionKey("ledger", partition))!.producers;
  const [first, second] = (await openIn(2)).toSorted((a, b) => a.currentTxnStartOffset - b.currentTxnStartOffset);
  expect([first, second]).toMatchObject([
    { producerId: narrow!.producerId, currentTxnStartOffset: own[2]!.end },
    { producerId: wide!.producerId, currentTxnStartOffset: own[2]!.end + 1 },
  ]);
  await admin.abortTransaction(own[2]!, second!);
  expect([await openIn(0), await openIn(1), await openIn(2)]).toMatchObject([
    [],
    [{ producerId: wide!.producerId }],
    [{ producerId: narrow!.producerId }],
  ]);
  await admin.fenceProducer("narrow", narrow!.timeoutMs);
  expect(await openIn(2)).toEqual([]);
  expect((await admin.describeTransaction("narrow")).producerEpoch).toBeGreaterThan(narrow!.producerEpoch);
});

test.each(["classic", "consumer"] as const)("a %s group with a member is described, and not changed", async (type) => {
  const group = `active-${type}`;
  const consumer = new Consumer(node.engine, { groupId: group, groupProtocol: type });
  onTestFinished(async () => {
    await consumer.close();
    await vi.waitFor(() => admin.deleteGroup(group), { timeout: timeoutMs, interval: 2 });
  });
  consumer.subscribe(["payments"]);
  await vi.waitUntil(() => consumer.assignment().length === 2, { timeout: timeoutMs, interval: 2 });
  const listed = (await admin.listGroups([type])).groups.filter((row) => row.group === group);
  const { memberId } = consumer.groupMetadata();
  const members = [{ memberId, instanceId: null, topics: ["payments"], assigned: { payments: [0, 1] } }];
  expect(await admin.describeGroups(listed)).toMatchObject([{ group, type, members }]);
  const rejection = { failure: { error: "NON_EMPTY_GROUP", group } };
  await expect(commitInside(admin, seededDraws(7), group, logs)).rejects.toMatchObject(rejection);
  await expect(admin.deleteGroup(group)).rejects.toMatchObject(rejection);
});

test("committed offsets change only in the named group and partitions", async () => {
  const draws = seededDraws(2);
  const groups = new Map<string, Awaited<ReturnType<typeof commitInside>>>();
  for (const group of ["audit", "billing", "shipping"])
    groups.set(group, await commitInside(admin, draws, group, logs));
  for (let step = 0; step < 12; step++) {
    const [group, committed] = draws.pick([...groups]);
    const chosen = draws.some(logs).slice(0, 2);
    if (step % 2 === 0)
      for (const [log, offset] of await commitInside(admin, draws, group, chosen)) committed.set(log, offset);
    else {
      const existing = logs.filter((log) => chosen.includes(log) && committed.delete(log));
      expect(await admin.deleteOffsets(group, byTopic(chosen))).toEqual(byTopic(existing));
    }
    for (const [name, offsets] of groups)
      expect(await admin.fetchOffsets(name)).toMatchObject(offsetRows(logs, offsets));
    const only = draws.some(logs);
    const selected = logs.filter((log) => only.includes(log));
    expect(await admin.fetchStableOffsets(group, { only: byTopic(only) })).toMatchObject(
      offsetRows(selected, committed),
    );
  }
  const stored = { topic: "orders", partition: 2, offset: 9, leaderEpoch: 5, metadata: "note" };
  await admin.alterOffsets("billing", [stored]);
  expect(await admin.fetchOffsets("billing", { orders: [2] })).toMatchObject([stored]);
  expect([await admin.deleteGroup("billing"), await admin.deleteGroup("billing")]).toEqual([true, false]);
  const described = await admin.describeGroups((await admin.listGroups(["classic"])).groups);
  expect(Object.fromEntries(described.map(({ group, coordinator }) => [group, coordinator]))).toEqual({
    audit: BROKER_ID,
    shipping: BROKER_ID,
  });
});

test("each share group has its own start offsets and lag", async () => {
  const distances = { mail: 2, refunds: 5 };
  const rowsAt = (distance: number) =>
    logs.map(({ topic, partition, end }) => ({ topic, partition, startOffset: end - distance, lag: distance }));
  for (const [group, distance] of Object.entries(distances)) await admin.alterShareOffsets(group, rowsAt(distance));
  const listed = await admin.listShareOffsets((await admin.listGroups(["share"])).groups);
  for (const [group, distance] of Object.entries(distances)) {
    expect(await admin.shareOffsets(group)).toMatchObject(rowsAt(distance));
    expect(listed.get(group)).toMatchObject(rowsAt(distance));
  }
});

test("configs change only in the named resource, and not in a validation", async () => {
  const draws = seededDraws(3);
  const topicKeys = ["segment.ms", "delete.retention.ms", "min.compaction.lag.ms"];
  const groupKeys = ["share.record.lock.duration.ms", "consumer.session.timeout.ms"];
  const resources = (
    [
      ["topic", "orders", topicKeys, "DYNAMIC_TOPIC_CONFIG"],
      ["topic", "payments", topicKeys, "DYNAMIC_TOPIC_CONFIG"],
      ["group", "orders", groupKeys, "DYNAMIC_GROUP_CONFIG"],
      ["group", "mail", groupKeys, "DYNAMIC_GROUP_CONFIG"],
    ] satisfies [ConfigResource["type"], string, string[], string][]
  ).map(([type, name, names, source]) => ({ type, name, names, source, values: new Map<string, string>() }));
  for (let step = 0; step < 8; step++) {
    const validateOnly = step % 4 === 2;
    const alterations = draws.some(resources).map((resource) => {
      const valueAt = (at: number) => (at === 1 ? null : String(draws.between(46_000, 59_000)));
      const changes = draws.some(resource.names).map((key, at) => [key, valueAt(at)] as const);
      for (const [key, value] of validateOnly ? [] : changes)
        if (value === null) resource.values.delete(key);
        else resource.values.set(key, value);
      return { ...resource, changes, errorPrefix: resource.name };
    });
    await admin.alterConfigs(alterations, { validateOnly });
    await admin.awaitPropagation();
    const ofGroups = await admin.describeGroupConfigs(["mail", "orders"], groupKeys);
    for (const resource of resources) {
      const configs = await admin.describeConfigs(resource, { names: resource.names });
      const own = configs.filter(({ source }) => source === resource.source);
      expect(new Map(own.map(({ name, value }) => [name, value]))).toEqual(resource.values);
      expect(configs).toHaveLength(resource.names.length);
      if (resource.type === "group") expect(ofGroups.get(resource.name)).toEqual(configs);
    }
  }
  const valid = { ...resources[0]!, changes: [], errorPrefix: "the topic" };
  const invalid = { ...resources[2]!, changes: [["typo", "1"] as const], errorPrefix: "the group" };
  await expect(admin.alterConfigs([valid, invalid])).rejects.toThrow("typo");
});

test("each field of an ACL filter selects by that field", async () => {
  const draws = seededDraws(4);
  const drawn = Array.from({ length: 24 }, (): Acl => ({
    principal: draws.pick(["User:alice", "User:bob"]),
    host: draws.pick(["10.0.0.1", "*"]),
    resourceType: draws.pick(["TOPIC", "GROUP"] as const),
    resourceName: draws.pick(["orders", "payments"]),
    patternType: draws.pick(["LITERAL", "PREFIXED"] as const),
    operation: draws.pick(["READ", "DELETE", "DESCRIBE"] as const),
    permission: draws.pick(["ALLOW", "DENY"] as const),
  }));
  const keysOf = (acls: readonly Acl[]) => new Set(acls.map(aclKey));
  await admin.createAcls(drawn);
  await admin.awaitPropagation();
  for (const field of Object.keys(drawn[0]!) as (keyof Acl)[]) {
    const value = draws.pick(drawn)[field];
    const expected = drawn.filter((acl) => acl[field] === value);
    expect(keysOf(await admin.describeAcls({ [field]: value })), field).toEqual(keysOf(expected));
  }
  const deleted = keysOf(await admin.deleteAcls([{ principal: "User:bob", host: "*" }, { operation: "DELETE" }]));
  expect(deleted).toEqual(
    keysOf(drawn.filter((acl) => (acl.principal === "User:bob" && acl.host === "*") || acl.operation === "DELETE")),
  );
  await admin.awaitPropagation();
  expect(keysOf(await admin.describeAcls())).toEqual(keysOf(drawn).difference(deleted));
});

test("quotas and credentials are deleted for the named entity only", async () => {
  const quotas = ["etl", "web"].map((entityName, at) => ({
    entity: [{ entityType: "client-id", entityName }],
    values: [{ key: "producer_byte_rate", value: 5_000 + at }],
  }));
  await admin.alterClientQuotas(
    quotas.map(({ entity, values }) => ({ entity, ops: values.map((value) => ({ ...value, remove: false })) })),
  );
  await admin.deleteClientQuotas(quotas.slice(1));
  const credentials = [
    { name: "alice", mechanism: 2, iterations: 4_097 },
    { name: "bob", mechanism: 1, iterations: 4_098 },
    { name: "carol", mechanism: 2, iterations: 4_099 },
  ];
  const secret = { salt: Buffer.from("salt"), saltedPassword: Buffer.from("password") };
  await admin.upsertScramCredentials(credentials.map((credential) => ({ ...credential, ...secret })));
  await admin.deleteScramCredentials(credentials.slice(2));
  await admin.awaitPropagation();
  expect(await admin.listClientQuotas()).toMatchObject(quotas.slice(0, 1));
  expect(await admin.listScramCredentials()).toEqual(credentials.slice(0, 2));
});
