import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Backoff, parseRecordsFrame, sseEvents } from "../src/index.ts";
import { itemSlices, memberSlices } from "../src/json-slices.ts";

const spaced = (value: unknown) => fc.constantFrom(JSON.stringify(value), JSON.stringify(value, null, 1));

test("properties and items are sliced correctly, whatever their strings contain", async () => {
  const value = fc.jsonValue({ maxDepth: 3 });
  await fc.assert(
    fc.property(
      fc.dictionary(fc.string(), value).chain((object) => fc.tuple(fc.constant(object), spaced(object))),
      ([object, text]) => {
        const members = memberSlices(text, 0);
        expect([...members].map(([name, raw]) => [name, JSON.parse(raw)])).toEqual(
          Object.entries(JSON.parse(text) as typeof object),
        );
      },
    ),
  );
  await fc.assert(
    fc.property(
      fc.array(value).chain((list) => spaced(list)),
      (text) => {
        expect(itemSlices(text, 0).map((raw) => JSON.parse(raw) as unknown)).toEqual(JSON.parse(text));
      },
    ),
  );
});

test("a frame's values are sliced as they are level by level", async () => {
  const json = fc.jsonValue({ maxDepth: 2 });
  const record = fc.record({ before: json, v: json, k: fc.string(), after: json });
  const frame = fc.record({ before: json, r: fc.array(record), next: fc.string() });
  await fc.assert(
    fc.property(frame.chain(spaced), (text) => {
      const members = memberSlices(text, 0);
      const items = itemSlices(members.get("r")!, 0).map((item) => memberSlices(item, 0));
      const records = items.map((item) => ({ key: JSON.parse(item.get("k")!) as string, value: item.get("v") }));
      expect(parseRecordsFrame(text)).toMatchObject({ records, next: JSON.parse(members.get("next")!) as string });
    }),
  );
});

test("scanning invalid JSON terminates", async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom("{", "}", "[", "]", '"', "\\", ",", ":", "a", " ") }), (text) => {
      try {
        memberSlices(text, 0);
        parseRecordsFrame(`{"r":${text}`);
      } catch (error) {
        expect(error).toBeInstanceOf(SyntaxError);
      }
      itemSlices(text, 0);
    }),
  );
});

test("a value keeps its digits; text is unescaped; a tombstone is null", () => {
  const frame = `{"t":"records","id":1,"p":2,"r":[{"o":1,"ts":5,"k":"a","v":{"n": 9223372036854775807}},{"o":2,"ts":6,"k":null,"v":"x\\n","enc":"text","size":9},{"o":3,"ts":7,"k_b64":"/w==","h":[["t",null]],"v":null,"tomb":true},{"o":4,"ts":8,"k":null,"v":null}],"next":"2:5@1","hw":5,"lag":0,"gen":3}`;
  const batch = parseRecordsFrame(frame);
  expect(batch).toMatchObject({ topic: null, partition: 2, next: "2:5@1", highWatermark: 5 });
  expect(
    batch.records.map((record) => [
      record.offset,
      record.key,
      record.keyBase64,
      record.value,
      record.encoding,
      record.fullBytes,
    ]),
  ).toEqual([
    [1, "a", false, '{"n": 9223372036854775807}', "json", null],
    [2, null, false, "x\n", "text", 9],
    [3, "/w==", true, null, "json", null],
    [4, null, false, "null", "json", null],
  ]);
});

test("server-sent events do not depend on chunk boundaries", async () => {
  const stream =
    ': hello\r\nretry: 2000\n\nid: e:1\nevent: snap\ndata: {"a":1}\n\ndata: one\ndata: two\n\nevent: nothing\n\n';
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat({ max: stream.length }), { maxLength: 8 }), async (cuts) => {
      const edges = [0, ...cuts.toSorted((a, b) => a - b), stream.length];
      const chunks = edges.slice(1).map((to, index) => Buffer.from(stream.slice(edges[index], to)));
      const events = await Array.fromAsync(sseEvents(ReadableStream.from(chunks)));
      expect(events).toEqual([
        { type: "snap", data: '{"a":1}', id: "e:1" },
        { type: "message", data: "one\ntwo", id: "e:1" },
      ]);
    }),
  );
});

test("server-sent events keep their text, however their lines end and their bytes are split", async () => {
  const line = fc.string({ unit: fc.constantFrom("a", " ", ":", "é", "😀", "\u2028", "data: ") });
  const event = fc.record({ type: fc.constantFrom("snap", "rows"), lines: fc.array(line, { minLength: 1 }) });
  await fc.assert(
    fc.asyncProperty(fc.array(event), fc.constantFrom("\n", "\r\n"), fc.nat(40), async (sent, end, extraBytes) => {
      const lines = sent.flatMap(({ type, lines: data }, id) => [
        `event:${type}`,
        "database: ignored",
        ...data.map((text) => `data: ${text}`),
        `id: ${id}`,
        "",
      ]);
      const bytes = Buffer.from([...lines, "data: unfinished", ""].join(end));
      const size = 1 + extraBytes;
      const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
        bytes.subarray(at * size, (at + 1) * size),
      );
      expect(await Array.fromAsync(sseEvents(ReadableStream.from(chunks)))).toEqual(
        sent.map(({ type, lines: data }, id) => ({ type, data: data.join("\n"), id: `${id}` })),
      );
    }),
    { numRuns: 30 },
  );
});

test("an id in a block without data applies to the next event", async () => {
  const body = ReadableStream.from([Buffer.from("id: 1\ndata: a\n\nid: 2\n\ndata: b\n\n")]);
  expect((await Array.fromAsync(sseEvents(body))).map(({ id }) => id)).toEqual(["1", "2"]);
});

test("an endless server-sent line is rejected, and its stream is cancelled", async () => {
  const cancelled = Promise.withResolvers<void>();
  const endless = new ReadableStream<Uint8Array<ArrayBuffer>>({
    start: (controller) => controller.enqueue(Buffer.from("data: ")),
    pull: (controller) => controller.enqueue(Buffer.alloc(100, "x")),
    cancel: () => cancelled.resolve(),
  });
  await expect(Array.fromAsync(sseEvents(endless, 1_000))).rejects.toThrow("exceeds 1000 characters");
  await cancelled.promise;
});

test("the backoff doubles from 250 ms to 5 s, minus up to half as jitter", () => {
  const full = new Backoff(() => 1);
  expect(Array.from({ length: 7 }, () => full.nextMs())).toEqual([250, 500, 1000, 2000, 4000, 5000, 5000]);
  const short = new Backoff(() => 0);
  expect(short.nextMs()).toBe(125);
  short.reset();
  expect(short.nextMs()).toBe(125);
});
