/** One connection's frames on a fake clock, with a scripted producer. */
import type { Problem, ProduceFrame } from "@vitrine/api";
import { KeyStates, type Delivery, type ProduceOutcome, type Producer, WITHDRAWN } from "@vitrine/kafka-client";
import { DELAY_HEADER, partitionOfKey } from "@vitrine/protocol";
import { expect, test, vi } from "vitest";
import { MemoryEngine } from "../../../test/memory-engine.ts";
import {
  after,
  failed,
  IDENTITY,
  pass,
  problemFrom,
  range,
  textsOf,
  useFakeClock,
  written,
} from "../../../test/write-fixtures.ts";
import { TopicAutoCreator } from "../produce/auto-create.ts";
import type { SessionConnection } from "../../reading/subscriptions/session-subscriptions.ts";
import { CleanupPolicy } from "../placement/cleanup-policy.ts";
import { randomPartition } from "./frame-plan.ts";
import { type ProduceHost, SessionProduce } from "./session-produce.ts";
import { withoutSchemas } from "../../schemas/topic-schemas.ts";
import { ATTACHED } from "../../../../kafka-client/test/fake-engine.ts";

const [FIRST, RESENT] = [
  { id: "a", seq: 4 },
  { id: "a", seq: 4, resent_partitions: 3 },
];
const UNRECOGNIZED = { kafka_error: "OUT_OF_ORDER_SEQUENCE_NUMBER", retriable: false, side_effects: "possible" };
const to = (partition: number | null, value: unknown = 1) => ({ partition, value });
const storedIn = (...partitions: number[]) => ({ offsets: partitions.map((partition) => ({ partition })) });
const unavailable = ({ shouldWithdraw }: Delivery): ProduceOutcome =>
  shouldWithdraw!() ? { ok: false, failure: WITHDRAWN } : written(0);

function setUp(identity: object = {}, config: Record<string, string> = {}) {
  useFakeClock();
  const engine = new MemoryEngine();
  engine.create("t", 3, config);
  const send = vi.fn<Producer["send"]>(async () => written(0));
  const responders: ((response: object) => void)[] = [];
  const counted: Problem[] = [];
  const connection = {
    identity: { ...IDENTITY, ...identity },
    sendJson: (frame: { id: number }) => responders[frame.id]!(frame),
    error: (id: number, problem: Problem) => responders[id]!({ problem }),
    countError: (problem: Problem) => counted.push(problem),
  };
  const context = { engine, schemasOf: withoutSchemas, limits: { produceQueueBytes: 2 ** 30 } };
  const services = {
    engine,
    producer: { send },
    conditionalWriter: { write: async ({ delivery }: { delivery: Delivery }) => [unavailable(delivery)] },
    topics: new TopicAutoCreator(engine),
    cleanupPolicy: new CleanupPolicy(engine),
    keyStates: new KeyStates(engine),
  };
  const host = { engine, context, writerName: "w", services: () => services };
  const session = new SessionProduce(connection as unknown as SessionConnection, host as unknown as ProduceHost);
  const produce = (bodies: readonly object[], fields: Partial<ProduceFrame> = {}) =>
    new Promise<object>((resolve) => {
      const writes = bodies.map((body) => ({ body: JSON.stringify(body) }));
      session.produce({ t: "produce", id: responders.push(resolve) - 1, topic: "t", writes, ...fields });
    });
  const holdNext = () => {
    const { promise, resolve } = Promise.withResolvers<ProduceOutcome>();
    send.mockReturnValueOnce(promise);
    return () => resolve(written(0));
  };
  return { engine, context, session, send, counted, produce, holdNext };
}

test("a record goes to its partition, its key's, or the frame's keyless one (WP1)", async () => {
  const { produce, counted } = setUp();
  const bodies = [[to(2), to(0)], { key: "k", value: 1 }, to(null), []];
  const empty = { type: "/problems/no-records", status: 422 };
  expect(await produce(bodies, { keyless_partition: 4 })).toMatchObject({
    t: "produced",
    partitions: 3,
    results: [storedIn(0, 2), storedIn(partitionOfKey(Buffer.from("k"), 3)), storedIn(1), { problem: empty }],
  });
  expect(counted).toMatchObject([empty]);
});

test("a producer's keyless frames spread over the partitions, and a resent one takes the same (WP4)", async () => {
  const { produce, send } = setUp();
  for (const producer of [FIRST, RESENT])
    for (const seq of range(20)) await produce([to(null)], { producer: { ...producer, seq } });
  const partitions = send.mock.calls.map(([{ partition }]) => partition);
  expect([partitions.slice(20), new Set(partitions).size]).toEqual([partitions.slice(0, 20), 3]);
});

test("only a new write without keys is redirected, and only if another partition has a leader (WP6)", async () => {
  const { engine, produce } = setUp();
  const resultOf = (body: object, producer = FIRST) => produce([body], { keyless_partition: 0, producer });
  engine.setLeader("t", 0, -1);
  expect(new Set(range(200).map(() => randomPartition(engine.topic("t")!)))).toEqual(new Set([1, 2]));
  expect(await resultOf(to(null))).toMatchObject({ results: [{ redirected: true, offsets: [] }] });
  expect(await resultOf(to(null), RESENT)).toMatchObject({ results: [storedIn(0)] });
  expect(await resultOf([to(null), to(1)])).toMatchObject({ results: [storedIn(0, 1)] });
  expect(await resultOf({ key: "k", value: 1 })).toMatchObject({ results: [{ offsets: [{}] }] });
  for (const partition of [1, 2]) engine.setLeader("t", partition, -1);
  expect(await resultOf(to(null))).toMatchObject({ results: [storedIn(0)], keyless_partition: 0 });
});

test("a compacted topic rejects a write without a key, and warns about the JSON value null (WP1)", async () => {
  const { produce, send } = setUp({}, { "cleanup.policy": "compact" });
  expect(
    await produce([
      to(0),
      [
        { ...to(0, 2), key: "k" },
        { ...to(0, 3), key: "k" },
      ],
    ]),
  ).toMatchObject({
    results: [{ problem: { kafka_error: "INVALID_RECORD", records: 1 } }, { offsets: [{ partition: 0 }] }],
  });
  expect(send.mock.calls.map(([, records]) => textsOf(records))).toEqual([["2", "3"]]);
});

test("a delay becomes a header, and is rejected on Apache Kafka", async () => {
  const { engine, produce, send } = setUp();
  const writes = [1, 0].map((ms) => ({ body: JSON.stringify(to(0)), delay_ms: ms }));
  await produce([], { writes });
  const header = { key: DELAY_HEADER, value: Buffer.from("1") };
  expect(send.mock.calls[0]![1].map(({ headers }) => headers)).toEqual([[header], []]);
  Object.assign(engine, ATTACHED);
  expect(await produce([], { writes })).toMatchObject({ results: [{ problem: { status: 501 } }, storedIn(0)] });
});

test.each(range(3))("an unknown outcome in partition %i takes precedence over other failures", async (unknown) => {
  const { produce, send } = setUp();
  send.mockImplementation(async ({ partition }) =>
    failed("REQUEST_TIMED_OUT", partition === unknown ? "possible" : "none"),
  );
  expect(await produce([[to(0), to(1), to(2)]])).toMatchObject({
    results: [{ problem: { side_effects: "possible" } }],
  });
});

test("frames reach a partition in order, within 30 s of their arrival, and do not delay others (WP3)", async () => {
  const { session, produce, send, holdNext } = setUp();
  const releaseFirst = holdNext();
  void produce([to(0, 1)]);
  void produce([to(0, 2)]);
  await produce([to(1, 3)]);
  await pass(10_500);
  expect(range(3).map((id) => session.has(id))).toEqual([true, true, false]);
  const releaseSecond = holdNext();
  releaseFirst();
  await pass();
  const last = produce([to(0, 4)]);
  await pass(40_000);
  releaseSecond();
  await last;
  const sent = send.mock.calls.map(([{ acks, timeoutMs }, records]) => `${textsOf(records)[0]} ${acks} ${timeoutMs}`);
  expect(sent).toEqual(["1 all 30000", "3 all 30000", "2 all 20000", "4 all 1"]);
});

test("the bytes in progress are limited, and empty writes count too (WP7)", async () => {
  const { context, produce, holdNext } = setUp();
  context.limits.produceQueueBytes = 400_000;
  const release = holdNext();
  const large = produce([to(0, "x".repeat(350_000)), ...range(200).map(() => [])]);
  const busy = await problemFrom(() => produce([to(1)]));
  release();
  await large;
  expect(busy).toMatchObject({ status: 429, type: "/problems/too-many-requests", retriable: true });
  expect(await produce([to(1)])).toMatchObject({ results: [storedIn(1)] });
});

test("a frame waits briefly for a partition that may just have been added", async () => {
  const { engine, produce } = setUp();
  const early = produce([to(3), to(0)]);
  expect(await after(1, early)).toBe("pending");
  engine.grow(engine.byName.get("t")!, 4);
  expect(await early).toMatchObject({ results: [storedIn(3), storedIn(0)], partitions: 4 });
  const last = range(16)
    .map(() => produce([to(4)]))
    .at(-1)!;
  expect(await after(2_000, last)).toMatchObject({ results: [{ problem: { status: 404 } }] });
  engine.create("t", 0);
  expect(await produce([to(null)])).toMatchObject({ problem: { kafka_error: "LEADER_NOT_AVAILABLE" } });
});

test.each([{ clusterId: "", outage: () => ({ sinceMs: 0, reason: "down" }) }, { hasCaughtUp: () => false }])(
  "a starting gateway rejects a new frame, and holds a resent one (%#)",
  async (state) => {
    const { engine, produce } = setUp();
    Object.assign(engine, state);
    expect(await after(20_000, produce([to(0)]))).toMatchObject({ problem: { status: 503 } });
    const resent = produce([to(0)], { producer: RESENT });
    expect(await after(20_000, resent)).toBe("pending");
    Object.assign(engine, { clusterId: "started", hasCaughtUp: () => true }).changed();
    expect(await resent).toMatchObject({ results: [storedIn(0)] });
  },
);

test("a frame waits while writes to its topic are held", async () => {
  const { context, produce } = setUp();
  const { promise, resolve } = Promise.withResolvers<boolean>();
  Object.assign(context, { hold: { blocks: (_: string, isWrite: boolean) => isWrite, wait: () => promise } });
  const held = produce([to(0)]);
  expect(await after(1_000, held)).toBe("pending");
  resolve(true);
  expect(await held).toMatchObject({ results: [storedIn(0)] });
});

test.each([
  [23, 2],
  [24, 1],
])("an id of %i characters gives two visitors %i producer ids (WP4)", async (length, count) => {
  const identities = [];
  for (const visitorId of ["ann", "bob"]) {
    const { produce, send } = setUp({ principal: { ...IDENTITY.principal, visitorId } });
    await produce([to(0)], { producer: { id: "x".repeat(length), seq: 4 } });
    identities.push(send.mock.calls[0]![2]!);
  }
  expect(identities[0]).toMatchObject({ kind: "batch", producerEpoch: 4, baseSequence: 0 });
  expect(new Set(identities.map(({ producerId }) => producerId)).size).toBe(count);
});

test.each([
  ["OUT_OF_ORDER_SEQUENCE_NUMBER", "none", RESENT, { problem: UNRECOGNIZED }],
  ["INVALID_PRODUCER_EPOCH", "none", RESENT, { problem: UNRECOGNIZED }],
  ["CLUSTER_AUTHORIZATION_FAILED", "none", RESENT, { problem: UNRECOGNIZED }],
  ["CLUSTER_AUTHORIZATION_FAILED", "none", FIRST, storedIn(0)],
  ["CLUSTER_AUTHORIZATION_FAILED", "possible", FIRST, { problem: { status: 403 } }],
  ["TOPIC_AUTHORIZATION_FAILED", "none", FIRST, { problem: { status: 403 } }],
] as const)("a batch is never written twice after %s (WP5, %#)", async (error, sideEffects, producer, result) => {
  const { produce, send } = setUp();
  send.mockImplementation(async (_to, _records, identity) => (identity ? failed(error, sideEffects) : written(0)));
  expect(await produce([to(0)], { producer })).toMatchObject({ results: [result] });
  expect(await produce([to(0)])).toMatchObject({ results: [storedIn(0)] });
});

test("once a closed connection's frame is withdrawn, so are its later frames for that partition (WP3)", async () => {
  const { produce, session, send, counted } = setUp();
  await produce([to(0)]);
  const { shouldWithdraw } = send.mock.calls[0]![0];
  expect(shouldWithdraw!()).toBe(false);
  send.mockImplementationOnce(async (delivery) => unavailable(delivery));
  const responses = Promise.all([produce([to(0)]), produce([to(0), to(1)])]);
  session.close();
  const problem = { type: "/problems/write-withdrawn", side_effects: "none" };
  expect(await responses).toMatchObject([{ results: [{ problem }] }, { results: [{ problem }, storedIn(1)] }]);
  expect([shouldWithdraw!(), counted.length]).toEqual([true, 2]);
});

test("a conditional write that is withdrawn before it is sent also withdraws the later frames (WP3)", async () => {
  const { produce, session } = setUp();
  const record = { key: "k", value: 1 };
  const writes = [{ body: JSON.stringify(record), if_none_match: "*" as const }];
  const responses = Promise.all([produce([], { writes }), produce([record])]);
  session.close();
  const withdrawn = { results: [{ problem: { type: "/problems/write-withdrawn" } }] };
  expect(await responses).toMatchObject([withdrawn, withdrawn]);
});
