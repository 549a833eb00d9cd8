/** Opens a backup as the source of `vitrine move --from-backup`. It starts no node and opens no port (BK8). */
import { mkdtempSync, rmSync, statfsSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { CONSUMER_OFFSETS_TOPIC, isInternalTopic, ZERO_UUID } from "@vitrine/core";
import { configOf, type MetadataImage } from "@vitrine/metadata";
import type { Backup, GroupOffset } from "@vitrine/operations/move";
import { decodeGroupRecord } from "@vitrine/protocol";
import { FREE_BYTES_MIN } from "@vitrine/storage/log";
import { isDirectoryLocked } from "@vitrine/storage/sqlite/lock";
import { megabytes } from "../../byte-progress.ts";
import { commandFor } from "../../command-name.ts";
import { describeDirectory } from "../../data-directory/directory-advice.ts";
import { recognizeDirectory } from "../../data-directory/directory-kind.ts";
import { ownerOf } from "../../data-directory/node-directory.ts";
import { findNodes, type FoundNodes } from "../../verify/find-nodes.ts";
import { BackupLogs } from "./backup-logs.ts";
import { type CopyOptions, filesOf, NodeCopy } from "./node-copy.ts";
import { readQueues } from "./read-queues.ts";

/** Reads a temporary copy, which is deleted when `use` has finished. Throws a message for the user. */
export async function withBackup<Result>(
  path: string,
  options: Omit<CopyOptions, "hasPeers">,
  use: (backup: Backup) => Promise<Result>,
): Promise<Result> {
  const { dirs, problems, hasPeers } = nodesOfBackup(path);
  checkStopped(path, dirs);
  for (const problem of problems) options.warn(problem);
  await checkSpace(dirs);
  const temporary = mkdtempSync(join(tmpdir(), "vitrine-restore-"));
  const copies = new Map<string, NodeCopy>();
  try {
    for (const [at, dir] of dirs.entries())
      copies.set(dir, await NodeCopy.open(dir, join(temporary, String(at)), { ...options, hasPeers }));
    checkStopped(path, dirs);
    return await use(await backupOf(copies, options.warn));
  } finally {
    await Promise.allSettled(Array.from(copies.values(), ({ store }) => store.close(-1)));
    rmSync(temporary, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** `copies`: by the directory in the backup. */
async function backupOf(copies: ReadonlyMap<string, NodeCopy>, warn: CopyOptions["warn"]): Promise<Backup> {
  const stored = await Promise.all(Array.from(copies.values(), (node) => node.readMetadata()));
  const [image] = stored
    .flatMap((one) => one?.image ?? [])
    .toSorted((a, b) => b.epoch - a.epoch || b.offset - a.offset);
  if (image === undefined) throw new Error("the backup has no metadata; use another one");
  const nodes = new Map<number, NodeCopy>();
  for (const [dir, node] of copies) {
    // The directories in backups of earlier releases have no owner.
    const registered = image.brokers.values().find(({ logDirs }) => logDirs.includes(node.store.directoryId));
    const id = ownerOf(dir)?.nodeId ?? registered?.id;
    if (id !== undefined) nodes.set(id, node);
  }
  const logs = new BackupLogs(image, nodes, warn);
  const topics = image.topicsByName.values().filter(({ name }) => !isInternalTopic(name));
  return {
    topics: Array.from(topics, ({ name, id, partitions }) => ({
      name,
      id,
      partitions: partitions.size,
      replication: partitions.get(0)!.replicas.length,
      overrides: configOf(image, "topic", name),
    })),
    bounds: (topic, partition) => logs.bounds(topic, partition),
    read: (topic, partition, from, to) => logs.read(topic, partition, from, to),
    groupOffsets: () => readGroupOffsets(image, logs),
    queues: () => readQueues(image, logs),
  };
}

function nodesOfBackup(path: string): FoundNodes {
  const directory = recognizeDirectory(path);
  const isPart = ["node", "host", "operator"].includes(directory.kind);
  if (isPart && recognizeDirectory(dirname(directory.path)).kind === "bundle-backup")
    throw new Error(`${describeDirectory(directory)}; pass the whole backup, ${dirname(directory.path)}`);
  try {
    if (["cluster", "bundle", "bundle-backup"].includes(directory.kind)) return findNodes(directory.path);
  } catch {
    // Its advice is that of `vitrine verify`.
  }
  throw new Error(`${describeDirectory(directory)}; --from-backup needs a directory that \`vitrine backup\` completed`);
}

/** Files that are copied while their node runs contradict each other. It may also be the target's own directory. */
function checkStopped(path: string, dirs: readonly string[]): void {
  const isLocked = (dir: string) => {
    try {
      return isDirectoryLocked(dir);
    } catch {
      // No node runs in a write-protected directory.
      return false;
    }
  };
  if (dirs.some(isLocked))
    throw new Error(
      `a cluster is running in ${path}; stop it if it is the backup, or else pass a directory that ` +
        `\`${commandFor("backup DIR", path)}\` wrote`,
    );
}

async function checkSpace(dirs: readonly string[]): Promise<void> {
  const files = (await Promise.all(dirs.map(filesOf))).flat();
  // The live cluster may use the same disk, and rejects writes when it is nearly full.
  const neededBytes = files.reduce((sum, file) => sum + statSync(file).size, FREE_BYTES_MIN);
  const { bavail, bsize, blocks } = statfsSync(tmpdir());
  if (blocks > 0 && bavail * bsize < neededBytes)
    throw new Error(
      `reading the backup needs ${megabytes(neededBytes)} for a temporary copy, but ${tmpdir()} has ` +
        `${megabytes(bavail * bsize)} free; set TMPDIR (on Windows, TEMP) to a directory on another disk`,
    );
}

async function readGroupOffsets(image: MetadataImage, logs: BackupLogs): Promise<Map<string, GroupOffset[]>> {
  const groups = new Map<string, Map<string, GroupOffset>>();
  for await (const { key, value } of logs.replay(CONSUMER_OFFSETS_TOPIC)) {
    const record = decodeGroupRecord(key, value);
    if (record?.type !== "OffsetCommit") continue;
    const { group, topic, partition } = record.key;
    const rows = groups.getOrInsertComputed(group, () => new Map<string, GroupOffset>());
    const commit = record.value;
    // A commit with another topic id belongs to a deleted topic of the same name.
    if (commit !== null && [ZERO_UUID, image.topicsByName.get(topic)?.id].includes(commit.topicId))
      rows.set(`${topic}-${partition}`, { topic, partition, offset: commit.offset, metadata: commit.metadata });
    else rows.delete(`${topic}-${partition}`);
  }
  return new Map(Array.from(groups, ([group, rows]) => [group, [...rows.values()]]));
}
