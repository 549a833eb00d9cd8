import { readdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { dataFile } from "../../../test/sqlite/damaged-directory.ts";
import { testDir } from "../../../test/sqlite/local-storage.ts";
import { syncedBy } from "../../../test/sqlite/system-calls.ts";
import { LOSSES_FILE } from "../files/file-names.ts";
import { SetAsideFile } from "../salvage/set-aside-file.ts";
import { LossRecord } from "./loss-record.ts";

const lost = (fileNo: number) => ({ fileNo, name: dataFile(fileNo), tag: 1, commits: 5 });

function reopened(dir: string) {
  const record = new LossRecord(dir);
  return [record.has("records"), record.has("metadata"), record.fileNos];
}

test("each kind of loss stays until it is acknowledged, and its files stay permanently", () => {
  const dir = testDir();
  const record = new LossRecord(dir);
  record.addLostFiles([]);
  record.release(["a"]);
  expect([reopened(dir), readdirSync(dir)]).toEqual([[false, false, []], []]);
  expect(syncedBy(() => record.add("records", [3, 4]))).toEqual([`${LOSSES_FILE}.new`, basename(dir)]);
  expect(syncedBy(() => record.add("records", [4]))).toEqual([]);
  record.add("metadata");
  expect(reopened(dir)).toEqual([true, true, [3, 4]]);
  record.acknowledge("records");
  expect(reopened(dir)).toEqual([false, true, [3, 4]]);
  writeFileSync(join(dir, LOSSES_FILE), "junk");
  expect(reopened(dir)).toEqual([true, true, []]);
});

test("a lost file is recorded once, and forgotten with its last dependent log", () => {
  const dir = testDir();
  const record = new LossRecord(dir);
  for (const fileNos of [
    [1, 2],
    [2, 3],
  ])
    record.addLostFiles(fileNos.map(lost));
  const added = [1, 2, 3].map((no) => ({ ...lost(no), logs: [], settled: [], isUnexamined: true }));
  expect(new LossRecord(dir).setAside).toEqual(added);
  record.saveSetAside([
    new SetAsideFile({
      ...added[0]!,
      logs: [
        ["a", null],
        ["b", null],
      ],
      settled: null,
    }),
  ]);
  record.release(["a"]);
  expect(new LossRecord(dir).setAside).toMatchObject([{ fileNo: 1, logs: [["b", null]] }]);
  record.release(["b"]);
  expect(new LossRecord(dir).setAside).toEqual([]);
});
