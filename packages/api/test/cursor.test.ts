import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isInTopic } from "@vitrine/core";
import {
  formatCursor,
  formatEventCursor,
  formatPosition,
  mergeCursor,
  parseCursor,
  parseEventCursor,
  parseView,
  viewName,
} from "../src/index.ts";

const topicId = fc.stringMatching(/^[A-Za-z0-9_-]{22}$/);
const position = fc.record(
  {
    offset: fc.nat({ max: Number.MAX_SAFE_INTEGER }),
    epoch: fc.integer({ min: -1, max: 2 ** 31 - 1 }),
    topic: fc.constantFrom("dW5kX2", "------"),
  },
  { requiredKeys: ["offset", "epoch"] },
);
const cursors = fc
  .array(fc.tuple(fc.nat({ max: 9_999 }), position), { minLength: 1, maxLength: 20 })
  .map((pairs) => new Map(pairs));

test("a cursor round-trips through its text form", async () => {
  await fc.assert(
    fc.property(cursors, (cursor) => {
      expect(parseCursor(formatCursor(cursor))).toEqual(new Map([...cursor].toSorted(([a], [b]) => a - b)));
    }),
  );
});

test("a cursor ends with one topic id prefix, and matches only that topic", async () => {
  const bare = cursors.map((cursor) => new Map([...cursor].map(([p, { offset, epoch }]) => [p, { offset, epoch }])));
  await fc.assert(
    fc.property(bare, topicId, topicId, (cursor, id, other) => {
      const text = formatCursor(cursor, id);
      expect(text).toBe(`${formatCursor(cursor)}~${id.slice(0, 6)}`);
      for (const at of parseCursor(text)!.values()) {
        expect(isInTopic(at, id)).toBe(true);
        expect(isInTopic(at, other)).toBe(other.startsWith(id.slice(0, 6)));
      }
      for (const at of parseCursor(formatCursor(cursor))!.values()) expect(isInTopic(at, other)).toBe(true);
    }),
  );
});

test("single positions joined with commas form a valid cursor", async () => {
  await fc.assert(
    fc.property(cursors, topicId, (cursor, id) => {
      const joined = [...cursor].map(([partition, at]) => formatPosition(partition, at, id)).join(",");
      expect(parseCursor(joined)).toEqual(parseCursor(formatCursor(cursor, id)));
    }),
  );
});

test("merging replaces only the given partitions", async () => {
  await fc.assert(
    fc.property(cursors, cursors, (cursor, next) => {
      const merged = mergeCursor(cursor, next);
      for (const [partition, value] of merged) expect(value).toEqual(next.get(partition) ?? cursor.get(partition));
    }),
  );
});

test("an event cursor round-trips through its text form", async () => {
  const cursor = fc.record({
    offset: fc.nat({ max: Number.MAX_SAFE_INTEGER }),
    epoch: fc.nat({ max: 2 ** 31 }),
    run: fc.stringMatching(/^[0-9a-z]{1,16}$/),
    index: fc.nat({ max: Number.MAX_SAFE_INTEGER }),
  });
  await fc.assert(
    fc.property(cursor, (value) => {
      expect(parseEventCursor(formatEventCursor(value))).toEqual(value);
    }),
  );
});

test.each([
  "",
  "0",
  "0:",
  "0:1,",
  "0:1,0:2",
  "0:9007199254740992",
  "0:1@2147483648",
  "a:1",
  "0:-1",
  "0:1@x",
  "0:1@7;1:2",
  "0:1~",
  "0:1~dW5",
  "0:1~dW5kX2!",
  "0:1~dW5kX2~dW5kX2",
  "~dW5kX2",
  "0:1,~dW5kX2",
])("%j is an invalid cursor", (text) => {
  expect(parseCursor(text)).toBeNull();
});

test.each(["e:1", "e:1@2~", "0:1@7", "e:-1@0", "x"])("%j is an invalid event cursor", (text) => {
  expect(parseEventCursor(text)).toBeNull();
});

test.each([
  "clusters",
  "cluster",
  "metrics",
  "events",
  "topics",
  "topic:orders",
  "topic:*",
  "partition:a.b-c_d/12",
  "quorum",
  "node",
])("the view name %s round-trips", (name) => {
  const view = parseView(name);
  expect(view && viewName(view)).toBe(name);
});

test.each(["", "topic:", "partition:orders", "partition:orders/x", "group:"])("%j is an unknown view", (name) => {
  expect(parseView(name)).toBeNull();
});

test("the whole topic id may be appended to a cursor that has its prefix, but no other id", () => {
  const id = "dW5kX2T7SlqN0bYcZ4hPRg";
  expect(parseCursor(`0:1,1:2@3~dW5kX2~${id}`)).toEqual(parseCursor(`0:1,1:2@3~${id}`));
  expect(parseCursor(`0:1~other1~${id}`)).toBeNull();
});
