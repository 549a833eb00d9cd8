import { writeAssignment, writeSubscription } from "@vitrine/kafka-client/group-member";
import { expect, test } from "vitest";
import { groupRecordPart } from "./group-record-json.ts";

// The bytes are assembled from Kafka's schemas, and not with the codec under test.
const int = (bytes: number, value: number) =>
  BigInt.asUintN(bytes * 8, BigInt(value))
    .toString(16)
    .padStart(bytes * 2, "0");
const hex = (data: string | Uint8Array) => Buffer.from(data).toString("hex");
const text = (value: string) => int(2, value.length) + hex(value);
const sized = (data: Uint8Array) => int(4, data.length) + hex(data);
const commitKey = (type = 1) => int(2, type) + text("billing") + text("orders") + int(4, 2);
const KEY = { type: "OffsetCommit", group: "billing", topic: "orders", partition: 2 };

function decode(key: string, value: string | null) {
  const record = { key: Buffer.from(key, "hex"), value: value === null ? null : Buffer.from(value, "hex") };
  return (["key", "value"] as const).map((part) => {
    const read = groupRecordPart(record, part);
    return read && "json" in read ? (JSON.parse(read.json) as unknown) : null;
  });
}

test.each([
  [0, text("m") + int(8, 99), { leaderEpoch: -1 }],
  [1, text("m") + int(8, 99) + int(8, 100), { leaderEpoch: -1, expireTimestamp: 100 }],
  [2, text("m") + int(8, 99), { leaderEpoch: -1 }],
  [3, int(4, 7) + text("m") + int(8, 99), { leaderEpoch: 7 }],
  [
    4,
    `${int(4, 7)}02${hex("m")}${int(8, 99)}010010${int(16, 1)}`,
    { leaderEpoch: 7, topicId: "AAAAAAAAAAAAAAAAAAAAAQ" },
  ],
])("RS5 an offset commit of version %i is decoded", (version, rest, fields) => {
  expect(decode(commitKey(Math.min(version, 1)), int(2, version) + int(8, 42) + rest)).toEqual([
    KEY,
    { offset: 42, metadata: "m", commitTimestamp: 99, version, ...fields },
  ]);
});

test("RS5 a consumer's subscription and assignment are decoded, and those of other protocols stay bytes", () => {
  const subscription = writeSubscription({ topics: ["orders"], owned: [], generation: -1 }, "range");
  const assignment = writeAssignment([0, 2].map((partition) => ({ topic: "orders", partition })));
  const member = text("m1") + text("app") + text("/10.0.0.1") + int(4, 300) + int(4, 45);
  const group = (type: string) =>
    decode(
      int(2, 2) + text("billing"),
      [
        int(2, 1),
        text(type),
        int(4, 5),
        text("range"),
        text("m1"),
        int(4, 1),
        member,
        sized(subscription),
        sized(assignment),
      ].join(""),
    );
  expect(group("consumer")).toMatchObject([
    { type: "GroupMetadata", group: "billing" },
    { generation: 5, members: [{ clientId: "app", subscription: ["orders"], assignment: { orders: [0, 2] } }] },
  ]);
  expect(group("connect")[1]).toMatchObject({ members: [{ assignment: Buffer.from(assignment).toString("base64") }] });
});

test("RS5 a consumer group's metadata hash keeps its 64 bits", () => {
  const key = `${int(2, 3)}${text("billing")}`;
  expect(decode(key, `${int(2, 0)}${int(4, 6)}0100087fffffffffffffff`)).toEqual([
    { type: "ConsumerGroupMetadata", group: "billing" },
    { epoch: 6, metadataHash: "9223372036854775807", version: 0 },
  ]);
});

test("RS5 tombstones, unknown versions and types, and malformed bytes are not decoded", () => {
  for (const value of [null, "", int(2, 99) + int(8, 42), int(2, 3) + int(4, 42)])
    expect(decode(commitKey(), value)).toEqual([KEY, null]);
  for (const key of ["", int(2, 999) + text("billing"), int(2, 1) + int(2, 50)])
    expect(decode(key, int(2, 0))).toEqual([null, null]);
});
