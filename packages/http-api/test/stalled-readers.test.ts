/** What HTTP clients that stop reading cost the server and the other readers (TL21). */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import type { ReadReply } from "@vitrine/api";
import { buildBatch } from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "./harness.ts";
import { range } from "./write-fixtures.ts";

const MIB = 2 ** 20;
const RECORDS = 120;
/** Larger than the operating system's buffers. */
const PAGE = "/topics/t/records?max_bytes=16000000";

async function setUp(stalledMs: number) {
  const { engine, app } = await serve({ limits: { unsent: { totalBytes: 8 * MIB, stalledMs } } });
  engine.create("t");
  const batch = buildBatch([{ key: null, value: Buffer.from(`"${"x".repeat(100_000)}"`), timestampMs: 1 }]);
  for (const _ of range(RECORDS)) engine.store("t", batch);
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  /** Resolves with the headers, and reads no further. */
  const open = async (path: string) => {
    const request = get(base + path, { agent: false }).on("error", () => {});
    onTestFinished(() => void request.destroy());
    return ((await once(request, "response")) as [IncomingMessage])[0].on("error", () => {});
  };
  const read = async (path: string) => (await json(await open(path))) as ReadReply;
  return { unsent: app.unsent, open, read };
}

test.each(["at once", "in turn"])("stalled readers that arrive %s share a budget, and others continue", async (how) => {
  const { unsent, open, read } = await setUp(Infinity);
  const stalled: IncomingMessage[] = [];
  if (how === "at once") stalled.push(...(await Promise.all(range(10).map(() => open(PAGE)))));
  else for (const _ of range(10)) stalled.push(await open(PAGE));
  expect(stalled.reduce((sum, { headers }) => sum + Number(headers["content-length"]), 0)).toBeLessThan(18 * MIB);

  const offsets: number[] = [];
  for (let cursor = "0:0"; offsets.length < RECORDS;) {
    const { records, next } = await read(`${PAGE}&cursor=${cursor}`);
    offsets.push(...records.map(({ offset }) => offset));
    cursor = next;
  }
  expect(offsets).toEqual(range(RECORDS));

  for (const response of stalled) response.destroy();
  await expect.poll(() => unsent.total).toBe(0);
  expect((await read(PAGE)).records).toHaveLength(RECORDS);
});

test("a stalled page is aborted while memory is short", async () => {
  const { unsent, open } = await setUp(100);
  const response = await open(PAGE);
  await expect.poll(() => [unsent.closedResponseCount, unsent.total]).toEqual([1, 0]);
  await expect(json(response)).rejects.toThrow("aborted");
});

test("stalled tails are aborted until the rest fit", async () => {
  const { unsent, open } = await setUp(100);
  await Promise.all(
    range(12).map(() => open("/topics/t/records?follow=1&offset=earliest&accept=application/x-ndjson")),
  );
  await expect.poll(() => unsent.closedResponseCount, { timeout: 30_000 }).toBeGreaterThan(0);
  await expect.poll(() => unsent.total).toBeLessThanOrEqual(8 * MIB);
});
