import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readAssignment, readSubscription, writeAssignment, writeSubscription } from "../../src/group-member/index.ts";

const hex = (text: string) => Uint8Array.from(Buffer.from(text, "hex"));

test("GM31 a subscription of version 0, as old clients send it, is read", () => {
  // version 0, one topic "a", no user data (length -1)
  expect(readSubscription(hex("0000" + "00000001" + "000161" + "ffffffff"))).toEqual({
    topics: ["a"],
    owned: [],
    generation: -1,
    rack: null,
  });
});

test("GM32 an unknown version is decoded as the newest known one", () => {
  const bytes = writeSubscription(
    { topics: ["a"], owned: [{ topic: "a", partition: 1 }], generation: 7, rack: "r1" },
    "range",
  );
  bytes[1] = 9;
  expect(readSubscription(bytes)).toEqual({
    topics: ["a"],
    owned: [{ topic: "a", partition: 1 }],
    generation: 7,
    rack: "r1",
  });
});

test("GM33 owned partitions are decoded from sticky user data if the message has none", () => {
  // version 0; user data: one topic "a" with partition 2, generation 3
  const data = "00000001" + "000161" + "00000001" + "00000002" + "00000003";
  const bytes = hex("0000" + "00000001" + "000161" + "00000013" + data);
  expect(readSubscription(bytes)).toEqual({
    topics: ["a"],
    owned: [{ topic: "a", partition: 2 }],
    generation: 3,
    rack: null,
  });
});

test("GM34 an assignment round-trips, and zero bytes are an empty one", () => {
  const partitions = [0, 3].map((partition) => ({ topic: "orders", partition }));
  expect(readAssignment(writeAssignment(partitions))).toEqual(partitions);
  expect(readAssignment(new Uint8Array())).toEqual([]);
});

test("GM36 a subscription that claims version 1 and ends like version 0 is read", () => {
  expect(readSubscription(hex("0001" + "00000001" + "000161" + "00000000"))).toMatchObject({
    topics: ["a"],
    owned: [],
  });
});

test("GM35 arbitrary bytes never make decoding throw", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
      readSubscription(bytes);
      readAssignment(bytes);
    }),
  );
});
