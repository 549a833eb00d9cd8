import { expect, test } from "vitest";
import { acceptedType } from "./negotiation.ts";

const OFFERED = ["application/json", "text/plain", "text/csv"];

test.each<[string | undefined, string | undefined, string?]>([
  [undefined, "application/json"],
  ["TEXT/CSV", "text/csv"],
  ["text/*", "text/plain"],
  ["*/*, text/csv", "text/csv"],
  ["image/png, text/csv, text/plain", "text/csv"],
  ["text/plain;q=0.25, text/csv; v=1; q=0.5", "text/csv"],
  ["text/plain; v=1; q=0.9, text/csv", "text/csv"],
  ["text/csv; seq=0", "text/csv"],
  ["*/*; charset=utf-8", "application/json"],
  // Java's HttpURLConnection.
  ["text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2", "application/json"],
  ["application/*;q=0, */*", "text/plain"],
  ["text/csv;q=0", undefined],
  ["application/json;q=0, */*", "text/plain"],
  ["text/csv;q=0", "text/csv", "text/csv"],
  ["text/cs, tiff/*,", undefined],
  [`${",".repeat(31)}text/csv`, "text/csv"],
  [`${",".repeat(32)}text/csv`, undefined],
  ["*/*", "text/csv", "text/csv"],
  ["text/plain", "text/plain", "text/csv"],
  ["*/*", undefined, "image/png"],
])("Accept: %s selects %s (override: %s)", (header, type, override) => {
  expect(acceptedType(header, OFFERED, override)).toBe(type);
});
