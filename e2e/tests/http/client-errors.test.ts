/** Clients that keep failing, beside healthy ones, as the counts and the problem list show them. */
import { once } from "node:events";
import { connect } from "node:net";
import { clientErrorColumns, type ProblemList, type Row, WS_SUBPROTOCOL } from "@vitrine/api";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, newFindCoordinatorRequest, newHeartbeatRequest, newJoinGroupRequest } from "@vitrine/protocol/types";
import { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test } from "vitest";
import { type Served, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";

const LARGE = "x".repeat(5_000);

test("each repeated failure is one problem that names its client and its fix", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  for (const topic of ["photos", "clicks", "batches", "frames", "injected"])
    await createTopic(cluster, topic, { partitions: 2, config: { "max.message.bytes": "2000" } });
  const [host, port] = cluster.bootstrapServers.split(":") as [string, string];
  const producerOf = async (clientId: string, transactionalId?: string) => {
    const kafka = new Kafka({ clientId, brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });
    const producer = kafka.producer(transactionalId ? { transactionalId } : {});
    await producer.connect();
    return Object.assign(producer, { [Symbol.asyncDispose]: () => producer.disconnect() });
  };
  const post = (path: string, body: unknown) =>
    cluster.fetch(path, {
      method: "POST",
      headers: { "user-agent": "uploader", "content-type": "application/json" },
      body: JSON.stringify(body),
    });
  const member = await ClientConnection.open({ host, port: Number(port), clientId: "billing-app" });
  onTestFinished(() => member.close());
  const join = (groupId: string, name: string, groupInstanceId: string) =>
    member.request(
      ApiKey.JoinGroup,
      5,
      newJoinGroupRequest({
        groupId,
        groupInstanceId,
        sessionTimeoutMs: 120_000,
        rebalanceTimeoutMs: 120_000,
        protocolType: "test",
        protocols: [{ name, metadata: new Uint8Array() }],
      }),
    );
  // This creates the offsets topic.
  await member.request(ApiKey.FindCoordinator, 1, newFindCoordinatorRequest({ key: "mixed" }));
  for (const group of ["mixed", "twins"])
    await expect.poll(() => join(group, "range", "a")).toMatchObject({ errorCode: 0 });
  const replaced = await join("twins", "range", "a");
  await join("twins", "range", "a");
  const socket = new WebSocket(`${cluster.url.replace("http", "ws")}/v1/ws`, WS_SUBPROTOCOL);
  await once(socket, "open");
  socket.send(JSON.stringify({ t: "hello" }));
  const rule = { request: "Produce", topic: "injected", error: "INVALID_RECORD" };
  expect(
    (await callJson(cluster, "POST", "/faults", rule, { authorization: `Bearer ${cluster.ready.token}` })).status,
  ).toBe(201);

  let rounds = 0;
  const round = async () => {
    rounds++;
    expect((await post("/topics/photos/values", LARGE)).status).toBe(413);
    const records = [
      { partition: 0, value: LARGE },
      { partition: 1, value: "small" },
    ];
    expect((await post("/topics/batches/records", records)).status).toBe(413);
    expect((await post("/topics/injected/values", "a")).status).toBe(422);
    expect((await cluster.fetch("/topics/photos/partitions/0/records/secret-key/unknown")).status).toBe(404);
    expect((await cluster.fetch("/topics/photos?faults=off&wrong=1")).ok).toBe(false);
    await fetch(`${cluster.ready.schema_registry}/subjects/orders-value/versions`, {
      method: "POST",
      body: '{"schema":"{"}',
    });
    socket.send(
      JSON.stringify({
        t: "produce",
        id: rounds,
        topic: "frames",
        writes: [{ body: JSON.stringify({ value: LARGE }) }],
      }),
    );
    for (const path of ["/topics/absent", "/topics/photos/partitions/0/records/7"])
      expect((await cluster.fetch(path)).ok).toBe(false);
    await join("mixed", "cooperative-sticky", "b");
    await member.request(
      ApiKey.Heartbeat,
      3,
      newHeartbeatRequest({ groupId: "twins", groupInstanceId: "a", memberId: replaced.memberId }),
    );
    await once(connect(Number(port), host).end("GET / HTTP/1.1\r\n\r\n").resume(), "close");
    await using tracker = await producerOf("tracker");
    await expect(tracker.send({ topic: "injected", messages: [{ value: "a" }] })).rejects.toThrow(/valid/);
    await tracker.send({ topic: "clicks", acks: 0, messages: [{ value: LARGE }] });
    await using older = await producerOf("payer", "payments");
    await using newer = await producerOf("payer", "payments");
    const fenced = await older.transaction();
    await newer.transaction();
    await expect(fenced.send({ topic: "photos", messages: [{ value: "a" }] })).rejects.toThrow(/epoch/);
    const { problems } = await cluster.json<ProblemList>("/cluster/problems");
    return problems
      .map(
        ({ kind, resource, evidence, next_step: step }) =>
          `${resource.type} ${resource.name} ${kind}: ${evidence.join("; ")}; ${step}`,
      )
      .toSorted();
  };
  await expect
    .poll(round, { interval: 1_000, timeout: 60_000 })
    .toEqual(
      [
        /^cluster  fault-rules: .*Produce requests fail with INVALID_RECORD/,
        /^cluster .*HTTP request to a Kafka port/,
        /^group mixed requests-rejected.*INCONSISTENT_GROUP_PROTOCOL.*billing-app.*assignor/,
        /^group twins .*FENCED_INSTANCE_ID.*billing-app.*own group.instance.id/,
        /^service schema_registry .*HTTP 422/,
        /^topic batches records-rejected.*uploader/,
        /^topic clicks records-rejected.*MESSAGE_TOO_LARGE.*tracker/,
        /^topic frames records-rejected: Produce frame.*MESSAGE_TOO_LARGE/,
        /^topic photos records-rejected.*uploader.*max.message.bytes/,
        /^transaction payments .*payer.*own transactional id/,
      ].map((pattern) => expect.stringMatching(pattern)),
    );
  socket.close();

  const counts = async () => {
    const { rows } = await cluster.json<{ rows: Row[] }>("/v1/live?view=client-errors");
    return rows.map((row) => clientErrorColumns.fields(row));
  };
  await expect
    .poll(
      async () => (await counts()).filter(({ resource, category }) => resource === "photos" && category === "failure"),
      { timeout: 10_000 },
    )
    .toMatchObject([{ via: "http", client_id: "uploader", count: rounds }]);
  expect(JSON.stringify(await counts())).not.toContain("secret-key");
});

test("a viewer gets only the counts of its own topics, and the console's reads are not records out", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"], secure: true });
  for (const topic of ["hidden", "shown"]) {
    await createTopic(cluster, topic, { config: { "max.message.bytes": "2000" } });
    for (const body of [LARGE, "small"]) await cluster.fetch(`/topics/${topic}/values`, { method: "POST", body });
  }
  const viewer = await cluster.createUser("vera", {
    acls: [
      { resource_type: "CLUSTER", resource_name: "kafka-cluster", operation: "DESCRIBE" },
      { resource_type: "TOPIC", resource_name: "shown", operation: "DESCRIBE" },
    ],
  });
  const sasl = { mechanism: "scram-sha-512", username: "vera", password: "not-her-password" } as const;
  const options = { brokers: [cluster.bootstrapServers], ssl: true, retry: { retries: 0 }, logLevel: logLevel.NOTHING };
  await expect(new Kafka({ ...options, sasl }).admin().connect()).rejects.toThrow(/authentication failed/);
  const countsOf = async (user: Served) => JSON.stringify(await user.json("/v1/live?view=client-errors"));
  for (const text of ["shown", "SASL_AUTHENTICATION_FAILED"]) await expect.poll(() => countsOf(viewer)).toContain(text);
  expect(await countsOf(viewer)).not.toMatch(/hidden|not-her-password/);
  expect(await countsOf(cluster)).toContain("hidden");

  const path = "/topics/shown/records?offset=earliest";
  const browsed = await cluster.fetch(`${path}&faults=off`, { headers: { origin: cluster.url } });
  for (const response of [browsed, await cluster.fetch(path)]) expect(await response.text()).toContain("small");
  const metrics = await fetch(`${cluster.ready.brokers[0]!.http}/metrics`, {
    headers: { authorization: viewer.authorization },
  });
  expect(await metrics.text()).toMatch(/^vitrine_topic_records_out_total\{.*"shown".*\} 1$/m);
});
