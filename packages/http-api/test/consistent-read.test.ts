import type { ReadRecord } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { conditionalTopic, hashed, interceptNext, matching, NEW } from "./conditional-site.ts";
import { startSite } from "./page-site.ts";
import { range } from "./write-fixtures.ts";
import { ATTACHED } from "../../kafka-client/test/fake-engine.ts";

const site = await startSite();
const HOME = hashed("k");
let producers = 0;

const read = (topic: string, key = "k") =>
  site.admin<{ records: ReadRecord[]; end: string }>("GET", `/topics/${topic}/latest?key=${key}`);
const valuesOf = ({ records }: { records: readonly { value?: unknown }[] }) => records.map(({ value }) => value);

async function openTransaction(topic: string, key: string, value: number | null, partition = HOME) {
  const producer = new Producer(site.engine, { transactionalId: `open-${++producers}` });
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.produce({ topic, partition, key, value: value === null ? null : String(value) });
  return producer;
}

/** The two ways to the result: the leaders' lookup, and the log where there is no such lookup (LV11). */
const CLUSTERS = {
  vitrine() {},
  attached() {
    const own = Object.fromEntries(Object.keys(ATTACHED).map((name) => [name, Reflect.get(site.engine, name)]));
    Object.assign(site.engine, ATTACHED);
    onTestFinished(() => void Object.assign(site.engine, own));
  },
};
const NAMES = Object.keys(CLUSTERS) as (keyof typeof CLUSTERS)[];

test("behind another key's open transaction, a key is read and written conditionally (LV10)", async () => {
  const t = await conditionalTopic(site);
  await t.put(1, NEW);
  await openTransaction(t.name, "other", 0);
  for (const value of [2, 3, null, 4]) {
    const [current] = (await read(t.name)).records;
    expect((await t.put(value, matching(current?.version))).status).toBe(201);
    expect(valuesOf(await read(t.name))).toEqual(value === null ? [] : [value]);
  }
  expect(valuesOf(await site.admin("GET", `/topics/${t.name}/latest?key_prefix=k`))).toEqual([1]);
});

test.each(NAMES)("%s: the result agrees with the books, with transactions of all outcomes (LV10)", async (name) => {
  CLUSTERS[name]();
  const t = await conditionalTopic(site, 2);
  const random = seededRandom(7);
  const writes: { key: string; value: number | null; counts: boolean }[] = [];
  for (const partition of [0, 1]) await openTransaction(t.name, "other", 0, partition);
  for (const step of range(24)) {
    const partition = randomBelow(random, 2);
    const key = `k${partition}-${randomBelow(random, 2)}`;
    const write = (value: number | null) =>
      site.write(t.name, [{ key, partition, ...(value === null ? { tombstone: true } : { value }) }]);
    const value = randomBelow(random, 4) === 0 ? null : step;
    const kind = (["plain", "commitTransaction", "abortTransaction"] as const)[randomBelow(random, 3)]!;
    writes.push({ key, value, counts: kind !== "abortTransaction" });
    if (kind === "plain") await write(value);
    else {
      const producer = await openTransaction(t.name, key, value, partition);
      if (randomBelow(random, 3) === 0) {
        writes.push({ key, value: 100 + step, counts: true });
        await write(100 + step);
      }
      await producer[kind]();
    }
    for (const one of new Set(writes.map((written) => written.key))) {
      const last = writes.findLast((written) => written.key === one && written.counts)?.value ?? [];
      expect(valuesOf(await read(t.name, one)), `${one} after step ${step}`).toEqual([last].flat());
    }
  }
});

test("the key's own open transaction does not count, and a follower gets its commit (LV11, LV12)", async () => {
  const t = await conditionalTopic(site);
  const other = await openTransaction(t.name, "other", 0);
  await t.put(1);
  const { version } = await t.put(2);
  const own = await openTransaction(t.name, "k", 3);
  const state = await read(t.name);
  expect(state.records).toMatchObject([{ value: 2, version }]);

  const { client } = await site.page(() => ({ subject: "ada", topics: [t.name] }));
  const [seen, problems]: [unknown[], unknown[]] = [[], []];
  const report = (problem: unknown) => void problems.push(problem);
  await new Promise((onStart) =>
    client.subscribe(t.name, (records) => void seen.push(...valuesOf({ records })), {
      filter: { key: "k" },
      from: state.end,
      onStart,
      onGap: report,
      onError: report,
    }),
  );
  const path = `/topics/${t.name}/records?key=k&cursor=${state.end}`;
  const follow = (more = "") => site.admin<typeof state>("GET", path + more);
  const tail = await fetch(`${site.url}${path}&follow=1`, { headers: site.headers });
  expect((await follow("&clamp=1")).records).toEqual([]);
  await expect(follow()).rejects.toThrow("is blocked by an open transaction");
  await Promise.all([own.commitTransaction(), other.commitTransaction()]);
  await expect.poll(() => ({ seen, problems })).toEqual({ seen: [3], problems: [] });
  expect(valuesOf(await follow())).toEqual([3]);
  let text = "";
  for await (const chunk of tail.body!.pipeThrough(new TextDecoderStream()))
    if ((text += chunk).includes('"v":3')) break;
  expect(text.match(/"v":\d/g)).toEqual(['"v":3']);
});

test.each(NAMES)("%s: the read waits for the marker of a transaction that wrote the key (LV11)", async (name) => {
  CLUSTERS[name]();
  const t = await conditionalTopic(site);
  const producer = await openTransaction(t.name, "k", 1);
  const waiting = read(t.name);
  await read(t.name, "other");
  await producer.commitTransaction();
  expect(valuesOf(await waiting)).toEqual([1]);
});

test.each(NAMES)("%s: of a key in several partitions, the newest timestamp counts (LV1)", async (name) => {
  const t = await conditionalTopic(site, 3, { "retention.ms": "-1" });
  await t.put(1, {}, { partition: 0, timestamp: 2_000 });
  await openTransaction(t.name, "other", 0, 1);
  await t.put(2, {}, { partition: 1, timestamp: 1_000 });
  CLUSTERS[name]();
  expect(await read(t.name)).toMatchObject({ records: [{ value: 1 }], hidden: [{ value: 2 }] });
  await t.put(null, {}, { partition: 1, timestamp: 3_000 });
  expect(valuesOf(await read(t.name))).toEqual([]);
});

test("a producer's commit does not revive the record of its earlier, aborted transaction (LV11)", async () => {
  CLUSTERS.attached();
  const t = await conditionalTopic(site);
  await openTransaction(t.name, "other", 0);
  const producer = await openTransaction(t.name, "k", 1);
  await producer.abortTransaction();
  producer.beginTransaction();
  await producer.produce({ topic: t.name, partition: HOME, key: "third", value: "2" });
  await producer.commitTransaction();
  expect([valuesOf(await read(t.name, "third")), valuesOf(await read(t.name))]).toEqual([[2], []]);
});

test.each(NAMES)("%s: a stable tombstone hides an older value behind a transaction (LV1, LV12)", async (name) => {
  const t = await conditionalTopic(site);
  await t.put(null, {}, { partition: 0 });
  await openTransaction(t.name, "other", 0, 1);
  await t.put(1, {}, { partition: 1, timestamp: Date.now() - 60_000 });
  CLUSTERS[name]();
  expect(valuesOf(await read(t.name))).toEqual([]);
  // No record of this key is behind the transaction, so its cursor is not either.
  const { end } = await read(t.name, "unused");
  expect(valuesOf(await site.admin("GET", `/topics/${t.name}/records?key=unused&cursor=${end}`))).toEqual([]);
});

test("a write during the read is in the result or after its cursor (LV12)", async () => {
  const t = await conditionalTopic(site);
  await t.put(1);
  interceptNext(site, "Fetch", async (forward) => t.put(2).then(forward));
  const state = await read(t.name);
  const later = await site.admin<typeof state>("GET", `/topics/${t.name}/records?key=k&cursor=${state.end}`);
  expect([...valuesOf(state), ...valuesOf(later)]).toEqual([1, 2]);
});

test("a record that is deleted after the lookup is looked up again", async () => {
  const t = await conditionalTopic(site);
  await t.put(1);
  interceptNext(site, "Fetch", (forward) => site.admin("DELETE", `/topics/${t.name}/records`).then(forward));
  expect(valuesOf(await read(t.name))).toEqual([]);
});

test.each(["vitrine", "attached"] as const)("%s: a key that is replaced during the read has a value", async (name) => {
  CLUSTERS[name]();
  const call = site.engine.call.bind(site.engine);
  using spy = vi.spyOn(site.engine, "call");
  // The race is tried before each of the read's requests.
  for (let racedRequest = 0, hasRaced = true; hasRaced; racedRequest++) {
    const t = await conditionalTopic(site);
    await t.put(1);
    let requests = 0;
    hasRaced = false;
    spy.mockImplementation(async (...request) => {
      if (requests++ === racedRequest) {
        hasRaced = true;
        await t.put(2);
        await new Admin(site.engine).deleteRecordsOfAll([{ topic: t.name, partition: HOME, offset: 1 }]);
      }
      return call(...request);
    });
    const state = await read(t.name).catch((error: Error) => {
      // A scan notices the deletion itself, and asks for another request.
      expect(error.message).toContain("deleted while they were read");
      return read(t.name);
    });
    expect(valuesOf(state), `request ${racedRequest}`).toEqual([expect.any(Number)]);
    spy.mockImplementation(call);
  }
});

test.each([
  ["key_prefix=k", [2]],
  ["key_prefix=x", []],
  [`partitions=${HOME}`, [2]],
  [`partitions=${HOME === 0 ? 1 : 0}`, []],
])("behind an open transaction, a key with %s has the values %j", async (query, values) => {
  const t = await conditionalTopic(site);
  await t.put(1);
  await openTransaction(t.name, "other", 0);
  await t.put(2);
  expect(valuesOf(await read(t.name, `k&${query}`))).toEqual(values);
});

test("the client reads with a token that only reads this key", async () => {
  const t = await conditionalTopic(site);
  await t.put(1);
  await openTransaction(t.name, "other", 0);
  await t.put(2);
  const { client } = await site.page(() => ({ subject: "ada", topics: [t.name], keys: ["k"] }));
  const newest = (key: string, more = {}) => client.latest(t.name, { filter: { key }, ...more });
  expect(valuesOf(await newest("k"))).toEqual([2]);
  expect(valuesOf(await newest("k", { valueFormat: "schema" }))).toEqual([2]);
  await expect(newest("other")).rejects.toMatchObject({ problem: { status: 403 } });
});
