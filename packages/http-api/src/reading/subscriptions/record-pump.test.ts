import { describe, expect, test } from "vitest";
import { append, type RecordSpec, repeated } from "../../../test/log-records.ts";
import { memorySession, recordsOf, typesOf } from "../../../test/session-client.ts";
import { advance, settle } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import type { SessionHost } from "./session.ts";

const SUB = { t: "sub", id: 1, topics: [TOPIC], from: "earliest" };
const wire = (o: number) => ({ o, ts: 9, k: null, v: 1 });
const RECORD_CHARS = JSON.stringify(wire(0)).length;
const cursorAt = (position: string): unknown => expect.stringMatching(`^${position}~[\\w-]{6}$`);
const credit = (amounts: object) => ({ t: "credit", id: 1, ...amounts });

describe.each(["its own consumer", "the shared tail"])("a subscription that reads from %s", (source) => {
  /** `logs` has the records of each partition. `frames` are those after `subbed`. */
  async function subscribe(terms: object, ...logs: (number | readonly RecordSpec[])[]) {
    const server = memorySession(Math.max(1, logs.length));
    for (const [partition, records] of logs.entries()) append(server.engine, records, partition);
    if (source === "the shared tail") await server.connect().send(SUB);
    server.client.session.receive([{ ...SUB, ...terms }]);
    await settle();
    const messages = server.client.messages.slice(1);
    const write = (records: number | readonly RecordSpec[]) => {
      append(server.engine, records);
      return server.client.received();
    };
    return { ...server, write, messages, frames: server.client.take().slice(1) };
  }

  test("gets exactly its record credit, with the position and lag after each frame", async () => {
    const { client, frames, messages } = await subscribe({ credit: { records: 2, bytes: 9_999 } }, 3);
    const head = { t: "records", id: 1, p: 0, hw: 3 };
    expect(frames).toEqual([{ ...head, r: [wire(0), wire(1)], next: cursorAt("0:2@0"), lag: 1 }]);
    expect(JSON.parse(messages[0]!)).toEqual(frames[0]);
    expect(await client.send(credit({ bytes: 1 }))).toEqual([]);
    expect(await client.send(credit({ records: 5 }))).toEqual([
      { ...head, r: [wire(2)], next: cursorAt("0:3@0"), lag: 0 },
      { t: "caught_up", id: 1, next: cursorAt("0:3@0") },
    ]);
  });

  test.each([
    [{ records: 3, bytes: 9_999 }, 3, 1],
    [{ records: 4, bytes: 9_999 }, 4, 2],
    [{ records: 9, bytes: 2 * RECORD_CHARS }, 2, 1],
    [{ records: 9, bytes: 2 * RECORD_CHARS + 1 }, 3, 1],
    [{ records: 9, bytes: 180 }, 4, 2],
  ])("shares the credit %j among partitions: %i records in %i frames", async (given, records, count) => {
    const { frames } = await subscribe({ credit: given }, 3, 3);
    expect([recordsOf(frames).length, frames.length]).toEqual([records, count]);
  });

  test("continues once the byte credit is positive again", async () => {
    const { client, messages } = await subscribe({ credit: { records: 9, bytes: 1 } }, 3);
    expect(await client.send(credit({ bytes: messages[0]!.length - 1 }))).toEqual([]);
    expect(recordsOf(await client.send(credit({ bytes: 1 })))).toEqual(["0:1"]);
  });

  test("gets a backlog without delay, in messages of about 128 KiB", async () => {
    const large = { value: "x".repeat(70_000) };
    const { messages, write } = await subscribe({ max_wait_ms: 1_000 }, repeated(5, large));
    expect(messages.map((text) => text.split(large.value).length - 1)).toEqual([2, 2, 1, 0]);
    for (const offset of [5, 6, 7]) expect(recordsOf(await write([large]))).toEqual([`0:${offset}`]);
  });

  test("gets one message per max_wait_ms on average, but the first after a pause at once (TL15)", async () => {
    const { client, write } = await subscribe({ max_wait_ms: 1_000 });
    const frames = [await write(1), await write(1), await write(1), await write(1)];
    expect(frames.map(recordsOf)).toEqual([["0:0"], ["0:1"], [], []]);
    await advance(890);
    expect(client.take()).toEqual([]);
    await advance(10);
    expect(recordsOf(client.take())).toEqual(["0:2", "0:3"]);
    await advance(897);
    expect(recordsOf(await write(1))).toEqual(["0:4"]);
    expect(recordsOf(await client.send({ t: "seek", id: 1, from: "0:4", gen: 1 }))).toEqual(["0:4"]);
  });

  test.each([
    [{}, { key: "k".repeat(100), value: "v".repeat(200), headers: { a: "h".repeat(400), b: null } }, 700],
    [{}, { value: null, headers: { a: "h".repeat(400) } }, 400],
    [{ preview: 300 }, { value: "v".repeat(900) }, 300],
  ])("with %j, retries a record that exceeds the socket's room every 100 ms (TL16)", async (terms, record, bytes) => {
    const { client, write } = await subscribe(terms);
    client.writer.roomBytes = bytes - 1;
    expect(recordsOf(await write([{}, record]))).toEqual(["0:0"]);
    await advance(100);
    client.writer.roomBytes = bytes;
    await advance(90);
    expect(client.take()).toEqual([]);
    await advance(10);
    expect(typesOf(client.take())).toEqual(["records", "caught_up"]);
  });

  test("gets a preview only of longer values, whatever other readers get", async () => {
    const { frames } = await subscribe(
      { preview: 16 },
      [16, 17].map((length) => ({ value: "1".repeat(length) })),
    );
    const preview = { ...wire(1), v: "1".repeat(16), enc: "text", size: 17 };
    expect(frames[0]!["r"]).toEqual([{ ...wire(0), v: 1_111_111_111_111_111 }, preview]);
  });

  test("gets a sample at its rate, and a gap from the first skipped record", async () => {
    const { frames, write } = await subscribe({ mode: "sample", max_rate: 8 }, 5);
    expect(frames[0]).toEqual({ t: "gap", id: 1, p: 0, from: 2, to: 5, reason: "sampled", next: cursorAt("0:5@0") });
    expect(recordsOf(frames)).toEqual(["0:0", "0:1"]);
    await advance(125);
    expect(typesOf(await write(1))).toEqual(["records", "caught_up"]);
  });

  test("gets its cursor once a second while its filter matches nothing", async () => {
    const { frames, write } = await subscribe({ filter: { header: { name: "a", value: "b" } } }, [
      {},
      { headers: { a: "b" } },
    ]);
    expect(recordsOf(frames)).toEqual(["0:1"]);
    await advance(999);
    expect(typesOf(await write(1))).not.toContain("records");
    await advance(1);
    expect((await write(1))[0]).toMatchObject({ t: "records", r: [], next: cursorAt("0:4@0") });
  });

  test("gets the gen of its last seek in every frame, and the log start once records were deleted", async () => {
    const { client, engine } = await subscribe({}, 3);
    engine.log(0).start = 2;
    expect(await client.send({ t: "seek", id: 1, from: "0:1", gen: 7 })).toMatchObject([
      { t: "gap", from: 1, to: 2, reason: "retention", gen: 7 },
      { t: "records", log_start: 2, gen: 7 },
      { t: "caught_up", gen: 7 },
    ]);
    expect((await client.send({ t: "seek", id: 1, from: "0:2", gen: 8 })).map(({ gen }) => gen)).toEqual([8, 8]);
  });
});

describe("with schemas", () => {
  /** The registry takes 10 ms to drop the leading zero byte. The record at offset 0 has no schema. */
  async function subscribe(terms: object) {
    const { engine, connect, host } = memorySession();
    append(engine, [{}, ...[1, 2, 3].map((at) => ({ key: `\0"k${at}"`, value: `\0"v${at}"` }))]);
    const decoded: unknown[] = [];
    const decode = async (_topic: string, values: readonly Uint8Array[]) => {
      const texts = values.map((value) => Buffer.from(value.subarray(1)).toString());
      decoded.push(...texts.map((text) => text.slice(1, -1)));
      await new Promise((resolve) => setTimeout(resolve, 10));
      return texts.map((json) => ({ json }));
    };
    const context = { ...host.context, schemas: async () => ({ decode }) } as unknown as SessionHost["context"];
    const client = connect({ context });
    await client.send({ ...SUB, value_format: "schema", ...terms });
    const values = async () => {
      await advance(60, 10);
      return client.take().flatMap(({ r = [] }) => (r as { v: unknown }[]).map(({ v }) => v));
    };
    return { client, decoded, values };
  }

  test.each([
    { records: 2, bytes: 9_999 },
    { records: 9, bytes: 46 },
  ])("only the records within %j are decoded", async (given) => {
    const { client, decoded, values } = await subscribe({ credit: given });
    expect([await values(), decoded]).toEqual([
      [1, "v1"],
      ["k1", "v1"],
    ]);
    await client.send(credit({ records: 9, bytes: 9_999 }));
    expect(await values()).toEqual(["v2", "v3"]);
  });

  test("only the records that match a filter are decoded", async () => {
    const { decoded, values } = await subscribe({ filter: { key: '\0"k2"' } });
    expect([await values(), decoded]).toEqual([["v2"], ["k2", "v2"]]);
  });

  test.each([{}, { filter: { key_prefix: "\0" } }])(
    "with %j, a seek discards the batch that is being decoded (RD7)",
    async (terms) => {
      const decodedValues = ["v1", "v2", "v3", "v3"];
      const { client, values, decoded } = await subscribe(terms);
      await client.send({ t: "seek", id: 1, from: "0:3", gen: 1 });
      expect([await values(), decoded.filter((text) => String(text).startsWith("v"))]).toEqual([["v3"], decodedValues]);
    },
  );
});
