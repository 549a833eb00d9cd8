/** The steps of a start that follow the inspection, in the test's thread. */
import fs, { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset, ZERO_UUID } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { range } from "../../../test/log/offsets.ts";
import { dataFile, execute } from "../../../test/sqlite/damaged-directory.ts";
import { aborted, abortOp, batchesAt, LocalStorage, LOG, testDir } from "../../../test/sqlite/local-storage.ts";
import {
  crashedCopy,
  editMarker,
  epochsOf,
  packProducers,
  startOn,
  stoppedCopy,
  threeFiles,
} from "../../../test/sqlite/stopped-copy.ts";
import { imported, openFilesIn, systemError, throwing } from "../../../test/sqlite/system-calls.ts";
import { BALLAST_FILE, STAGING_FILE } from "../files/file-names.ts";
import { LossRecord } from "./loss-record.ts";

test("a start returns everything that was stored about a log", () => {
  const { key } = LOG;
  const [epochs, arrivals] = [epochsOf([0, 1], [2, 6]), [[Offset(3), 500]] as const];
  const local = packProducers(threeFiles()).commit(
    { type: "high-watermark", key, offset: Offset(5) },
    { type: "log-start", key, offset: Offset(1) },
    { type: "cleaned-to", key, offset: Offset(4), cleanings: 7, purgedTo: Offset(2) },
    { type: "epochs", key, entries: epochs },
    { type: "arrivals", key, marks: arrivals },
  );
  const offsets = { logStartOffset: 1, logEndOffset: 6, highWatermark: 5, cleanedTo: 4, purgedTo: 2 };
  const rest = {
    sizeBytes: 1_000,
    maxTimestampMs: 1_000_005,
    cleanings: 7,
    producers: [],
    producerBlocks: [{ size: 2 }],
  };
  expect(startOn(crashedCopy(local))).toMatchObject({
    logs: [{ descriptor: LOG, ...offsets, ...rest, epochs, arrivals, damaged: [] }],
    quorumState: null,
    snapshot: null,
    lostProducerIds: 0,
  });
});

test("a crash is a loss only if commits were not synced", () => {
  const local = new LocalStorage({ durability: "os" });
  expect(startOn(crashedCopy(local))).toMatchObject({ cleanShutdown: false, levels: ["warn"] });
  for (const dir of [stoppedCopy(local), crashedCopy(threeFiles())])
    expect(startOn(dir)).toMatchObject({ cleanShutdown: true, levels: [] });
});

test("a process is not its own earlier incarnation", () => {
  const dir = testDir();
  const earlier = [ZERO_UUID, LOG.topicId, LOG.topicId].map(
    (incarnationId) => startOn(dir, { incarnationId }).earlierIncarnations,
  );
  expect(earlier).toEqual([[], [ZERO_UUID], [ZERO_UUID]]);
});

test.each([
  [99, true],
  [100, false],
  [null, false],
])("with %s free bytes, a ballast of 800 is released: %s", (bavail, isReleased) => {
  const dir = testDir();
  writeFileSync(join(dir, BALLAST_FILE), "x");
  const space = Object.assign(fs.statfsSync(dir), { bavail, bsize: 1, frsize: 1 });
  imported(vi.spyOn(fs, "statfsSync")).mockImplementation(bavail === null ? throwing(systemError("EIO")) : () => space);
  expect(startOn(dir, { ballastBytes: 800 }).levels).toEqual(isReleased ? ["warn"] : []);
  expect(existsSync(join(dir, BALLAST_FILE))).toBe(!isReleased);
});

test.each([
  [[], false, []],
  [[], true, []],
  [[9], false, []],
  [[2, 3], false, [2]],
  [[9], true, [1, 2]],
])("after the loss of %j (pending: %s), the dead files %j are set aside", (lost, isPending, fileNos) => {
  const dir = stoppedCopy(
    threeFiles()
      .rotate()
      .commit({ type: "log-start", key: LOG.key, offset: Offset(4) }),
  );
  new LossRecord(dir).add("records", lost);
  if (!isPending) new LossRecord(dir).acknowledge("records");
  const orphans = fileNos.map((no) => `${dataFile(no)}.orphan`);
  expect(startOn(dir)).toMatchObject({ orphans, levels: orphans.map(() => "warn"), cleanShutdown: !isPending });
  expect(new Set(new LossRecord(dir).fileNos)).toEqual(new Set([...lost, ...fileNos]));
});

test.each([
  [5, 5, false],
  [5, 3, true],
])("without staging.db, %i staged and %i indexed entries are a loss: %s", (staged, indexed, isLoss) => {
  const dir = stoppedCopy(threeFiles().commit({ type: "log-start", key: LOG.key, offset: Offset(2) }));
  for (const [name, no] of Object.entries({ staged, indexed }))
    editMarker(dir, name, `${name} ${String(no).padStart(16, "0")}`);
  const levels = isLoss ? ["error", "warn"] : [];
  expect(startOn(dir)).toMatchObject({ cleanShutdown: !isLoss, levels, baseline: { sequence: 5 } });
  expect(startOn(dir).levels).toEqual([]);
});

test("a corrupt staging.db is a loss, and is set aside", () => {
  const dir = stoppedCopy(threeFiles());
  writeFileSync(join(dir, STAGING_FILE), "junk".repeat(500));
  expect(startOn(dir)).toMatchObject({ cleanShutdown: false, levels: ["error"], orphans: ["staging.db.orphan"] });
});

test.each([
  [[3], 0],
  [[4], 0],
  [[3, 4], 2],
])("damage to a block's copies in %j loses %i producers, once (DF24)", (fileNos, lostProducerIds) => {
  const local = packProducers(threeFiles()).rotate();
  local.storage.packAtStart();
  const dir = stoppedCopy(local);
  for (const no of fileNos) execute(join(dir, dataFile(no)), "UPDATE blocks SET bytes = zeroblob(length(bytes))");
  const logs = [{ producerBlocks: lostProducerIds > 0 ? [] : [{ size: 2 }] }];
  expect(startOn(dir)).toMatchObject({ logs, lostProducerIds, levels: lostProducerIds > 0 ? ["error"] : [] });
  expect([startOn(dir), openFilesIn(dir)]).toMatchObject([{ logs, lostProducerIds: 0 }, []]);
});

test("the successor of a damaged file knows its aborted transactions and commits", () => {
  const local = new LocalStorage().append(batchesAt([0, 1, 2])).commit(abortOp(aborted(1, 2)));
  const dir = stoppedCopy(local);
  execute(join(dir, dataFile(1)), "UPDATE meta SET created_ms = created_ms + 1");
  expect(startOn(dir).layouts[0]!.segments).toMatchObject([
    { fileNo: 1, abortedFrom: 1, fileCommits: local.activeFile().commits },
  ]);
});

test("a newest file with a known damaged batch is sealed", () => {
  const local = threeFiles().execute(3, "UPDATE batches SET bytes = x'' WHERE base_offset = 5");
  local.storage.knownDamage.add(LOG.key, range(5, 6));
  const started = startOn(stoppedCopy(local));
  expect(started).toMatchObject({ logs: [{ damaged: [range(5, 6)] }], layouts: [{ tail: { fileNo: 4 } }] });
  expect(started.levels).toContain("error");
});
