/** One result in each encoding. The expected text follows ksqlDB's REST API and the manual's page on `POST /sql`. */
import { createParser } from "eventsource-parser";
import { expect, test } from "vitest";
import { SqlError } from "../language/errors.ts";
import type { Notice, QueryEvent, QueryResult } from "../queries/query-result.ts";
import { arrayEncoding, delimitedEncoding, messageEncoding, webSocketEncoding } from "./ksql-encodings.ts";
import { type ResultEncoding, sendResult } from "./result-encoding.ts";
import { csvEncoding, ndjsonEncoding, sseEncoding } from "./sql-encodings.ts";

const COLUMNS = [
  { name: "N", type: { kind: "INTEGER" }, fromKey: null },
  { name: "id", type: { kind: "STRING" }, fromKey: 0 },
  { name: "TAGS", type: { kind: "ARRAY", item: { kind: "BOOLEAN" } }, fromKey: null },
] as const;
const row = (n: number | null, id: string, tags: boolean[] | null) => {
  return { values: [n, id, tags], key: `key ${id}`, isDeleted: n === null };
};
const notice = (reason: Notice["reason"], count: number): Notice => ({ reason, message: `${count} ${reason}.`, count });
const EVENTS: QueryEvent[] = [
  { type: "rows", rows: [row(1, "a", [true, false]), row(null, 'b"', null)] },
  { type: "notice", notice: notice("late", 2) },
  { type: "notice", notice: notice("nothing_joined", 3) },
  { type: "rows", rows: [row(4, "c", [])] },
  { type: "notice", notice: notice("late", 5) },
  { type: "notice", notice: notice("null_key", 6) },
];
const ARRAYS = [
  [1, "a", [true, false]],
  [null, 'b"', null],
  [4, "c", []],
];
const MESSAGES = ARRAYS.map((columns, at) => ({ row: { columns, ...(at === 1 && { tombstone: true }) } }));

async function send(encode: (result: QueryResult) => ResultEncoding, kind: QueryResult["kind"], error?: SqlError) {
  async function* events() {
    yield* EVENTS;
    if (error !== undefined) throw error;
  }
  const result: QueryResult = { id: "q7", kind, columns: COLUMNS, events: events(), close() {} };
  const sent = { text: "", messages: [] as string[], marks: {} as Record<string, string>, isBroken: false };
  const sink = {
    send: async (messages: readonly string[]) => void sent.messages.push(...messages.filter(Boolean)),
    end: (last = "") => void (sent.text = sent.messages.join("") + last),
    mark: (header: string, reasons: string) => void (sent.marks[header] = reasons),
    breakOff: () => void (sent.isBroken = true),
  };
  await sendResult(result, encode(result), sink, {
    signal: new AbortController().signal,
    onError: () => expect.unreachable(),
  });
  return sent;
}

const parsed = (text: string): unknown => JSON.parse(text);
const lines = (text: string) => text.trimEnd().split("\n").map(parsed);

test("/query-stream has a header, the rows and the error, and headers name the reasons of the notices", async () => {
  const header = {
    queryId: "q7",
    columnNames: ["N", "id", "TAGS"],
    columnTypes: ["INTEGER", "STRING", "ARRAY<BOOLEAN>"],
  };
  const { text, marks } = await send(delimitedEncoding, "table");
  expect(lines(text)).toEqual([header, ...ARRAYS]);
  expect(marks).toEqual({ "vitrine-incomplete": "late, null_key" });
  const failed = await send(arrayEncoding, "pull", new SqlError("busy", undefined, "notReady"));
  expect(parsed(failed.text)).toEqual([
    header,
    ...ARRAYS,
    { "@type": "generic_error", error_code: 50302, message: "busy" },
  ]);
});

test.each([
  ["table", 3, "", "Limit Reached"],
  ["table", 4, "", "Query Completed"],
  ["pull", 3, " KEY", "Incomplete result: 5 late. 6 null_key."],
] as const)("/query ends a %s result with the limit %i", async (kind, limit, keyword, finalMessage) => {
  const header = { queryId: "q7", schema: `\`N\` INTEGER, \`id\` STRING${keyword}, \`TAGS\` ARRAY<BOOLEAN>` };
  const { text } = await send((result) => messageEncoding(result, limit), kind);
  expect(parsed(text)).toEqual([{ header }, ...MESSAGES, { finalMessage }]);
});

test("a WebSocket gets the fields, and one message for each row", async () => {
  const [fields, ...rows] = (await send(webSocketEncoding, "table")).messages.map(parsed);
  expect(fields).toMatchObject(COLUMNS.map(({ name, type }) => ({ name, schema: { type: type.kind } })));
  expect(rows).toEqual(MESSAGES);
});

test.each(["table", "pull"] as const)("NDJSON repeats a notice only at the end of a pull query: %s", async (kind) => {
  expect(lines((await send(ndjsonEncoding, kind)).text)).toEqual([
    { N: 1, id: "a", TAGS: [true, false] },
    { N: null, id: 'b"', TAGS: null, "@deleted": true },
    { "@notice": notice("late", 2) },
    { "@notice": notice("nothing_joined", 3) },
    { N: 4, id: "c", TAGS: [] },
    ...(kind === "pull" ? [{ "@notice": notice("late", 5) }] : []),
    { "@notice": notice("null_key", 6) },
  ]);
});

test("server-sent events have each batch's keys and deleted positions, and the row count", async () => {
  const events: unknown[] = [];
  const parser = createParser({ onEvent: ({ event, data }) => events.push([event, parsed(data)]) });
  parser.feed((await send(sseEncoding, "table")).text);
  const columns = [
    { name: "N", type: "INTEGER", is_key: false },
    { name: "id", type: "STRING", is_key: true },
    { name: "TAGS", type: "ARRAY<BOOLEAN>", is_key: false },
  ];
  expect(events).toEqual([
    ["columns", { query_id: "q7", kind: "table", columns }],
    ["rows", { rows: ARRAYS.slice(0, 2), keys: ["key a", 'key b"'], deleted: [1] }],
    ["notice", notice("late", 2)],
    ["notice", notice("nothing_joined", 3)],
    ["rows", { rows: ARRAYS.slice(2), keys: ["key c"] }],
    ["notice", notice("late", 5)],
    ["notice", notice("null_key", 6)],
    ["end", { rows: 3 }],
  ]);
});

test("CSV has a column for tombstones and a full line for each loss, and an error breaks it off", async () => {
  expect((await send(csvEncoding, "table")).text.split("\r\n")).toEqual([
    '\uFEFF"N","id","TAGS","@deleted"',
    '1,"a","[true,false]",false',
    ',"b""",,true',
    '"# Incomplete result: 2 late.",,,',
    '4,"c","[]",false',
    '"# Incomplete result: 6 null_key.",,,',
    "",
  ]);
  expect(await send(csvEncoding, "pull", new SqlError("failed"))).toMatchObject({ text: "", isBroken: true });
});
