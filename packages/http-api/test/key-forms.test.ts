/** `history()` on keys that are stored as JSON strings, and the calls that continue it (PC18). */
import { type Cluster, feedStore, type HistoryPage } from "@vitrine/live-client/browser";
import { expect, onTestFinished, test } from "vitest";
import { startSite } from "./page-site.ts";

const site = await startSite();
const filter = { key: "é" };
/** As JavaScript and Python serialize the key. */
const QUOTED = ['"é"', '"\\u00e9"'];
const valuesOf = ({ records }: { readonly records: readonly { readonly value: unknown }[] }) =>
  records.map(({ value }) => value);

/** The values 1 to 5 have the quoted key, between records of another key. */
async function quotedTopic() {
  const topic = await site.newTopic(2);
  const write = (key: string, value: number) => site.write(topic, [{ key, value, partition: 1 }]);
  for (const value of [1, 2, 3, 4, 5]) {
    await write(QUOTED[value % 2]!, value);
    await write('"other"', -value);
  }
  const open = async (grant = {}, network = {}) =>
    (await site.page(() => ({ topics: [topic], ...grant }), network)).client;
  return { topic, write, open };
}

function follow(client: Cluster, topic: string, from: string) {
  const seen: unknown[] = [];
  const started = Promise.withResolvers<{ cursor: string }>();
  const subscription = client.subscribe(topic, (records) => void seen.push(...valuesOf({ records })), {
    filter,
    from,
    onStart: started.resolve,
    onError: started.reject,
  });
  return { seen, started: started.promise, subscription };
}

test("a page and the earlier ones have the records that a lookup finds", async () => {
  const { topic, open } = await quotedTopic();
  const client = await open();
  const page = await client.history(topic, { filter, limit: 3 });
  expect(valuesOf(page)).toEqual([3, 4, 5]);
  expect(valuesOf(await client.history(topic, { filter, before: page.earlier }))).toEqual([1, 2]);
  expect(valuesOf(await client.history(topic, { filter, keyMatch: "stored" }))).toEqual([]);
  // The marked cursor is valid over plain HTTP too.
  expect(valuesOf(await site.admin("GET", `/topics/${topic}/records?cursor=${page.cursor}`))).toEqual([]);
});

test.each([false, true])("another client's subscription continues the page (SSE: %s)", async (blocksWebSockets) => {
  const { topic, write, open } = await quotedTopic();
  const { cursor } = await (await open()).history(topic, { filter });
  const client = await open({}, { blocksWebSockets });
  await write(QUOTED[0]!, 6);
  const first = follow(client, topic, cursor);
  const start = await first.started;
  for (const [at, key] of ['"other"', QUOTED[1]!, "é"].entries()) await write(key, 7 + at);
  await expect.poll(() => first.seen).toEqual([6, 8, 9]);
  const resumeAt = first.subscription.cursor()!;
  first.subscription.close();

  await write(QUOTED[0]!, 10);
  const second = follow(client, topic, resumeAt);
  await expect.poll(() => second.seen).toEqual([10]);
  expect(valuesOf(await client.history(topic, { filter, before: resumeAt, limit: 3 }))).toEqual([6, 8, 9]);
  const again = follow(client, topic, start.cursor);
  await expect.poll(() => again.seen).toEqual([6, 8, 9, 10]);
});

test("a feed continues a page that was passed as JSON, also in what it loads after trimming", async () => {
  const { topic, write, open } = await quotedTopic();
  const rendered = JSON.stringify(await (await open()).history(topic, { filter, limit: 2 }));
  const feed = feedStore(await open(), topic, { filter, initial: JSON.parse(rendered) as HistoryPage, keep: 2 });
  onTestFinished(feed.subscribe(() => {}));
  for (const [at, key] of ["é", QUOTED[0]!, '"other"', QUOTED[1]!].entries()) await write(key, 6 + at);
  await expect.poll(() => valuesOf(feed.getSnapshot())).toEqual([7, 9]);
  await feed.getSnapshot().loadEarlier();
  expect(valuesOf(feed.getSnapshot())).toEqual([1, 2, 3, 4, 5, 6, 7, 9]);
});

test("a page that has the key as it is stored has no other form, and neither has its subscription", async () => {
  const { topic, write, open } = await quotedTopic();
  const client = await open();
  const absent = await client.history(topic, { filter: { key: "absent" } });
  await write("é", 6);
  const page = await client.history(topic, { filter });
  expect([absent, page].map(valuesOf)).toEqual([[], [6]]);
  await write(QUOTED[0]!, 7);
  await write("é", 8);
  for (const [{ cursor }, expected] of [
    [page, [8]],
    [absent, [6, 8]],
  ] as const) {
    const { seen } = follow(client, topic, cursor);
    await expect.poll(() => seen).toEqual(expected);
  }
});

test("a token that is limited to the plain key reads no other form, even at a marked cursor", async () => {
  const { topic, write, open } = await quotedTopic();
  const marked = await (await open()).history(topic, { filter, limit: 1 });
  const client = await open({ keys: ["é"] });
  for (const before of [undefined, marked.earlier])
    expect(valuesOf(await client.history(topic, { filter, before }))).toEqual([]);
  await write(QUOTED[0]!, 6);
  await write("é", 7);
  const { seen } = follow(client, topic, marked.cursor);
  await expect.poll(() => seen).toEqual([7]);
});

test("a feed that starts again has the last records of all forms", async () => {
  const { topic, write, open } = await quotedTopic();
  const initial = await (await open()).history(topic, { filter, limit: 1 });
  for (const value of [-6, -7, -8]) await write('"other"', value);
  // The page was read with other key limits, so the store discards it (CS10).
  const feed = feedStore(await open(), topic, { filter, initial: { ...initial, keyIds: ["other"] }, from: -3 });
  onTestFinished(feed.subscribe(() => {}));
  await expect.poll(() => valuesOf(feed.getSnapshot())).toEqual([3, 4, 5]);
});
