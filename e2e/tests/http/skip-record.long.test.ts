/** Skips a record that real librdkafka consumers fail on, in each of the ways that they get stuck. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine, startProgram } from "../../fixtures/cluster/command-line.ts";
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

/** Commits after every 100 records and at the end of the partition, and dies on the record. */
const BATCH_CONSUMER = `
import os, sys
from confluent_kafka import Consumer
name, servers = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": servers, "group.id": name, "auto.offset.reset": "earliest",
                     "enable.auto.commit": False, "enable.partition.eof": True})
consumer.subscribe([name])
while True:
    record = consumer.poll(0.1)
    if record is None: continue
    if record.error():
        consumer.commit(asynchronous=False)
        consumer.close()
        break
    if record.value() == b'"poison"': os._exit(1)
    print(record.offset(), flush=True)
    if record.offset() % 100 == 99: consumer.commit(message=record, asynchronous=False)
`;

const { run } = await commandLine(() => ({}));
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

test("the command's advice gets a consumer past a record in the middle of its batch", async (context) => {
  if (!python.ok) return context.skip(python.reason);
  const offsets = (from: number, until: number) => Array.from({ length: until - from }, (_, at) => from + at);
  await createTopic(cluster, "batched");
  const records = offsets(0, 250).map((offset) => ({ value: offset === 187 ? "poison" : offset }));
  await call("POST", "/topics/batched/records", records);
  const consume = async () => {
    const { child, finished } = startProgram(python.program, [
      "-c",
      BATCH_CONSUMER,
      "batched",
      cluster.bootstrapServers,
    ]);
    context.onTestFinished(() => void child.kill("SIGKILL"));
    const { code, stdout } = await finished;
    return { code, processed: stdout.trim().split("\n").map(Number) };
  };
  expect(await consume()).toEqual({ code: 1, processed: offsets(0, 187) });

  const command = `groups skip batched --url ${cluster.url} -t batched -p 0 --offset 187 --remove-members`.split(" ");
  const unconfirmed = await run(command);
  expect(unconfirmed.code).toBe(1);
  expect(unconfirmed.stderr).toContain("the 87 records at offsets 100 to 186, which may not have been processed");
  expect(JSON.parse((await run([...command, "--dry-run", "--json"])).stdout)).toMatchObject({ from: 100, others: 87 });
  expect((await run([...command, "--from", "99"])).stderr).toContain("reads offset 100 next, not 99");
  expect(await committed("batched")).toBe(100);

  const advised = /add (--from \d+)/.exec(unconfirmed.stderr)![1]!.split(" ");
  expect((await run([...command, ...advised])).stdout).toContain("Skipped offset 187 of batched-0, and the 87 records");
  expect(await consume()).toEqual({ code: 0, processed: offsets(188, 250) });
});

test("a range is skipped only from the next record to an existing one, and its records are counted", async () => {
  await createTopic(cluster, "ranged");
  // Each transaction takes two offsets, so the values are the offsets of the records.
  for (const value of [0, 2, 4, 6, 8])
    await call("POST", "/transactions:run", { records: [{ topic: "ranged", value }] });
  await call("PUT", "/groups/ranged/offsets", { ranged: { 0: 1 } });
  expect((await skip("ranged", { from: 2, offset: 8 }, "?dry_run=1")).body).toMatchObject({ offset: 8, others: 3 });
  for (const [terms, status, text] of [
    [{ offset: 8 }, 409, 'add \\"from\\":2'],
    [{ from: 2, offset: 7 }, 409, "no committed record at offset 7"],
    [{ from: 2, offset: 99 }, 409, "no committed record at offset 99"],
    [{ from: 4, offset: 2 }, 422, "must not be after"],
  ] as const) {
    const reply = await skip("ranged", terms);
    expect([reply.status, JSON.stringify(reply.body)]).toEqual([status, expect.stringContaining(text)]);
  }
  expect(await committed("ranged")).toBe(1);
  for (const moved of [0, 4]) {
    await call("PUT", "/groups/ranged/offsets", { ranged: { 0: moved } });
    expect((await skip("ranged", { from: 2, offset: 8 })).status).toBe(409);
    expect(await committed("ranged")).toBe(moved);
  }
  expect((await skip("ranged", { from: 4, offset: 8 })).body).toMatchObject({ before: 4, others: 2, caught_up: true });
  expect(await committed("ranged")).toBe(9);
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
