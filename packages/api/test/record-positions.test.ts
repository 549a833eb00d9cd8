import { expect, test } from "vitest";
import { formatRecordRanges, parseRecordRanges } from "../src/index.ts";

test("records are formatted in order, with consecutive offsets as ranges", () => {
  const picked = [9, 3, 4, 2, 17].map((offset) => ({ partition: 1, offset }));
  const text = formatRecordRanges([...picked, { partition: 0, offset: 5 }]);
  expect(text).toBe("0:5,1:2-4,1:9,1:17");
  expect(parseRecordRanges(text)).toEqual(
    new Map([
      [0, [{ from: 5, upTo: 6 }]],
      [
        1,
        [
          { from: 2, upTo: 5 },
          { from: 9, upTo: 10 },
          { from: 17, upTo: 18 },
        ],
      ],
    ]),
  );
});

test("overlapping ranges are merged", () => {
  expect(parseRecordRanges("0:5-9,0:1,0:7-12,0:13")).toEqual(
    new Map([
      [
        0,
        [
          { from: 1, upTo: 2 },
          { from: 5, upTo: 14 },
        ],
      ],
    ]),
  );
});

test.each(["", "5", "0:", "0:9-5", "0:1,", "a:1", "0:-1"])("%j is an invalid record list", (text) =>
  expect(parseRecordRanges(text)).toBeNull(),
);
