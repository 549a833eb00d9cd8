/** Which logs depend on a file that was set aside (DF20, DF21). */
import type { LogDescriptor } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { MIXED_SHARD } from "../files/file-names.ts";
import { shardTag } from "../recovery/durable-marker.ts";
import { SetAsideFile, type StoredSetAside } from "./set-aside-file.ts";
import { SetAsideLogs } from "./set-aside-logs.ts";

const [A, B, C] = [descriptor(0, "one"), descriptor(1, "one"), descriptor(2, "two")];
const STORED: StoredSetAside = {
  fileNo: 1,
  name: "first",
  tag: shardTag("one"),
  commits: 5,
  logs: [],
  settled: [],
  isUnexamined: false,
};

test.each<[Partial<StoredSetAside>, LogDescriptor[]]>([
  [{}, [A, B]],
  [{ tag: null }, [A, B, C]],
  [{ tag: shardTag(MIXED_SHARD) }, [A, B, C]],
  [{ settled: [A.key] }, [B]],
  [{ settled: null, logs: [[C.key, null]] }, [C]],
  [{ settled: null }, []],
])("a file with %j may hold its dependent logs until each is settled", (change, held) => {
  const file = new SetAsideFile({ ...STORED, ...change });
  const holding = () => [A, B, C].filter((log) => file.mayHold(log));
  expect([holding(), file.isNeeded, file.stored]).toEqual([held, held.length > 0, { ...STORED, ...change }]);
  for (const { key } of held) expect([file.settle(key), file.settle(key)]).toEqual([true, false]);
  expect(holding()).toEqual([]);
});

test("once a file's logs are known, only the unsettled ones among them depend on it", () => {
  const file = new SetAsideFile({
    ...STORED,
    logs: [
      ["kept", "4 0"],
      ["absent", null],
    ],
    settled: ["settled"],
  });
  file.limitTo(new Set(["kept", "settled", "new"]));
  expect(file.stored).toMatchObject({
    logs: [
      ["kept", "4 0"],
      ["new", null],
    ],
    settled: null,
  });
});

test("a release applies to all files, and those of one turn are recorded together", async () => {
  const recorded: (readonly string[])[] = [];
  const logs = new SetAsideLogs([STORED, { ...STORED, name: "second", settled: [B.key] }], (keys) =>
    recorded.push(keys),
  );
  const names = () => [A, B, C].map((log) => logs.fileOf(log));
  expect(names()).toEqual(["second", "first", null]);
  for (const { key } of [A, B, A]) logs.release(key);
  expect([names(), recorded]).toEqual([[null, null, null], []]);
  await Promise.resolve();
  logs.flush();
  logs.release(C.key);
  await Promise.resolve();
  expect(recorded).toEqual([[A.key, B.key], [C.key]]);
});
