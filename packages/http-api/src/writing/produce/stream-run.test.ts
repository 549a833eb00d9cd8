/** One streamed body on a fake clock, with a producer whose responses the test releases. */
import { failureOf, KeyStates } from "@vitrine/kafka-client";
import { PassThrough } from "node:stream";
import type { Producer } from "@vitrine/kafka-client";
import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { TOPIC, TransactionalEngine } from "../../../test/transactional-engine.ts";
import { after, IDENTITY, pass, useFakeClock, written } from "../../../test/write-fixtures.ts";
import type { RequestContext } from "../../options.ts";
import { CleanupPolicy } from "../placement/cleanup-policy.ts";
import { envelopeSource } from "../../routes/stream-sources.ts";
import { StreamRun } from "./stream-run.ts";
import { writeOptions } from "./write-options.ts";

const LIMITS = {
  recordBytes: 1_000,
  streamIdleMs: 60_000,
  streamInFlightBytes: 500,
  bufferedBodyBytes: 100,
  bufferedBodyIdleMs: 9_000,
};

function setUp({ isBuffered = false, identity = {}, query = {}, continuesAfterInvalid = true } = {}) {
  useFakeClock();
  const engine = new TransactionalEngine();
  engine.create(TOPIC, 3);
  /** The partition and record count of each send, and for each record a function that acknowledges it. */
  const [sent, acknowledgements]: [string[], (() => void)[]] = [[], []];
  const sendEach: Producer["sendEach"] = ({ partition }, records, onOutcome) => {
    sent.push(`${partition}: ${records.length}`);
    for (const index of records.keys()) acknowledgements.push(() => onOutcome(index, 1, written(index)));
  };
  let choices = 0;
  const producer = { sendEach, budget: { room: async () => {} }, partitionFor: () => choices++ % 3 };
  const type = { name: "application/x-ndjson", charset: null, header: null };
  const source = envelopeSource({ ...LIMITS, type }, (envelope) => envelope)!;
  const write = {
    topic: engine.topic(TOPIC)!,
    options: writeOptions(query),
    isBuffered,
    source: continuesAfterInvalid ? { ...source, continuesAfterInvalid } : source,
  };
  const totals = {
    taken: 0,
    failed: 0,
    written: (): unknown => totals.taken++,
    rejected: (): unknown => totals.failed++,
    room: async () => {},
  };
  const run = new StreamRun(
    { engine, limits: LIMITS } as unknown as RequestContext,
    producer as unknown as Producer,
    write,
    totals,
  );
  const raw = Object.assign(new PassThrough(), { headers: {}, socket: { destroyed: false } });
  const services = { engine, cleanupPolicy: new CleanupPolicy(engine), keyStates: new KeyStates(engine) };
  const done = run.read({ raw, services, identity: { ...IDENTITY, ...identity } } as unknown as FastifyRequest);
  const upload = (...envelopes: object[]) => {
    raw.write(envelopes.map((one) => `${JSON.stringify({ value: 1, ...one })}\n`).join(""));
    return pass(1);
  };
  const acknowledge = (count = Infinity) => {
    for (const respond of acknowledgements.splice(0, count)) respond();
    return pass(100);
  };
  return { engine, producer, run, raw, done, totals, sent, upload, acknowledge };
}

test("a chunk has one batch per partition, and its records without a key share one", async () => {
  const { raw, done, totals, sent, upload, acknowledge } = setUp();
  await upload({ unknown: 1 }, {}, { partition: 2 }, { key: "k" }, {});
  raw.end();
  expect([sent, totals.failed, await after(0, done)]).toEqual([["0: 2", "2: 1", "1: 1"], 1, "pending"]);
  await acknowledge();
  expect([totals.taken, await after(0, done)]).toEqual([4, undefined]);
});

test.each([{ unknown: 1 }, { partition: 9 }])("UP3 the invalid record %j ends the upload", async (invalid) => {
  const { run, done, totals, upload, acknowledge } = setUp({ continuesAfterInvalid: false });
  await upload({}, invalid, {});
  await pass(2_000);
  await upload({});
  await acknowledge();
  expect([totals.taken, totals.failed, run.records, await after(0, done)]).toEqual([1, 1, 2, undefined]);
});

test("UP3 a record that its leader rejects ends the upload", async () => {
  const { run, producer, upload } = setUp({ continuesAfterInvalid: false });
  producer.sendEach = (_, { length }, onOutcome) =>
    onOutcome(0, length, { ok: false, failure: failureOf("INVALID_TIMESTAMP", "old") });
  await upload({});
  await upload({});
  expect(run).toMatchObject({ records: 1, hasInvalidEnd: true });
});

test("an unexpected error fails the stream, and is not blamed on a record", async () => {
  const { producer, raw, done, totals } = setUp();
  const bug = new TypeError("a bug");
  producer.partitionFor = () => {
    throw bug;
  };
  raw.end('{"value":1}\n');
  await Promise.all([expect(done).rejects.toBe(bug), pass(1)]);
  expect(totals.failed).toBe(0);
});

test("reading pauses until a batch that exceeds the bytes in flight is acknowledged completely", async () => {
  const { run, upload, acknowledge } = setUp();
  expect(run).toMatchObject({ bytes: 0, isWaitingForSender: true });
  await upload({ value: "x".repeat(500) }, {});
  await upload({});
  await acknowledge(1);
  expect(run).toMatchObject({ records: 2, isWaitingForSender: false });
  await acknowledge(1);
  expect(run).toMatchObject({ records: 3, isWaitingForSender: true, bytes: 513 + 12 + 12 });
});

test.each(["produce buffer", "receipts"])("reading pauses until there is room in the %s", async (full) => {
  const { run, producer, totals, upload } = setUp();
  const { promise, resolve } = Promise.withResolvers<void>();
  (full === "receipts" ? totals : producer.budget).room = () => promise;
  await upload({});
  await upload({});
  expect(run.records).toBe(1);
  resolve();
  await pass();
  expect(run.records).toBe(2);
});

test("a stream waits for a new partition, but only once for each partition count", async () => {
  const { engine, totals, sent, upload, acknowledge } = setUp();
  await upload({ partition: 2 }, {});
  await upload({ partition: 3 }, { partition: 0 });
  engine.grow(engine.byName.get(TOPIC)!, 4);
  await acknowledge();
  await acknowledge();
  await upload({ partition: 4 });
  expect([sent.slice(2), totals.failed]).toEqual([["3: 1", "0: 1"], 0]);
  await pass(2_000);
  await upload({ partition: 4 });
  expect(totals.failed).toBe(2);
});

test.each([
  [{}, { key: "k", value: null, tombstone: true }],
  [{ follow_keys: true }, { key: "k" }],
])("a lookup for %j waits for the stream's earlier records (TB3)", async (query, envelope) => {
  const { engine, sent, upload, acknowledge } = setUp({ query });
  await upload({ key: "k", partition: 2 });
  await upload({ unknown: 1 }, envelope);
  expect(sent).toEqual(["2: 1"]);
  engine.write(2, ["k"]);
  await acknowledge();
  expect(sent).toEqual(["2: 1", "2: 1"]);
});

test("records are sent at their token's rate, until the sender disconnects (HA28)", async () => {
  let allowance = 2;
  const { run, raw, sent, upload } = setUp({ identity: { admitRecord: () => allowance-- > 0 } });
  await upload({});
  await upload({}, {}, {}, {});
  allowance = 2;
  await pass(200);
  expect([sent, run.isWaitingForSender]).toEqual([["0: 1", "1: 1", "2: 2"], true]);
  raw.socket.destroyed = true;
  await pass(200);
  expect(run.streamError).toMatchObject({ type: "/problems/body-cut" });
});

test.each([
  ["body-cut", false, 1, 60_000],
  ["body-cut", true, 1, 9_000],
  ["body-too-large", true, 101, 0],
  ["record-too-large", false, 64_001, 0],
])("%s reports whether records preceded it (buffered: %s)", async (slug, isBuffered, bytes, idleMs) => {
  for (const records of [0, 1]) {
    const { run, raw, upload } = setUp({ isBuffered });
    if (records > 0) await upload({});
    raw.write("x".repeat(bytes));
    await pass(idleMs);
    const streamError = { type: `/problems/${slug}`, side_effects: records > 0 ? "applied" : "none" };
    expect(run).toMatchObject({ records, streamError });
  }
});
