import { expect, test } from "vitest";
import { type Header, shownHeader } from "./stored-headers.ts";

test.each<[Header, string, string?]>([
  [["kafka_dlt-original-partition", "\0\0\0\x02"], "2", "int32"],
  [["kafka_dlt-original-offset", "\0".repeat(8)], "0", "int64"],
  [["kafka_original-offset", "ACAAAAAAAP8=", "base64"], String(2n ** 53n + 255n), "int64"],
  [["kafka_dlt-original-offset", "1234"], "1234"],
  [["kafka_dlt-original-offset", null], "null"],
  [["x-original-timestamp", "AAABi8/laAA=", "base64"], "1700000000000", "int64"],
  [["dead-letter-offset", "1234"], "1234"],
  [["other", "\0\0\0\x02"], "\\x00\\x00\\x00\\x02"],
  [["other", "/w==", "base64"], "/w==", "base64"],
])("the header %j is shown as %s", (header, text, encoding) => {
  expect(shownHeader(header)).toEqual({ text, encoding });
});
