import { setImmediate as nextTurn } from "node:timers/promises";
import { BUDGET_MS, BUSY, interruptAfter, OVER_BUDGET, withinBudget } from "@vitrine/formats/budget";
import { expect, test } from "vitest";
import { schemaSource } from "./schema-source.ts";
import { schemaWork } from "./schema-work.ts";

const work = (owner: string, type: "AVRO" | "JSON", schema: unknown) =>
  ({ owner, task: "encode", schema: schemaSource(type, JSON.stringify(schema), []) }) as const;

test("SR60 an endless loop and a backtracking pattern are interrupted", () => {
  expect(interruptAfter(60_000, () => {})).toBeNull();
  expect(interruptAfter(5, () => void /^(a+)+$/.test(`${"a".repeat(60)}b`))).not.toBeNull();
  expect(() => interruptAfter(60_000, () => void JSON.parse("{"))).toThrow(SyntaxError);
});

test("SR61 a timeout counts against the input only if the input had its CPU time", () => {
  const after = (...usedMs: (number | null)[]) => withinBudget(() => usedMs.shift() ?? null);
  expect(after(null)).toBeNull();
  expect(after(BUDGET_MS)).toBe(OVER_BUDGET);
  expect(after(BUDGET_MS / 10, null)).toBeNull();
  expect(after(BUDGET_MS / 10, BUDGET_MS)).toBe(OVER_BUDGET);
  expect(after(BUDGET_MS / 10, BUDGET_MS / 2)).toBe(BUSY);
});

test("SR60 a long job yields to the event loop and to other jobs, and keeps its order", async () => {
  const numbers = Array.from({ length: 13_000 }, (_, at) => String(at));
  const finished: string[] = [];
  const long = schemaWork.run(work("a", "JSON", { type: "integer" }), numbers).finally(() => finished.push("long"));
  await Promise.all([
    schemaWork.run(work("a", "JSON", { type: "integer" }), ["1"]).then(() => finished.push("same owner")),
    nextTurn().then(() => finished.push("event loop")),
  ]);
  expect((await long).map((outcome) => ("bytes" in outcome ? String(outcome.bytes) : outcome))).toEqual(numbers);
  expect(finished.at(-1)).toBe("long");
});

test("SR60 a small value that needs more steps than run without a timer gets the same result", async () => {
  const fields = Array.from({ length: 100 }, (_, at) => `int32 f${at} = ${at + 1};`).join(" ");
  const schema = schemaSource(
    "PROTOBUF",
    `syntax = "proto3"; message M { repeated W w = 1; } message W { ${fields} }`,
    [],
  );
  const withItems = (count: number) => Buffer.from(`00${"0a00".repeat(count)}`, "hex");
  const decode = (counts: number[]) => schemaWork.run({ owner: "c", task: "decode", schema }, counts.map(withItems));
  await decode([0]);
  const decoded = (await decode([1, 200, 2])).map((one) => ("json" in one ? (JSON.parse(one.json) as object) : one));
  expect(decoded).toMatchObject([1, 200, 2].map((length) => ({ w: { length } })));
});

test("SR60 SR62 a large value gets the same results from a thread, and its error is short", async () => {
  const text = "x".repeat(3_000_000);
  const schema = { type: "record", name: "R", fields: [{ name: "a", type: "string", default: "" }] };
  const [good, bad] = await schemaWork.run(work("b", "AVRO", schema), [`{"a":"${text}"}`, `{"${text}":1}`]);
  expect(good !== undefined && "bytes" in good && good.bytes.length).toBe(text.length + 4);
  expect(bad !== undefined && "fault" in bad && bad.fault.length).toBeLessThan(1_100);
});

test("SR60 batches that follow each other without a pause still yield to the event loop", async () => {
  const numbers = work("batches", "JSON", { type: "integer" });
  await schemaWork.run(numbers, ["1"]);
  const turn = { hasPassed: false };
  void nextTurn().then(() => (turn.hasPassed = true));
  for (let batches = 0; batches < 100_000 && !turn.hasPassed; batches++) await schemaWork.run(numbers, ["1", "2"]);
  expect(turn.hasPassed).toBe(true);
});
