import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { POSITION_HEADERS_MAX, positionHeaders } from "./position-headers.ts";
import type { ReadResult } from "./read-records.ts";

const TOPIC = { topicId: "abcdefghijklmnopqrstuv" } as TopicInfo;
const part = (partition: number, end: number) => ({
  partition,
  end,
  highWatermark: end + 1,
  next: { offset: 1, epoch: -1 },
});
const RESULT = { parts: [part(0, 1), part(1, -1)], unavailable: [{ partition: 1 }] } as unknown as ReadResult;

test("the link replaces the start with the cursor, and only known high watermarks are listed", () => {
  expect(
    positionHeaders("/topics/read/records/read?limit=2&offset=1&since=1&timestamp=1&clamp=1", TOPIC, RESULT),
  ).toEqual({
    "vitrine-unavailable": "1",
    "next-cursor": "0:1,1:1~abcdef",
    link: '</topics/read/records?cursor=0%3A1%2C1%3A1%7Eabcdef&limit=2>; rel="next"',
    "high-watermark": "0:2",
  });
  expect(positionHeaders("/", TOPIC, { ...RESULT, unavailable: [] })).not.toHaveProperty("vitrine-unavailable");
});

test("the least important header is omitted once all together exceed their limit", () => {
  const headersOf = (padding: number) => positionHeaders(`/${"x".repeat(padding)}`, TOPIC, RESULT);
  const room = POSITION_HEADERS_MAX - Object.entries(headersOf(0)).flat().join("").length;
  expect([room, room + 1].map((padding) => Object.keys(headersOf(padding)).at(-1))).toEqual(["high-watermark", "link"]);
});
