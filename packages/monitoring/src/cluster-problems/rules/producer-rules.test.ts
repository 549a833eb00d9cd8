import { expect, test } from "vitest";
import { ProducerRules } from "./producer-rules.ts";

const WRITER = { id: "1/0", topic: "photos", client_id: "uploader", user: "", rate: 0, rejection: "MESSAGE_TOO_LARGE" };

/** Takes the counter at intervals of five seconds, and returns each time's first line of evidence. */
function evidenceOf(counters: readonly number[]): unknown[] {
  const rules = new ProducerRules();
  return counters.map((rejected, at) => [...rules.findings([{ ...WRITER, rejected }], at * 5_000)][0]?.evidence[0]);
}

test("PB29: rejections are reported from 10 s until a minute after the last, and then counted from zero", () => {
  const lines = evidenceOf([1, 2, 3, ...Array<number>(12).fill(3), 4, 6, 8]);
  const line = (count: number) => `The leaders rejected ${count} writes with MESSAGE_TOO_LARGE`;
  expect(lines).toEqual([undefined, undefined, ...Array(12).fill(line(3)), undefined, undefined, undefined, line(5)]);
});

test("PB29: one burst, or a counter that a restarted gateway finds, is not reported", () => {
  expect(new Set(evidenceOf(Array<number>(30).fill(700)))).toEqual(new Set([undefined]));
});
