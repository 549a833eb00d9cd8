import { Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "./harness.ts";
import { startSite } from "./page-site.ts";

const { send } = await serve();
const site = await startSite();
const write = (topic: string, ...records: object[]) => send("POST", `/topics/${topic}/records`, records);

test("a missing topic is empty, and a wait for it ends with its records", async () => {
  expect((await send("GET", "/topics/late/contents")).json).toEqual({ records: [] });
  const waiting = send("GET", "/topics/late/contents?count=2&wait=30s");
  await write("late", { key: "k", value: 1 });
  await write("late", { key: "k", value: 2 });
  expect((await waiting).json).toMatchObject({ records: [{ value: 1 }, { value: 2 }] });
});

test("a filter selects the records, and a timeout shows the others", async () => {
  await write("paid", { value: { id: 1 } }, { value: { id: 2 } });
  const find = async (id: number) => (await send("GET", `/topics/paid/contents?filter=value.id%3D${id}`)).json;
  expect(await find(2)).toMatchObject({ records: [{ value: { id: 2 } }] });
  const detail = expect.stringMatching(/^paid has 2 records \(0 matching\)\n.*"id":1.*\n.*"id":2/);
  expect(await find(3)).toMatchObject({ status: 409, detail });
});

test("a topic of several pages is read to its end, and a timeout shortens it", async () => {
  for (let at = 0; at < 12; at++) await write("large", { value_text: "x".repeat(100_000) });
  expect((await send("GET", "/topics/large/contents")).json["records"]).toHaveLength(12);
  const { json } = await send("GET", "/topics/large/contents?count=13");
  expect(json["detail"]).toMatch(/^large has 12 records, including these 10(?:\n.{302}…){10}$/);
});

test.each(["/topics/t/contents?filter=(", "/topics/t/contents?wait=11m", "/groups/g/ready"])(
  "%s is rejected",
  async (url) => expect((await send("GET", url)).status).toBe(422),
);

test("a topic is not reported as empty while an open transaction hides a record", async () => {
  const topic = await site.newTopic();
  const producer = new Producer(site.engine, { transactionalId: topic });
  onTestFinished(() => producer.close());
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.produce({ topic, value: "open" });
  await site.write(topic, [{ value: 1 }]);
  await expect(site.admin("GET", `/topics/${topic}/contents`)).rejects.toThrow("before an open transaction");
  const waiting = site.admin("GET", `/topics/${topic}/contents?wait=30s`);
  await producer.abortTransaction();
  expect(await waiting).toMatchObject({ records: [{ value: 1 }] });
});

test("a topic above the size limit is rejected", async () => {
  for (let at = 0; at < 34; at++) await write("huge", { value_text: "x".repeat(1_000_000) });
  expect((await send("GET", "/topics/huge/contents")).json).toMatchObject({ type: "/problems/topic-too-large" });
});
