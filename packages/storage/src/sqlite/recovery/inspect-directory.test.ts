/** What a start finds lost (DF8, DF9), and what it then does with the files. */
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { dataFile, execute } from "../../../test/sqlite/damaged-directory.ts";
import { batchesAt, testDir } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import {
  crashedCopy,
  editMarker,
  startOn,
  stoppedCopy,
  threeFiles,
  zeroPages,
} from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { CLEAN_SHUTDOWN_FILE, MARKER_FILE, METADATA_FILE } from "../files/file-names.ts";
import { removeFiles } from "../files/shards.ts";
import { acceptDirectoryLoss } from "./accept-loss.ts";
import { shardTag } from "./durable-marker.ts";
import { inspectDirectory } from "./inspect-directory.ts";
import { LossRecord } from "./loss-record.ts";
import { DirectoryOpenError } from "./open-directory.ts";

function findingsIn(dir: string, hasPeers = true) {
  const found = inspectDirectory(dir, { hasPeers });
  return [
    ...found.heads.map((it) => `head ${it.fileNo}${it.isBehind ? " behind" : ""}${it.needsSuccessor ? " sealed" : ""}`),
    ...found.losses.map(({ fileNo, needsDecision }) => `${needsDecision ? "decide" : "loss"} ${fileNo ?? "marker"}`),
    ...(["unfinished", "unreadable", "lostFiles"] as const).flatMap((kind) =>
      found[kind].map(({ fileNo }) => `${kind} ${fileNo}`),
    ),
  ].join(", ");
}

type Edit = (path: string) => void;
const empty: Edit = (path) => writeFileSync(path, "");
const junk: Edit = (path) => writeFileSync(path, "junk".repeat(500));
const flip: Edit = (path) => execute(path, "UPDATE meta SET created_ms = created_ms + 1");
const LOST_HEAD = "head 2 behind sealed, decide 3, unreadable 3, lostFiles 3";

test.each<[string, string, string, Edit, levels: string, isSetAside: boolean]>([
  ["an intact", dataFile(3), "head 3", () => {}, "", false],
  ["a flipped bit in", dataFile(3), "head 3 sealed", flip, "warn", false],
  ["a missing", dataFile(3), "head 2 behind sealed, decide 3, lostFiles 3", rmSync, "error warn", false],
  ["an empty", dataFile(3), LOST_HEAD, empty, "error warn warn warn", true],
  ["lost producers in", dataFile(3), LOST_HEAD, (path) => zeroPages(path, "producers"), "error warn warn", true],
  ["an empty", dataFile(4), "head 3, unfinished 4", empty, "info", false],
  [
    "a corrupt",
    dataFile(4),
    "head 3 behind sealed, decide 4, unreadable 4, lostFiles 4",
    junk,
    "error warn warn warn",
    true,
  ],
  ["a missing", MARKER_FILE, "head 3, loss marker", rmSync, "error", false],
  ["a missing", METADATA_FILE, "head 3, decide 0", rmSync, "error", false],
  ["an empty", METADATA_FILE, "head 3, decide 0", empty, "error warn", true],
  ["a flipped bit in", METADATA_FILE, "head 3", flip, "warn warn", true],
])("%s %s: %s", (_, name, findings, edit, levels, isSetAside) => {
  const dir = stoppedCopy(threeFiles());
  edit(join(dir, name));
  expect(findingsIn(dir)).toBe(findings);
  const needsDecision = findings.includes("decide");
  if (needsDecision) expect(() => startOn(dir, { hasPeers: false })).toThrow(DirectoryOpenError);
  expect(startOn(dir, { hasPeers: needsDecision })).toMatchObject({
    levels: levels.split(" ").filter(Boolean),
    orphans: isSetAside ? [`${name}.orphan`] : [],
    cleanShutdown: !/decide|loss/.test(findings),
    lostMetadata: findings.includes("decide 0"),
    nextPartitionId: 2,
  });
  expect([findingsIn(dir), existsSync(join(dir, CLEAN_SHUTDOWN_FILE))]).toEqual([
    expect.stringMatching(/^head \d$/),
    false,
  ]);
  expect(openFilesIn(dir)).toEqual([]);
});

test.each([
  ["producers", "head 3 behind sealed, decide 3"],
  ["meta", "head 3 behind sealed, decide 3"],
  ["segments", LOST_HEAD],
])("without peers and without %s: %s", async (table, findings) => {
  const dir = stoppedCopy(threeFiles());
  zeroPages(join(dir, dataFile(3)), table);
  expect(findingsIn(dir, false)).toBe(findings);
  const levels = new Set<string>();
  await acceptDirectoryLoss(dir, (level) => levels.add(level));
  expect([[...levels], openFilesIn(dir), existsSync(join(dir, dataFile(3)))]).toEqual([
    ["error", "warn"],
    [],
    findings !== LOST_HEAD,
  ]);
  expect(startOn(dir, { hasPeers: false }).logs).toMatchObject([{ logEndOffset: 6, damaged: [] }]);
});

test.each([
  [stoppedCopy, "decide"],
  [crashedCopy, "loss"],
])("lost commits need a decision only after a clean shutdown (%#)", (copy, kind) => {
  const local = threeFiles().commit({ type: "create", descriptor: descriptor(1, "compact") });
  const before = stoppedCopy(local);
  const dir = copy(local.append(batchesAt([6])));
  removeFiles(join(dir, dataFile(3)));
  copyFileSync(join(before, dataFile(3)), join(dir, dataFile(3)));
  expect(findingsIn(dir)).toBe(`head 4, head 3 behind, ${kind} 3`);
  const { suspects } = inspectDirectory(dir, { hasPeers: true });
  expect([...suspects]).toEqual([
    [join(dir, dataFile(3)), expect.stringContaining(`(1 of ${local.activeFile().commits};`)],
  ]);
});

test.each([
  [[], "unfinished 0"],
  [[dataFile(3)], "head 3, decide 0"],
  [[MARKER_FILE], "decide 0, decide 3, lostFiles 3"],
  [[CLEAN_SHUTDOWN_FILE], "loss marker, decide 0"],
])("an empty metadata.db beside %j: %s", (names, findings) => {
  const [source, dir] = [stoppedCopy(threeFiles()), testDir()];
  expect(findingsIn(dir)).toBe("");
  empty(join(dir, METADATA_FILE));
  for (const name of names) copyFileSync(join(source, name), join(dir, name));
  expect(findingsIn(dir)).toBe(findings);
});

test("without a marker, an empty newest file is a loss", () => {
  const dir = stoppedCopy(threeFiles());
  for (const name of [MARKER_FILE, CLEAN_SHUTDOWN_FILE]) rmSync(join(dir, name));
  empty(join(dir, dataFile(3)));
  expect(findingsIn(dir)).toBe(LOST_HEAD);
});

test.each([
  [false, "head 4, head 2 behind sealed, decide 3, lostFiles 3"],
  [true, "head 5, head 4"],
])("a lagging marker's file may be gone only if its own shard has a successor (%s)", (hasSuccessor, findings) => {
  const local = threeFiles().commit({ type: "create", descriptor: descriptor(1, "compact") });
  const marker = readFileSync(join(local.dir, MARKER_FILE));
  const dir = stoppedCopy(hasSuccessor ? local.rotate() : local);
  writeFileSync(join(dir, MARKER_FILE), marker);
  rmSync(join(dir, dataFile(3)));
  expect(findingsIn(dir)).toBe(findings);
});

test.each([
  [2, "head 3", 3],
  [7, "head 3, decide 7, lostFiles 7", 7],
])("an earlier format's marker lists the missing file %i: %s", (fileNo, findings, lastFileNo) => {
  const dir = stoppedCopy(threeFiles());
  editMarker(dir, "file 00000003", `file 0000000${fileNo} commits 0000000001`);
  rmSync(join(dir, dataFile(2)));
  expect([findingsIn(dir), inspectDirectory(dir, { hasPeers: true }).lastFileNo]).toEqual([findings, lastFileNo]);
});

test("a lost file is described by the marker, and no number of a file or partition is reused", () => {
  const local = threeFiles().commit({ type: "create", descriptor: descriptor(1) });
  const { commits, shard } = local.activeFile();
  const dir = stoppedCopy(local);
  for (const name of [dataFile(3), `${dataFile(6)}.orphan`, `old-${dataFile(9)}`]) junk(join(dir, name));
  const lostFiles = [{ fileNo: 3, name: dataFile(3), tag: shardTag(shard), commits }];
  expect(inspectDirectory(dir, { hasPeers: true })).toMatchObject({ lostFiles, lastFileNo: 6 });
  new LossRecord(dir).add("records", [8]);
  expect(startOn(dir)).toMatchObject({ nextPartitionId: 3, layouts: [{ tail: { fileNo: 9 } }] });
});
