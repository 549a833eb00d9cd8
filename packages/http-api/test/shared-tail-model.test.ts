/**
 * Random readers on shared tails with tiny buffers, compared with a private consumer of the same log. The seed fixes
 * the operations; their timing relative to the deliveries varies. `TAIL_SEEDS` sets the number of seeds.
 */
import { parseCursor, type SubRecordsFrame } from "@vitrine/api";
import { seededRandom } from "@vitrine/core";
import { openRecordTail } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { until } from "./live-server.ts";
import { Subscriber, TailGateway } from "./tail-gateway.ts";
import { TOPIC } from "./transactional-engine.ts";

const SEEDS = Array.from({ length: Number(process.env["TAIL_SEEDS"] ?? 4) }, (_, index) => index + 1);
const STEPS = 500;
const READERS = 16;
const KEYS = ["a", "a/1", "a/2", "b", "b/1", "é", "", null];
const SELECTIONS = [
  { wants: KEYS },
  { wants: KEYS },
  { wants: ["a"], filter: { key: "a" } },
  { wants: ["é"], filter: { key: "é" } },
  { wants: ["a/1", "a/2"], filter: { key_prefix: "a/" } },
  { wants: ["a/1", "a/2", "b"], limit: { keys: ["b", "a/1"], prefixes: ["a/"] } },
  { wants: ["b/1"], filter: { key_prefix: "b/" }, limit: { keys: ["a"], prefixes: ["b"] } },
];

type Isolation = "committed" | "uncommitted";

interface Reader {
  readonly user: string;
  readonly subscriber: Subscriber;
  readonly options: Partial<SubRecordsFrame> & { readonly isolation: Isolation };
  readonly wants: readonly (string | null)[];
  /** The first value that was written after its permission was revoked. */
  revokedAt: number;
}

/** Reads everything with its own consumer. */
async function privateConsumer(gateway: TailGateway, isolation: Isolation) {
  const tail = await openRecordTail(gateway.contextOf("reference"), {
    topic: TOPIC,
    start: { from: "earliest" },
    isolation,
  });
  const records: { p: number; o: number; key: string | null; v: number }[] = [];
  void (async () => {
    for (let event = await tail.next(); event !== null; event = await tail.next())
      if (event.type === "records")
        for (const { offset: o, key, value } of event.records)
          records.push({ p: event.partition, o, key: key && textOf(key), v: Number(textOf(value!)) });
  })();
  return { records, offsetOf: (partition: number) => tail.positions().get(partition)?.offset ?? 0 };
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

test.each(SEEDS)("each reader receives what a private consumer does (seed %i) (TL2 TL6 TL9 TL13)", async (seed) => {
  const [random, network] = [seededRandom(seed), seededRandom(-seed)];
  const below = (count: number) => random.nextUint32() % count;
  const pick = <Item>(items: readonly Item[]) => items[below(items.length)]!;
  const gateway = new TailGateway(2, { partitionBytes: pick([3_000, 9_000]), totalBytes: 30_000, rejoinBackoffMs: 0 });
  const { engine, tails } = gateway;
  engine.latency = () => network.nextUint32() % 3;
  engine.batchesPerFetch = pick([3, 50]);
  const references = {
    committed: await privateConsumer(gateway, "committed"),
    uncommitted: await privateConsumer(gateway, "uncommitted"),
  };
  const partitions = () => engine.topic(TOPIC)!.partitions.map(({ partition }) => partition);
  const referenceOffset = (at: number) => Math.min(...Object.values(references).map(({ offsetOf }) => offsetOf(at)));
  const readers: Reader[] = [];
  const connections: Promise<unknown>[] = [];
  const addReader = () => {
    const { wants, filter, limit } = pick(SELECTIONS);
    const user = `user${readers.length}`;
    const options = {
      isolation: pick(["committed", "committed", "uncommitted"] as const),
      from: pick(["earliest", "latest"]),
      credit: pick(["auto" as const, { records: 3, bytes: 100_000 }, { records: 1_000, bytes: 300 }]),
      max_wait_ms: pick([0, 0, 10]),
      ...(filter && { filter }),
      ...(below(4) === 0 && { partitions: [below(2)] }),
    };
    const subscriber = new Subscriber(gateway.contextOf(user, limit), options);
    readers.push({ user, subscriber, options, wants, revokedAt: Infinity });
    connections.push(subscriber.connect());
  };

  let mostShared = 0;
  while (readers.length < READERS / 2) addReader();
  for (let step = 0; step < STEPS; step++) {
    const [roll, partition, reader, amount] = [below(100), pick(partitions()), pick(readers), below(30)];
    const { subscriber } = reader;
    const { subscription } = subscriber;
    if (roll < 45)
      engine.write(
        partition,
        Array.from({ length: 1 + below(4) }, () => pick(KEYS)),
        roll < 7,
      );
    else if (roll < 57 && engine.open.size > 0) engine.end(pick([...engine.open]), pick(["COMMIT", "ABORT"] as const));
    else if (roll < 72) subscription.credit({ t: "credit", id: 1, records: amount, bytes: 200 * amount });
    else if (roll < 75) subscription.pause();
    else if (roll < 77) subscriber.isBlocked = true;
    else if (roll < 86) {
      subscriber.isBlocked = false;
      subscription.resume();
    } else if (roll < 92) {
      subscription.close();
      connections.push(subscriber.connect());
    } else if (roll < 95) engine.moveLeader(partition);
    else if (roll < 97) {
      const log = engine.log(partition);
      log.start = Math.max(log.start, referenceOffset(partition) - amount);
    } else if (roll < 99 && readers.length < READERS) addReader();
    else if (amount < 10 && partitions().length < 4) engine.grow(engine.byName.get(TOPIC)!, partitions().length + 1);
    else if (engine.denied.size < 3) {
      gateway.revoke(reader.user);
      reader.revokedAt = Math.min(reader.revokedAt, engine.written);
    }
    for (let turns = below(4); turns > 0; turns--) await new Promise(setImmediate);
    mostShared = Math.max(mostShared, tails.sharedReaders);
  }

  await Promise.all(connections);
  for (const transaction of engine.open) engine.end(transaction, "ABORT");
  for (const partition of partitions()) engine.write(partition, KEYS);
  await until(() => partitions().every((partition) => referenceOffset(partition) === engine.log(partition).end));
  for (const { subscriber, options, wants, revokedAt } of readers) {
    subscriber.isBlocked = false;
    subscriber.subscription.resume();
    subscriber.subscription.credit({ t: "credit", id: 1, records: 1e9, bytes: 1e9 });
    const isAtEnd = (partition: number) => subscriber.cursor.get(partition)?.offset === engine.log(partition).end;
    await until(() => subscriber.problem !== null || (options.partitions ?? partitions()).every(isAtEnd));
    expect(subscriber.problem?.kafka_error).toBe(revokedAt === Infinity ? undefined : "TOPIC_AUTHORIZATION_FAILED");
    expect(subscriber.values.filter((value) => value >= revokedAt)).toEqual([]);

    // Every cursor is exact: the frame that moves it has the wanted records in between, unless they were deleted.
    const wanted = references[options.isolation].records.filter(({ key }) => wants.includes(key));
    const offsets = new Map(subscriber.start!.entries().map(([partition, { offset }]) => [partition, offset]));
    const [received, expected]: [string[], string[]] = [[], []];
    for (const frame of subscriber.frames)
      for (const [partition, { offset: next }] of parseCursor(frame.next)!) {
        const [from, to] = [offsets.get(partition) ?? 0, frame.t === "gap" ? frame.from : next];
        const line = (records: readonly { v: number }[]) =>
          `${partition}:${from}-${to} ${records.map(({ v }) => v).join()}`;
        received.push(line(frame.t === "records" ? frame.r : []));
        const between = wanted.filter(({ p, o }) => p === partition && o >= from && o < to);
        expected.push(to < from ? "no step back" : line(between));
        if (frame.t === "gap") expect([frame.reason, next <= engine.log(partition).start]).toEqual(["retention", true]);
        offsets.set(partition, next);
      }
    expect(received).toEqual(expected);
  }
  expect(mostShared).toBeGreaterThan(1);
  expect(tails.fallbacks).toBeGreaterThan(0);
});
