import { Offset } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { batchesAt, failing, LocalStorage, LOG } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { flipBit } from "./flip-bit.ts";

const flip = ({ storage }: LocalStorage, upTo: number, { key } = LOG) =>
  flipBit(storage, { type: "flip-bit", key, upTo: Offset(upTo) });

test("one bit of the newest batch below the bound is flipped", () => {
  const batches = batchesAt([0, 2, 4], { records: 2 });
  const local = new LocalStorage().append(batches);
  expect(flip(local, 5)).toEqual({ type: "flipped", key: LOG.key, offset: 3 });
  const expected = batches.map(({ bytes }) => Buffer.from(bytes));
  expected[1]![198]! ^= 1;
  expect(local.activeFile().db.prepare("SELECT bytes FROM batches ORDER BY id").pluck().all()).toEqual(expected);
});

test("a sealed batch, an unknown log and a failed write only cause a warning", () => {
  const local = threeFiles();
  const results = [flip(local, 4), flip(local, 6, descriptor(9))];
  vi.spyOn(local.activeFile().db, "prepare").mockImplementation(failing("SQLITE_FULL"));
  expect([...results, flip(local, 6)]).toMatchObject(
    [/no committed batch/, /not open/, /injected/].map((why) => ({
      type: "log",
      level: "warn",
      message: expect.stringMatching(why),
    })),
  );
});
