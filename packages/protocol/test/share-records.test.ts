/**
 * The stored and the transmitted form of share groups' records. The vectors were built with Python's struct, from
 * Kafka's schemas and from GC120. The stored format is permanent, so they must never change.
 */
import { uuidFromBytes } from "@vitrine/core";
import { expect, test } from "vitest";
import type { GroupRecord } from "../src/group-record.ts";
import { decodeGroupRecord, encodeGroupRecord } from "../src/records/group-records.ts";
import { shareStateOf, shareStateReadResult, shareStateWrite } from "../src/share-state-messages.ts";
import type { ShareState } from "../src/share-state.ts";

const TIME_MS = 1_700_000_000_000;
const START = 2 ** 32;
const topicId = uuidFromBytes(Uint8Array.from({ length: 16 }, (_, at) => at + 1));
const group = { groupId: "a:b" };
const member = { ...group, memberId: "m" };
const slot = { ...group, topicId, partition: 2, slot: 1 };
const assigned = [{ topicId, partitions: [0, 2] }];
const plain = { deliveryCount: 0, availableAtMs: 0, reason: null };
const state: ShareState = {
  stateEpoch: 4,
  sequence: 7,
  startOffset: START,
  totals: { accepted: 11, failed: 12, lost: 13 },
  ranges: [
    { ...plain, firstOffset: START, lastOffset: START, state: "available", deliveryCount: 1, availableAtMs: TIME_MS },
    { ...plain, firstOffset: START + 1, lastOffset: START + 8, state: "complete" },
    { ...plain, firstOffset: START + 9, lastOffset: START + 9, state: "archiving", deliveryCount: 5, reason: "échec" },
  ],
};

const VECTORS: readonly [GroupRecord, string, string | null][] = [
  [
    {
      type: "ShareGroupMemberMetadata",
      key: member,
      version: 0,
      value: { rackId: null, clientId: "c", clientHost: "/h", subscribedTopicNames: ["t"] },
    },
    "000a0003613a6200016d",
    "0000000263032f6802027400",
  ],
  [
    { type: "ShareGroupMetadata", key: group, version: 0, value: { epoch: 3, metadataHash: -2n } },
    "000b0003613a62",
    "000000000003fffffffffffffffe00",
  ],
  [
    {
      type: "ShareGroupTargetAssignmentMetadata",
      key: group,
      version: 0,
      value: { assignmentEpoch: 3, assignmentTimestamp: TIME_MS },
    },
    "000c0003613a62",
    "0000000000030100080000018bcfe56800",
  ],
  [
    { type: "ShareGroupTargetAssignmentMember", key: member, version: 0, value: { topicPartitions: assigned } },
    "000d0003613a6200016d",
    "0000020102030405060708090a0b0c0d0e0f100300000000000000020000",
  ],
  [
    {
      type: "ShareGroupCurrentMemberAssignment",
      key: member,
      version: 0,
      value: { memberEpoch: 3, previousMemberEpoch: 2, state: 0, assignedPartitions: assigned },
    },
    "000e0003613a6200016d",
    "0000000000030000000200020102030405060708090a0b0c0d0e0f100300000000000000020000",
  ],
  [
    { type: "ShareStatePage", key: slot, value: { ...state, serial: 9, leaderEpoch: 5, readSequence: 6 } },
    "27100003613a620102030405060708090a0b0c0d0e0f100000000200000001",
    "000000000000000000090000000400000005000000000000000700000000000000060000000100000000000000000000000b" +
      "000000000000000c000000000000000d04000000010000000000000001000000000000010000018bcfe56800000000000001" +
      "0000000100000001000000080200000000000000000000000000000001000000090000000100000009030005000000000000" +
      "000007c3a9636865630000",
  ],
  [
    { type: "ShareStatePage", key: slot, value: null },
    "27100003613a620102030405060708090a0b0c0d0e0f100000000200000001",
    null,
  ],
  [{ type: "ShareStateEpoch", value: { stateEpoch: 4 } }, "2711", "00000000000400"],
];

const hex = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString("hex");

test.each(VECTORS)("GC120 the bytes of $type", (record, keyHex, valueHex) => {
  const { key, value } = encodeGroupRecord(record);
  expect([hex(key), hex(value)]).toEqual([keyHex, valueHex]);
  expect(decodeGroupRecord(key, value)).toEqual(record);
});

test("GC120 an unknown tagged field is ignored, and an unknown version is an error", () => {
  const decode = (value: string) => decodeGroupRecord(Buffer.from("2711", "hex"), Buffer.from(value, "hex"));
  expect(decode("000000000004010001ff")?.value).toEqual({ stateEpoch: 4 });
  expect(() => decode("00010000000400")).toThrow("no version 1");
});

test("share state survives the conversion to messages 84 and 85, and Kafka's form without the tag is rejected", () => {
  expect(shareStateOf(shareStateWrite(0, 0, state))).toEqual(state);
  expect(shareStateOf(shareStateReadResult(0, state))).toEqual(state);
  expect(shareStateOf({ ...shareStateWrite(0, 0, state), unknownTags: [] })).toBeNull();
});

test("GC120 failed attempts follow the fields that release 0.4.0 reads", () => {
  const counted = { ...state, totals: { ...state.totals, failedAttempts: 241 } };
  const page = { ...counted, serial: 9, leaderEpoch: 5, readSequence: 6 };
  const { key, value } = encodeGroupRecord({ type: "ShareStatePage", key: slot, value: page });
  expect(hex(value)).toBe(`${VECTORS[5]![2]!.slice(0, -2)}01000800000000000000f1`);
  expect(decodeGroupRecord(key, value)?.value).toEqual(page);
  expect(shareStateOf(shareStateWrite(0, 0, counted))).toEqual(counted);
});
