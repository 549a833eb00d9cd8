/** What a rebuild of metadata.db keeps (DF10). */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { execute, METADATA, SNAPSHOT, VOTE } from "../../../test/sqlite/damaged-directory.ts";
import { LocalStorage, numbers } from "../../../test/sqlite/local-storage.ts";
import { epochsOf, startOn, stoppedCopy, zeroPages } from "../../../test/sqlite/stopped-copy.ts";
import { METADATA_FILE } from "../files/file-names.ts";
import { inspectMetadata, requestMetadataRebuild } from "./metadata-file.ts";

const { key } = METADATA;
const EPOCHS = epochsOf([1, 0], [2, 3], [3, 6]);
const damageAt = (offset: number) => `UPDATE batches SET bytes = zeroblob(200) WHERE base_offset = ${offset}`;
const corrupt = (table: string) => `UPDATE ${table} SET checksum = 5`;

/** The log has the offsets up to 8, of which 6 are committed and 4 in the snapshot. A null start means no log. */
function rebuiltAfter(sql: string, logStart: number | null = 0) {
  const local = new LocalStorage().commit(
    { type: "quorum-state", state: VOTE },
    { type: "snapshot", snapshot: SNAPSHOT },
  );
  if (logStart !== null)
    local
      .commit({ type: "create", descriptor: METADATA }, { type: "epochs", key, entries: EPOCHS })
      .append(
        numbers(0, 8).map((baseOffset) => makeBatch({ baseOffset, epoch: 1 + Math.floor(baseOffset / 3) })),
        METADATA,
      )
      .commit({ type: "high-watermark", key, offset: Offset(6) }, { type: "log-start", key, offset: Offset(logStart) });
  const dir = stoppedCopy(local);
  execute(join(dir, METADATA_FILE), sql);
  if (sql === "") requestMetadataRebuild(dir);
  writeFileSync(join(dir, `${METADATA_FILE}.new`), "an interrupted rebuild".repeat(99));
  const { logs, quorumState, snapshot, lostMetadata, orphans } = startOn(dir);
  expect([orphans, inspectMetadata(dir)]).toMatchObject([["metadata.db.orphan"], { problem: null, isComplete: true }]);
  return { log: logs.find((log) => log.descriptor.key === key), quorumState, snapshot, lostMetadata };
}

function logOf(from: number, upTo: number, highWatermark: number, epochs = EPOCHS) {
  return { logStartOffset: from, logEndOffset: upTo, highWatermark, sizeBytes: 200 * (upTo - from), epochs };
}

const WHOLE = { log: logOf(0, 8, 6), quorumState: VOTE, snapshot: SNAPSHOT };

test.each([
  ["", false, {}],
  [damageAt(7), true, { log: logOf(0, 7, 6) }],
  [damageAt(4), true, { log: logOf(0, 4, 4, EPOCHS.slice(0, 2)) }],
  [damageAt(3), false, { log: logOf(4, 8, 6, epochsOf([2, 4], [3, 6])) }],
  [corrupt("leader_epochs"), true, {}],
  [corrupt("meta"), true, {}],
  [corrupt("quorum_state"), true, { quorumState: null }],
  [corrupt("snapshots"), false, { snapshot: null }],
  [corrupt("partitions"), true, { log: undefined, snapshot: null }],
  ["DROP TABLE batches", true, { log: logOf(4, 4, 4, epochsOf([2, 4])) }],
])("the intact parts are kept after %j (a loss: %s)", (sql, lostMetadata, changed) => {
  expect(rebuiltAfter(sql)).toMatchObject({ ...WHOLE, lostMetadata, ...changed });
});

test.each([2, null])("with the log start %s, everything but the vote depends on the snapshot", (logStart) => {
  expect(rebuiltAfter("", logStart)).toMatchObject({ snapshot: SNAPSHOT, lostMetadata: false });
  expect(rebuiltAfter(corrupt("snapshots"), logStart)).toEqual({
    quorumState: VOTE,
    snapshot: null,
    lostMetadata: true,
  });
});

test("a corrupt page that holds no state causes a rebuild without a loss", () => {
  const dir = stoppedCopy(new LocalStorage());
  zeroPages(join(dir, METADATA_FILE), "aborted_transactions");
  expect(startOn(dir)).toMatchObject({ orphans: ["metadata.db.orphan"], lostMetadata: false });
});
