import { expect, test } from "vitest";
import { writerNameOf } from "./writer-name.ts";

test.each([
  [{ "user-agent": "curl/8.5.0" }, "curl"],
  [{ "user-agent": "Mozilla/5.0 (X11)", origin: "https://shop.example" }, "https://shop.example"],
  [{ "user-agent": "Mozilla/5.0 (X11)", origin: "null" }, "Browser"],
  [{ "user-agent": "x".repeat(500) }, "x".repeat(100)],
  [{}, ""],
])("a writer is named by its origin or its product (%#)", (headers, name) => {
  expect(writerNameOf(headers)).toBe(name);
});
