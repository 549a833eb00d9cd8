import { expect, it } from "vitest";
import { formatVersion, parseVersion } from "./record-version.ts";

it.each([
  { partition: 0, offset: 0, leaderEpoch: -1 },
  { partition: 2 ** 31 - 1, offset: Number.MAX_SAFE_INTEGER, leaderEpoch: 2 ** 31 - 1 },
])("parses the version of %j, with a prefix of the topic id", (record) => {
  const text = formatVersion({ ...record, topicId: "-a_B9zQQQQQQQQQQQQQQQQ" });
  expect(parseVersion(text)).toEqual({ ...record, topicId: "-a_B9z" });
});

it.each([
  "",
  "7",
  "0:7@1~abcdef",
  "0.7.1.abcde",
  "0.7.1.abcdefg",
  " 0.7.1.abcdef",
  "2147483648.7.1.abcdef",
  "0.9007199254740992.1.abcdef",
  "0.7.2147483648.abcdef",
])("rejects the version %j", (text) => {
  expect(parseVersion(text)).toBeNull();
});
