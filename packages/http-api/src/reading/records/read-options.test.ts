import { expect, test } from "vitest";
import { positionsAt } from "../../../test/log-records.ts";
import { MemoryEngine } from "../../../test/memory-engine.ts";
import { rejectionOf } from "../../../test/rejection.ts";
import { finish, stopClock } from "../../../test/stopped-clock.ts";
import { cursorAt } from "../reader/reader-state.ts";
import { findTopicToRead, readOptions, rejectBoundedParameters, TOO_LONG_ID } from "./read-options.ts";

type Query = Parameters<typeof readOptions>[0];
type Context = Partial<Parameters<typeof readOptions>[1]>;

function optionsOf(query: Query, context: Context = {}) {
  const engine = new MemoryEngine();
  engine.create("t", 2);
  const defaults = { partition: null, fallback: "latest", prefer: undefined, resume: undefined } as const;
  return readOptions(query, { topic: engine.topic("t")!, ...defaults, ...context });
}

test.each<[Query, Context, object]>([
  [{}, {}, { partitions: [0, 1], whole: true, start: { from: "latest" }, strict: true, until: null, waitMs: 0 }],
  [{}, {}, { limit: 500, bytes: 1_048_576, isolation: "committed", format: "auto" }],
  [{ partitions: "1,0,1" }, {}, { partitions: [1, 0], whole: false }],
  [{ cursor: "0:4,1:5" }, { partition: 0 }, { partitions: [0], whole: false, start: cursorAt(positionsAt(4)) }],
  [{ cursor: "7:4~former" }, {}, { start: cursorAt(positionsAt()) }],
  [{ offset: "3" }, { resume: "" }, { start: cursorAt(positionsAt(3, 3)) }],
  [{ offset: "3" }, { resume: "0:9" }, { start: cursorAt(positionsAt(9)) }],
  [{ timestamp: "1234" }, {}, { start: { from: "timestamp", timestampMs: 1_234 } }],
  [{ timestamp: "1970-01-02" }, {}, { start: { timestampMs: 86_400_000 } }],
  [{ since: "99999d" }, {}, { start: { timestampMs: 0 } }],
  [{ wait: "2m", isolation: "uncommitted" }, { prefer: "wait=1" }, { waitMs: 60_000, isolation: "uncommitted" }],
  [{}, { prefer: "wait=25" }, { waitMs: 25_000 }],
  [{}, { prefer: "respond-async, wait=3" }, { waitMs: 3_000 }],
  [{}, { prefer: "await=3" }, { waitMs: 0 }],
])("%j with %j is interpreted (%#)", (query, context, expected) => {
  expect(optionsOf(query, context)).toMatchObject(expected);
});

test.each([{ since: "2h" }, { timestamp: "2h" }])("%j starts that long ago", (query) => {
  stopClock();
  expect(optionsOf(query).start).toEqual({ from: "timestamp", timestampMs: Date.now() - 7_200_000 });
});

test.each<[Query, Context, number, string]>([
  [{ partitions: "0" }, { partition: 0 }, 422, "partitions"],
  [{ partitions: "2" }, {}, 404, "2"],
  [{ cursor: "2:0" }, {}, 404, "2"],
  [{ offset: "1", since: "1h" }, {}, 422, "since"],
  [{ offset: String(2 ** 53) }, {}, 422, "offset"],
  [{ timestamp: "soon" }, {}, 422, "timestamp"],
  [{}, { resume: "x" }, 422, "Last-Event-ID"],
  [{}, { resume: TOO_LONG_ID }, 422, "partitions"],
])("%j with %j is rejected with %i, naming %s", async (query, context, status, name) => {
  expect(await rejectionOf(() => optionsOf(query, context))).toMatchObject({
    status,
    detail: expect.stringContaining(name),
  });
});

test.each(["until", "limit", "wait"])("a tail rejects %s", (name) => {
  expect(() => rejectBoundedParameters({ [name]: 1 })).toThrow(name);
});

test.each([
  [{ partition: 1 }, {}],
  [{}, { partitions: "0,1" }],
])("a read of %j %j waits for a new partition", async (params, query) => {
  stopClock();
  const engine = new MemoryEngine();
  engine.create("t", 1);
  setTimeout(() => engine.grow(engine.byName.get("t")!, 2), 10);
  expect(
    (await finish(findTopicToRead(engine, { params: { topic: "t", ...params }, query }), 10)).partitions,
  ).toHaveLength(2);
});
