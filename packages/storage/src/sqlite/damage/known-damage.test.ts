import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { dataFile } from "../../../test/sqlite/damaged-directory.ts";
import { batchesAt, failing, LocalStorage, LOG, MIB, numbers, range } from "../../../test/sqlite/local-storage.ts";
import { openHere } from "../../../test/sqlite/open-here.ts";
import { stoppedCopy, threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { DAMAGE_FILE } from "../files/file-names.ts";
import { readJsonFile } from "../files/json-file.ts";
import { KnownDamage } from "./known-damage.ts";

const storedIn = (dir: string) => readJsonFile(join(dir, DAMAGE_FILE));
const damagedIn = (dir: string) => openHere(dir).logs[0]!.damaged;

test("new damage is saved at once for 16 logs, and for more at the next flush", () => {
  const {
    dir,
    storage: { knownDamage },
  } = new LocalStorage();
  const logs = numbers(0, 17).map((no) => [`log-${no}`, [range(1, 5)]] as const);
  for (const [key, [damaged]] of logs) knownDamage.add(key, damaged);
  expect(storedIn(dir)).toEqual({ logs: logs.slice(0, 16) });
  knownDamage.flush();
  expect(storedIn(dir)).toEqual({ logs });
  rmSync(join(dir, DAMAGE_FILE));
  knownDamage.add("log-0", range(2, 3));
  knownDamage.flush();
  expect(storedIn(dir)).toBe("missing");
});

test("a log's last 256 ranges are saved", () => {
  const { dir, storage } = new LocalStorage();
  const ranges = numbers(0, 257).map((no) => range(2 * no, 2 * no + 1));
  for (const each of ranges) storage.knownDamage.add(LOG.key, each);
  expect(storedIn(dir)).toEqual({ logs: [[LOG.key, ranges.slice(1)]] });
});

test.each([
  [range(0, 99), [range(1, 2), range(3, 4)], [1, 2]],
  [range(0, 3), [range(1, 2)], [1]],
  [range(2, 3), [], []],
])("a start checks only the remembered range %j, and keeps what is still damaged", (remembered, found, fileNos) => {
  const local = threeFiles();
  for (const no of [1, 2]) local.execute(no, "UPDATE batches SET bytes = zeroblob(200) WHERE base_offset IN (1, 3)");
  local.storage.knownDamage.add(LOG.key, remembered);
  const dir = stoppedCopy(local);
  openHere(dir, ({ storage }) => expect([1, 2, 3].filter((no) => storage.shards.isDamaged(no))).toEqual(fileNos));
  expect(storedIn(dir)).toEqual(found.length > 0 ? { logs: [[LOG.key, found]] } : "missing");
  expect([damagedIn(dir), openFilesIn(dir)]).toEqual([found, []]);
});

test.each([0, 2_048])(
  "a start opens the newest 32 sealed files, and notices any missing one (%i rows)",
  (segmentRowsMax) => {
    const local = new LocalStorage({ segmentRowsMax });
    for (const offset of numbers(0, 35)) local.append(batchesAt([offset])).rotate();
    local.storage.packAtStart();
    const dir = stoppedCopy(local);
    rmSync(join(dir, dataFile(1)));
    for (const no of [3, 4]) writeFileSync(join(dir, dataFile(no)), "junk".repeat(500));
    const found = [range(0, 1), range(3, 4)];
    expect([damagedIn(dir), storedIn(dir)]).toEqual([found, { logs: [[LOG.key, found]] }]);
  },
);

test("a full or locked disk costs only a warning", () => {
  const { dir, shards, storage } = threeFiles();
  const warn = vi.fn<(message: string) => void>();
  const known = new KnownDamage(shards, warn);
  const loadWith = (code: string) => {
    vi.spyOn(shards, "sealedCommits").mockImplementation(failing(code));
    return known.load(storage.writer.logs, [1, 2]).size;
  };
  expect(["SQLITE_FULL", "SQLITE_BUSY"].map(loadWith)).toEqual([0, 0]);
  expect(() => loadWith("SQLITE_MISUSE")).toThrow(Database.SqliteError);
  mkdirSync(join(dir, DAMAGE_FILE));
  known.add(LOG.key, range(0, 1));
  expect(warn).toHaveBeenCalledTimes(3);
});

test("a start finds that a large sealed file was replaced with an earlier version", () => {
  const local = new LocalStorage().append(batchesAt([0], { sizeBytes: MIB }));
  const earlier = stoppedCopy(local.commit({ type: "high-watermark", key: LOG.key, offset: Offset(1) }));
  const dir = stoppedCopy(local.append(batchesAt([1])).rotate());
  copyFileSync(join(earlier, dataFile(1)), join(dir, dataFile(1)));
  expect(damagedIn(dir)).toEqual([range(1, 2)]);
});
