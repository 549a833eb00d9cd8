import { describe, expect, test } from "vitest";
import {
  embeddedVersion,
  readEmbeddedAssignment,
  readEmbeddedSubscription,
  writeEmbeddedAssignment,
  writeEmbeddedSubscription,
} from "../../src/group/embedded-protocol.ts";
import { subscribedTopicsOf } from "../../src/group/subscription.ts";

const hex = (...parts: string[]) => Uint8Array.from(Buffer.from(parts.join("").replaceAll(" ", ""), "hex"));
const NULL = "ffffffff";
const TOPICS = "00000002 0001 61 0002 6263";
const PARTITIONS = "00000001 0001 61 00000002 00000001 00010203";
const topics = ["a", "bc"];
const owned = [{ topic: "a", partitions: [1, 0x010203] }];

describe("a subscription", () => {
  test.each([
    [0, [NULL], [], null],
    [0, ["00000002 abcd"], [], null],
    [1, ["00000001 ab", PARTITIONS], owned, null],
    [2, [NULL, PARTITIONS, NULL], owned, null],
    [3, [NULL, PARTITIONS, NULL, "ffff"], owned, null],
    [3, [NULL, PARTITIONS, NULL, "0000"], owned, ""],
    [4, [NULL, PARTITIONS, NULL, "0004 7a09c3bc"], owned, "z\tü"],
  ])("of version %i with %j is read, unless it is truncated", (version, rest, owned, rack) => {
    const bytes = hex(`000${version}`, TOPICS, ...rest);
    expect(readEmbeddedSubscription(bytes)).toEqual({ topics, owned, rack });
    for (let length = 0; length < bytes.length; length++) {
      const prefix = bytes.subarray(0, length);
      expect(readEmbeddedSubscription(prefix)).toBeNull();
      expect(subscribedTopicsOf(prefix)).toEqual(length < 2 + hex(TOPICS).length ? null : topics);
      expect(embeddedVersion(prefix)).toBe(length < 2 ? 0 : version);
    }
  });

  test.each([
    ["a negative count", NULL],
    ["a huge count", "7fffffff"],
    ["a null topic", "00000001 ffff"],
  ])("with %s is malformed", (_what, list) => {
    expect(readEmbeddedSubscription(hex("0000", list, NULL))).toBeNull();
    expect(subscribedTopicsOf(hex("0000", list, NULL))).toBeNull();
  });

  test("with invalid UTF-8 or a negative version is malformed", () => {
    expect(readEmbeddedSubscription(hex("0000 00000001 0001 80", NULL))).toBeNull();
    expect(subscribedTopicsOf(hex("ffff", TOPICS))).toBeNull();
  });

  test("may have no topics, or an empty name", () => {
    expect(subscribedTopicsOf(hex("0000 00000000"))).toEqual([]);
    expect(subscribedTopicsOf(hex("0000 00000001 0000"))).toEqual([""]);
  });

  test("is written as version 0", () => {
    expect(writeEmbeddedSubscription(topics)).toEqual(hex("0000", TOPICS, NULL));
  });
});

describe("an assignment", () => {
  test.each([
    [-1, "0000"],
    [2, "0002"],
    [9, "0003"],
  ])("for a subscription of version %i has the version %s", (version, prefix) => {
    expect(writeEmbeddedAssignment(owned, version)).toEqual(hex(prefix, PARTITIONS, NULL));
  });

  test("is read with or without user data, and may be empty", () => {
    const read = (userData: string) => readEmbeddedAssignment(hex("0001", PARTITIONS, userData));
    expect(read(NULL)).toEqual({ assigned: owned, hasUserData: false });
    expect(read("00000001 ab")).toEqual({ assigned: owned, hasUserData: true });
    expect(read("00000002 ab")).toBeNull();
    expect(readEmbeddedAssignment(hex())).toEqual({ assigned: [], hasUserData: false });
  });
});
