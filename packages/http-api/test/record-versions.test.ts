/** Every way to read a record gives the version that its write returned. */
import type { ReadReply } from "@vitrine/api";
import { expect, test } from "vitest";
import { startSite } from "./page-site.ts";

const site = await startSite();
const get = (path: string) => fetch(`${site.url}/topics/${path}`, { headers: site.headers });
const write = async (topic: string, record: object) =>
  (await site.admin<{ version?: string }>("POST", `/topics/${topic}/records`, record)).version;

test("lookups have versions, and other reads have them on request", async () => {
  const topic = await site.newTopic(2);
  const keyed = { key: "a", value: 1, partition: 1 };
  const [first, second] = [await write(topic, keyed), await write(topic, keyed)];
  await write(topic, { value: 1, partition: 1 });
  expect(first).not.toBe(second);
  const versions = async (path: string) =>
    (await site.admin<ReadReply>("GET", `/topics/${topic}/${path}`)).records.map(({ version }) => version);
  expect(await versions("records")).toEqual([undefined, undefined, undefined]);
  expect(await versions("records?versions=1")).toEqual([first, second, undefined]);
  expect(await versions("records?key=a")).toEqual([second, first]);
  for (const query of ["", "?key=a", "?value_format=base64"])
    expect(await versions(`latest${query}`)).toEqual([second]);
  const etagOf = async (query: string) => (await get(`${topic}/latest${query}`)).headers.get("etag");
  expect(await Promise.all(["?key=a", "?key=b", ""].map(etagOf))).toEqual([`"${second}"`, '"absent"', null]);

  let tail = "";
  for await (const chunk of (await get(`${topic}/records?follow=1&offset=earliest&versions=1`)).body!)
    if ((tail += Buffer.from(chunk).toString()).includes("}\n")) break;
  expect(tail).toContain(`"version":"${first}"`);
});

test.each([false, true])("a page gets the versions of stored and live records (SSE: %s)", async (blocksWebSockets) => {
  const topic = await site.newTopic();
  const { client } = await site.page(() => ({ topics: [topic] }), { blocksWebSockets });
  const written = [await write(topic, { key: "a", value: 1 })];
  const received: unknown[] = [];
  await new Promise((onCaughtUp) => {
    const options = { from: "earliest", onCaughtUp };
    client.subscribe(topic, (records) => void received.push(...records.map(({ version }) => version)), options);
  });
  written.push(await write(topic, { key: "a", value: 2 }));
  await expect.poll(() => received).toEqual(written);
  expect(new Set(received).size).toBe(2);
});
