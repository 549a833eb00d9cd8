import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { newPart, shownText, storedPart, withFormat, withTyped } from "./draft-part.ts";
import { blankDraft, checkDraft, type Draft, envelopeText } from "./envelope.ts";

const text = (typed: string) => newPart("text", typed);
const body = (draft: Partial<Draft>) => envelopeText({ ...blankDraft, ...draft });
const errors = (draft: Partial<Draft>) => checkDraft({ ...blankDraft, ...draft });
const noErrors = { key: null, headers: null, value: null };

test("JSON is sent as typed, with every digit and line break", () => {
  expect(body({ value: newPart("json", '{"id": 9223372036854775807}') })).toBe('{"value":{"id": 9223372036854775807}}');
  expect(body({ value: newPart("json", "[\n1.0] ") })).toBe('{"value_text":"[\\n1.0] "}');
});

test("writes key, headers and partition; headers keep their order, and repeated names become pairs", () => {
  const headers = (...names: string[]) => names.map((name, at) => ({ name, value: text(String(at + 1)) }));
  expect(body({ key: text("7"), headers: headers("a", "a"), value: text("hi"), partition: "2" })).toBe(
    '{"key":"7","headers":[["a","1"],["a","2"]],"partition":2,"value_text":"hi"}',
  );
  expect(body({ headers: headers("b", "1") })).toBe('{"headers":{"b":"1","1":"2"},"value_text":""}');
  expect(body({ key: text("7"), value: newPart("null") })).toBe('{"key":"7","value":null,"tombstone":true}');
});

test("the form reports invalid input, and accepts any stored record", () => {
  expect(errors({ value: newPart("json", "{") }).value).toContain("Invalid JSON");
  expect(errors({ value: newPart("base64", "a b") }).value).toContain("base64");
  expect(errors({ value: newPart("schema", "{}") }).value).toContain("Select a schema");
  expect(errors({ value: newPart("null") }).key).toContain("requires a key");
  expect(errors({ headers: [{ name: "", value: text("") }] }).headers).toContain("Enter a name");
  expect(errors({})).toEqual(noErrors);
  const none = storedPart(null);
  expect(errors({ key: none, value: none, headers: [{ name: "", value: none }] })).toEqual(noErrors);
});

function picker(seed: number) {
  const random = seededRandom(seed);
  const below = (bound: number) => random.nextUint32() % bound;
  return { below, some: <T>(of: readonly T[]) => Array.from({ length: below(7) }, () => of[below(of.length)]!) };
}

test("unedited bytes are sent unchanged, even after switching to base64 and back", () => {
  const { some } = picker(1);
  for (let run = 0; run < 2_000; run++) {
    const hex = some(["00", "0d", "0a", "20", "22", "61", "ff", "c3a9", "efbbbf", "eda080"]).join("");
    const base64 = Buffer.from(hex, "hex").toString("base64");
    const stored = storedPart(base64);
    for (const part of [
      stored,
      withFormat(stored, "base64"),
      withFormat(withFormat(stored, "base64"), stored.format),
    ]) {
      const sent = JSON.parse(body({ key: part, value: part, headers: [{ name: "h", value: part }] })) as {
        [member in "key" | "key_b64" | "value_text" | "value_b64"]?: string;
      } & { headers: string[][] | { h: string } };
      const encode = (plain = "") => Buffer.from(plain).toString("base64");
      expect([
        sent.key_b64 ?? encode(sent.key),
        sent.value_b64 ?? encode(sent.value_text),
        Array.isArray(sent.headers) ? sent.headers[0]![1] : encode(sent.headers.h),
      ]).toEqual([base64, base64, base64]);
    }
  }
});

test("typing changes no line ending outside the edit, and the text area shows what was typed", () => {
  expect(withTyped(text("a\r\nb\nc\rd"), "a\nB\nc\nd").text).toBe("a\r\nB\nc\rd");
  expect(withTyped(text("a\r\nb"), "a\nb\nc").text).toBe("a\r\nb\r\nc");
  const { below, some } = picker(2);
  for (let run = 0; run < 2_000; run++) {
    const before = some(["a", "b", "\r\n", "\n", "\r"]).join("");
    const shown = shownText(before);
    const at = below(shown.length + 1);
    const inserted = withTyped(text(before), `${shown.slice(0, at)}X${shown.slice(at)}`).text;
    expect(inserted.replace("X", "")).toBe(before);
    const typed = shown.slice(0, at) + some(["a", "\n"]).join("") + shown.slice(at + below(3));
    expect(shownText(withTyped(text(before), typed).text)).toBe(typed);
  }
});
