import { expect, test } from "vitest";
import { requestId } from "./request-id.ts";

test("request ids do not repeat, so that one finds a single request in the log", () => {
  const ids = Array.from({ length: 50_000 }, requestId);
  expect(new Set(ids).size).toBe(ids.length);
});
