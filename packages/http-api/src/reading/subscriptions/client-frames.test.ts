import { expect, test } from "vitest";
import { parseMessage, readFrame } from "./client-frames.ts";

const SUB = { t: "sub", id: 1, topics: ["t"] };

function problemOf(frame: Record<string, unknown>) {
  const read = readFrame(frame);
  return read.ok ? null : read.problem;
}

test("a message is one object or an array of objects", () => {
  expect(["{}", "[{},{}]"].map(parseMessage)).toEqual([[{}], [{}, {}]]);
  for (const text of ["{", "null", "1", "[[]]", "[{},null]"]) expect(parseMessage(text)).toBeNull();
});

test.each([
  ["credt", /credit\?$/],
  ["sub_records", /hello, .*sub, /],
  [["pong"], /hello, /],
  [undefined, /hello, /],
  ["x".repeat(999), /hello, /],
])("an unknown frame type gets the nearest name, or all of them (%#)", (t, hint) => {
  const problem = problemOf({ ...SUB, t })!;
  expect(problem).toMatchObject({
    status: 422,
    type: expect.stringMatching(/unknown-frame$/),
    hint: expect.stringMatching(hint),
  });
  expect(problem.detail.length).toBeLessThan(100);
});

test.each([
  [{ ...SUB, form: "latest" }, "/form", "record subscription", /from\?$/],
  [{ ...SUB, group: "g", zzzzzz: 1 }, "/zzzzzz", "group subscription", /topics, group/],
  [{ t: "sub", id: 1, view: "cluster", zzzzzz: 1 }, "/zzzzzz", "view subscription", /id, view/],
  [{ t: "ack", id: 1, nxt: "" }, "/nxt", "an ack", /next\?$/],
  [{ t: "pause", zzzzzz: 1 }, "/zzzzzz", "a pause", /t, id/],
  [{ ...SUB, filter: { kye: "a" } }, "/filter/kye", "/filter", /^$/],
  [{ ...SUB, topics: "t" }, "/topics", "array", /^$/],
  [{ t: "unsub" }, "/", "id", /^$/],
])("%j has one error, at %s", (frame, pointer, subject, hint) => {
  const problem = problemOf(frame)!;
  expect(problem.errors).toEqual([{ pointer, detail: expect.stringContaining(subject) }]);
  expect(problem.detail).toContain(pointer);
  expect(problem.hint ?? "").toMatch(hint);
});

test("a sub frame with both topics and a view gets other advice than one with neither", () => {
  expect(problemOf({ ...SUB, view: "cluster" })?.hint).toContain("two");
  expect(problemOf({ t: "sub", id: 1 })?.hint).toContain('"topics"');
});
