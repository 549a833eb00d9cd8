import { expect, test } from "vitest";
import { partText, storedBytes, visibleText } from "./stored-part.ts";

test.each(['{\r\n "a": 1\n}\n', "\uFEFFa\rb", " 1 ", ""])("the text %j is read unchanged", (text) => {
  expect(partText(storedBytes(text, false), "long").text).toBe(text);
});

test("a number is read even if its bytes are valid JSON, and other binary data stays base64", () => {
  expect(partText(storedBytes("1\n", false), "short")).toEqual({ text: "12554", encoding: "short" });
  expect(partText(storedBytes("/w==", true), "short")).toEqual({ text: "/w==", encoding: "base64" });
});

test("control characters other than white space are escaped", () => {
  expect(visibleText("\0\u0007*\r\n\té")).toBe("\\x00\\x07*\r\n\té");
});
