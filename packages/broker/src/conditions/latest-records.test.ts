import { type BatchMetadata, Offset, randomBelow, seededRandom } from "@vitrine/core";
import {
  type BatchOptions,
  buildBatch,
  buildControlBatch,
  keyDigest,
  type KeyState,
  readBatchMetadata,
} from "@vitrine/protocol";
import type { KeySearch } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { LogHost, range } from "../../test/log-host.ts";
import { Purgatory } from "../runtime/purgatory.ts";
import { KeyLookups } from "./key-lookups.ts";
import { LatestRecords } from "./latest-records.ts";

const keyOf = (name: string) => ({ bytes: Buffer.from(name), digest: keyDigest(Buffer.from(name)) });
const names = (count: number) => Array.from({ length: count }, (_, index) => `k${index}`);

function begin(mayLoad = true, host = new LogHost()) {
  const partition = Object.assign(host.add(0), { state: {} });
  const { log } = partition;
  const bases: number[] = [];
  const searches: KeySearch[] = [];
  const runtime = host.runtime({
    readCold: host.reads.readCold.bind(host.reads),
    enqueueData: (run: () => void) => runtime.enqueue(run),
    // Like an index in which all hashes collide, and which returns two batches at a time.
    findKey(_log: unknown, search: KeySearch, onFound: (found: object) => void) {
      searches.push(search);
      const starts = bases
        .filter((base) => base < search.upTo)
        .slice(-2)
        .reverse();
      onFound({ spans: starts.map((from, at) => range(from, starts[at - 1] ?? search.upTo)), reached: starts.at(-1) });
    },
  });
  const append = (build: (position: BatchOptions) => Uint8Array) => {
    bases.push(log.logEndOffset);
    const bytes = build({ baseOffset: log.logEndOffset, leaderEpoch: 0 });
    log.append({ bytes, meta: readBatchMetadata(bytes) as BatchMetadata });
  };
  const write = (keys: readonly string[], value: Uint8Array | null = Uint8Array.of(1), options: BatchOptions = {}) =>
    append((position) =>
      buildBatch(
        keys.map((key) => ({ key: Buffer.from(key), value, timestampMs: 5 })),
        { ...position, ...options },
      ),
    );
  const commit = () => {
    host.settle();
    log.setHighWatermark(log.logEndOffset);
  };
  let records: LatestRecords | undefined;
  const table = () => (records?.isUsable() ? records : (records = new LatestRecords(runtime, log, mayLoad, () => {})));
  const find = (...keys: string[]) => {
    for (let turn = 0; turn < 10_000; turn++, host.settle()) {
      if (records?.isOutdatedFor(keys.map(keyOf))) records = undefined;
      const states = table().statesOf(keys.map(keyOf));
      if (states !== null) return states;
    }
    throw new Error("the lookup never ends");
  };
  return { host, runtime, partition, log, searches, append, write, commit, table, find };
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])("lookups agree with a list of all writes; seed %i (CW1, CW3, CW8)", (seed) => {
  const random = seededRandom(seed);
  const below = (limit: number) => randomBelow(random, limit);
  const { log, append, write, commit, table, find } = begin(seed % 2 === 0);
  let written: { key: string; offset: number; isTombstone: boolean; openIn: number }[] = [];
  for (let step = 0; step < 250; step++) {
    const [action, key, producerId] = [below(20), `k${below(16)}`, 1 + below(2)];
    const producer = { producerId, producerEpoch: 0, isTransactional: true };
    if (action < 8) {
      const isTombstone = below(4) === 0;
      const keys = [key, `k${below(16)}`];
      keys.forEach((name, at) =>
        written.push({ key: name, offset: log.logEndOffset + at, isTombstone, openIn: action < 4 ? producerId : 0 }),
      );
      write(keys, isTombstone ? null : undefined, action < 4 ? producer : {});
    } else if (action < 11) {
      const type = below(2) === 0 ? "COMMIT" : "ABORT";
      append((position) => buildControlBatch([{ type, coordinatorEpoch: 0 }], 5, { ...position, ...producer }));
      written = written.flatMap((one) =>
        one.openIn !== producerId ? [one] : type === "COMMIT" ? [{ ...one, openIn: 0 }] : [],
      );
    } else if (action < 14) commit();
    else if (action === 14 && below(2) === 0) table().close();
    else if (action === 14) log.setLogStartOffset(Offset(below(log.highWatermark + 1)));
    else {
      const last = written.findLast((one) => one.key === key && one.offset >= log.logStartOffset);
      const state: KeyState = last
        ? { offset: last.offset, isTombstone: last.isTombstone, leaderEpoch: 0, timestampMs: 5 }
        : null;
      expect(find(key), `step ${step}`).toEqual([last?.openIn ? "transaction" : state]);
    }
  }
});

test("a large log is searched first, and loaded after enough searches (CW9)", () => {
  const { write, commit, find, searches, table, host } = begin();
  write(names(100), new Uint8Array(12_000));
  commit();
  expect([find("k1"), find("none"), find("none")]).toMatchObject([[{ offset: 1 }], [null], [null]]);
  expect([searches.length, table().keyCount]).toEqual([2, 17]);
  find("k2");
  host.settle();
  searches.length = 0;
  expect(find(...names(100))).toMatchObject(names(100).map((_, offset) => ({ offset })));
  expect([searches.length, table().keyCount]).toEqual([0, 100]);
});

test("a table catches up in bounded steps (CW9)", () => {
  const { write, find, table } = begin();
  write(names(4_096));
  write(["last"]);
  expect([table().statesOf([keyOf("last")]), table().keyCount]).toEqual([null, 4_096]);
  expect(find("last", "k9")).toMatchObject([{ offset: 4_096 }, { offset: 9 }]);
});

test.each([true, false])("a purged tombstone leaves no value; read before: %s (CW10)", (wasRead) => {
  const { log, write, commit, find, table } = begin();
  write(["a"]);
  find("a");
  const before = table();
  write(["a"], null);
  if (wasRead) find("a");
  write(["b"]);
  commit();
  log.replace(Offset(0), Offset(2), []);
  log.markPurged(2);
  commit();
  expect(find("a", "b")).toMatchObject([null, { offset: 2 }]);
  expect(table()).not.toBe(before);
});

test("a tombstone that remains below the purged offset is reported (CW10, PG6)", () => {
  const { log, write, commit, find } = begin();
  write(["a"], null);
  write(["b"], null);
  find("a", "b");
  commit();
  log.replace(Offset(1), Offset(2), []);
  log.markPurged(2);
  commit();
  expect(find("a", "b")).toMatchObject([{ offset: 0, isTombstone: true }, null]);
});

test("only keys written after damaged offsets have a result, until the repair (CW10, CW11)", () => {
  const { host, log, write, commit, find, table } = begin();
  for (const key of ["a", "a", "b"]) write([key]);
  commit();
  host.settle();
  host.store.disk.damage(log.descriptor.key, range(1, 2));
  expect(find("a")).toMatchObject({ error: "KAFKA_STORAGE_ERROR" });
  expect(find("none")).toMatchObject({ error: "KAFKA_STORAGE_ERROR" });
  expect(find("b")).toMatchObject([{ offset: 2 }]);
  const before = table();
  log.repair(range(1, 2), [], []);
  commit();
  expect([before.isUsable(), find("a")]).toMatchObject([false, [{ offset: 0 }]]);
});

test("the least recently used table is dropped at the limit, and the others when idle (CW12)", () => {
  const host = new LogHost();
  const logs = [3, 7, 2].map((count) => {
    const one = begin(true, host);
    one.write(names(count));
    return one;
  });
  const purgatory = new Purgatory();
  const lookups = new KeyLookups(logs[0]!.runtime, purgatory, 10);
  const use = (at: number) => {
    lookups.find(logs[at]!.partition, [], () => {});
    return lookups.keyCount;
  };
  const idle = (ms: number) => {
    purgatory.settle((host.nowMs += ms));
    host.settle();
    return lookups.keyCount;
  };
  expect([0, 1, 0, 2].map(use)).toEqual([3, 10, 10, 5]);
  expect([idle(599_999), use(0), idle(1), idle(599_999), purgatory.size]).toEqual([5, 5, 3, 0, 0]);
});

test("a transaction whose marker is deleted unread does not keep its table", () => {
  const { log, append, write, commit, find, table } = begin();
  const producer = { producerId: 1, producerEpoch: 0, isTransactional: true };
  write(["a"], undefined, producer);
  expect(find("a")).toEqual(["transaction"]);
  append((position) => buildControlBatch([{ type: "ABORT", coordinatorEpoch: 0 }], 5, { ...position, ...producer }));
  commit();
  log.setLogStartOffset(log.logEndOffset);
  expect([find("a"), table().keyCount]).toEqual([[null], 0]);
});
