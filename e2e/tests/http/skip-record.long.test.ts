/** Skips a record that real librdkafka consumers fail on, in each of the ways that they get stuck. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { findPython } from "../../references/clients/python.ts";

const CONSUMER = `
import json, os, sys, time
from confluent_kafka import Consumer, KafkaException, TopicPartition
name, mode, config = sys.argv[1:]
consumer = Consumer({"group.id": name, "auto.offset.reset": "earliest", "enable.auto.offset.store": False,
                     "auto.commit.interval.ms": 200, **json.loads(config)})
consumer.assign([TopicPartition(name, 0)]) if mode == "assigns" else consumer.subscribe([name])
while True:
    record = consumer.poll(0.1)
    if record is None or record.error(): continue
    try:
        if record.value() != b'"poison"':
            print(record.offset(), flush=True)
            consumer.store_offsets(record)
            continue
        position = TopicPartition(name, 0, record.offset())
        consumer.seek(position)
        consumer.commit(offsets=[position], asynchronous=False)
        if mode == "crashes": os.execv(sys.executable, sys.orig_argv)
    except KafkaException: pass
    time.sleep(0.1)
`;

const python = findPython();
let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
});
afterAll(() => cluster?.stop());

const call = (method: string, path: string, body?: unknown) => callJson<object>(cluster, method, path, body);
const skip = (name: string, terms: object, query = "") =>
  call("POST", `/groups/${name}/offsets/skip${query}`, { topic: name, partition: 0, ...terms });
const committed = async (name: string) =>
  (await callJson<{ partitions?: { committed: number }[] }>(cluster, "GET", `/groups/${name}/lag`)).body.partitions?.[0]
    ?.committed;

test.concurrent.for([
  ["eager", "retries", {}],
  ["cooperative", "retries", { "partition.assignment.strategy": "cooperative-sticky" }],
  ["static", "retries", { "group.instance.id": "one" }],
  ["new-protocol", "retries", { "group.protocol": "consumer" }],
  ["looping", "crashes", {}],
  ["standalone", "assigns", {}],
] as const)("a skip with a running consumer: %s, %s", async ([name, mode, settings], context) => {
  if (!python.ok) return context.skip(python.reason);
  await createTopic(cluster, name);
  await call(
    "POST",
    `/topics/${name}/records`,
    [0, 1, "poison", 3, 4].map((value) => ({ value })),
  );
  const config = JSON.stringify({ "bootstrap.servers": cluster.bootstrapServers, ...settings });
  const child = spawn(python.program, ["-c", CONSUMER, name, mode, config], { stdio: ["ignore", "pipe", "ignore"] });
  context.onTestFinished(() => void child.kill("SIGKILL"));
  const processed: number[] = [];
  createInterface(child.stdout).on("line", (line) => processed.push(Number(line)));
  await waitFor(async () => (await committed(name)) === 2, { what: "the consumer to reach the record" });

  const unforced = await skip(name, { offset: 2 });
  expect(unforced.status).toBe(409);
  expect(JSON.stringify(unforced.body)).toContain(mode === "assigns" ? "back to offset 2" : "NON_EMPTY_GROUP");
  if (mode === "assigns") return;
  expect((await skip(name, { offset: 3, remove_members: true })).status).toBe(409);
  expect(await skip(name, { offset: 2, remove_members: true })).toMatchObject({ status: 200, body: { offset: 2 } });
  await waitFor(async () => (await committed(name)) === 5, { what: "the consumer to finish" });
  expect(processed).toEqual([0, 1, 3, 4]);
  expect((await skip(name, { offset: 2, remove_members: true })).status).toBe(409);
  expect(await committed(name)).toBe(5);
});

test("the next record is found behind a transaction marker, and is skipped once", async () => {
  await createTopic(cluster, "marked");
  for (const value of [0, 2, 4, 6]) await call("POST", "/transactions:run", { records: [{ topic: "marked", value }] });
  expect((await skip("marked", { offset: 0 })).status, "the group does not exist yet").toBe(404);
  await call("PUT", "/groups/marked/offsets", { marked: { 0: 1 } });
  expect((await skip("marked", {})).status).toBe(422);
  expect((await skip("marked", {}, "?dry_run=1")).body).toMatchObject({ offset: 2 });
  expect((await skip("marked", { offset: 2 })).body).toEqual({
    offset: 2,
    before: 1,
    resumed: false,
    caught_up: false,
  });
  expect((await skip("marked", { offset: 2 })).status).toBe(409);
  expect(await committed("marked")).toBe(3);
  await call("PUT", "/groups/marked/offsets", { marked: { 0: 6 } });
  expect((await skip("marked", { offset: 6 })).body).toMatchObject({ resumed: false, caught_up: true });
});

test("a dry run reports that the group has no offset", async () => {
  await createTopic(cluster, "unstarted");
  await call("POST", "/topics/unstarted/records", { value: 0 });
  expect((await call("POST", "/groups/unstarted/members", { topics: ["unstarted"] })).status).toBe(201);
  expect((await skip("unstarted", {}, "?dry_run=1")).body).toMatchObject({ offset: 0, before: null });
});
