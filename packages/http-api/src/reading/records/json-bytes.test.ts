import { isUtf8 } from "node:buffer";
import { expect, test } from "vitest";
import { JsonBytes, pieceOf } from "./json-bytes.ts";

test("a string with any byte at any position is written as JSON.stringify would, or not at all", () => {
  const values = Array.from({ length: 256 * 7 }, (_, at) =>
    Buffer.from("abcdefg").fill(at % 256, at >> 8, (at >> 8) + 1),
  );
  const written = values.map((value) => {
    const to = new JsonBytes(0);
    return `${to.string(value)} ${to.toString()}`;
  });
  expect(written).toEqual(
    values.map((value) => (isUtf8(value) ? `true ${JSON.stringify(value.toString())}` : "false ")),
  );
});

test("the output is the same for every initial capacity", () => {
  for (let capacity = 0; capacity < 80; capacity++) {
    const to = new JsonBytes(capacity);
    to.raw(pieceOf("12345678\n"));
    const encodings = ["[1,\r\n2]\n", "[12345678]", "plain text"].map((text) => to.value(Buffer.from(text), "auto"));
    to.text("éééééé");
    to.integer(Number.MIN_SAFE_INTEGER);
    expect(to.bytes().toString()).toBe('12345678\n[1,  2] [12345678]"plain text"éééééé-9007199254740991');
    expect(encodings).toEqual(["inexact-json", "json", "text"]);
  }
});
