/** Finds out what a stopped log directory has lost, without changing its data (DF8, DF9). */
import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { confirmed } from "../disk/read-errors.ts";
import { listDataFiles } from "../files/shards.ts";
import { CLEAN_SHUTDOWN_FILE, MARKER_FILE, METADATA_FILE_NO, missingFileName } from "../files/file-names.ts";
import type { StoredSetAside } from "../salvage/set-aside-file.ts";
import { wasShutDownCleanly } from "./clean-shutdown.ts";
import { DurableMarker, type MarkerContents, shardTag } from "./durable-marker.ts";
import { type InspectedFile, inspectFile } from "./inspect-file.ts";
import { type InspectedMetadata, inspectMetadata } from "./metadata-file.ts";

export interface Loss {
  /** null: the durable marker. */
  readonly fileNo: number | null;
  /** The operator must decide how to proceed: a crash cannot explain the loss, and restoring a file would undo it. */
  readonly needsDecision: boolean;
  readonly message: string;
}

/** A newest file that is missing or will be set aside. */
export type LostFile = Pick<StoredSetAside, "fileNo" | "name" | "tag" | "commits">;

/** The newest file of a shard whose state is usable. */
export interface ShardHead extends InspectedFile {
  /** Later files or commits of the shard are lost. */
  readonly isBehind: boolean;
  /** It is damaged or was sealed, so its state moves to a new file. */
  readonly needsSuccessor: boolean;
}

export interface InspectedDirectory {
  readonly marker: MarkerContents;
  readonly wasCleanShutdown: boolean;
  readonly metadata: InspectedMetadata;
  readonly heads: readonly ShardHead[];
  /** Files whose creation a crash interrupted. */
  readonly unfinished: readonly InspectedFile[];
  /** Files newer than their shard's head, whose state cannot be read. */
  readonly unreadable: readonly InspectedFile[];
  readonly losses: readonly Loss[];
  readonly lostFiles: readonly LostFile[];
  /** What is wrong with each database that is damaged, blank or behind, by path. */
  readonly suspects: ReadonlyMap<string, string>;
  /** The highest file number that anything in the directory mentions. */
  readonly lastFileNo: number;
}

/**
 * The caller holds the directory's lock. A node without peers keeps logs whose epochs or producer state are lost. With
 * peers, such a replica could diverge, so it fetches the records again. Throws UnreadableFile after an I/O error.
 */
export function inspectDirectory(dir: string, { hasPeers }: { readonly hasPeers: boolean }): InspectedDirectory {
  return confirmed(
    () => inspect(dir, hasPeers),
    ({ suspects }) => suspects,
  );
}

function inspect(dir: string, hasPeers: boolean): InspectedDirectory {
  const markerPath = join(dir, MARKER_FILE);
  const marker = DurableMarker.read(markerPath);
  const wasCleanShutdown = wasShutDownCleanly(dir);
  const names = readdirSync(dir);
  const files = listDataFiles(dir);
  const losses: Loss[] = [];
  const lose = (fileNo: number, message: string) => losses.push({ fileNo, needsDecision: true, message });
  const unread =
    marker.unread ?? (marker.files.size === 0 && names.includes(CLEAN_SHUTDOWN_FILE) ? "it is missing" : null);
  if (unread !== null)
    losses.push({
      fileNo: null,
      needsDecision: false,
      message: `${markerPath} cannot be read (${unread}), so acknowledged records may be missing.`,
    });

  const suspects = new Map<string, string>();
  const checkCommits = ({ fileNo, path, meta, problem }: InspectedFile) => {
    if (problem !== null) suspects.set(path, problem);
    const expected = marker.files.get(fileNo)?.commits ?? 0;
    if (!meta || meta.commits >= expected) return;
    const wal = existsSync(`${path}-wal`) ? "its -wal file was truncated or damaged" : "its -wal file is missing";
    const how = wasCleanShutdown ? "it is older than at the last shutdown" : wal;
    const message = `${path} has lost acknowledged commits (${expected - meta.commits} of ${expected}; ${how}).`;
    suspects.set(path, message);
    losses.push({ fileNo, needsDecision: wasCleanShutdown, message });
  };

  const metadata = inspectMetadata(dir);
  const isNew = metadata.isBlank && marker.files.size === 0 && files.length === 0 && unread === null;
  if (!isNew && !metadata.isComplete) lose(METADATA_FILE_NO, unreadableMessage(metadata));
  checkCommits(metadata);

  const usable = new Map<string, InspectedFile>();
  const unfinished: InspectedFile[] = isNew && existsSync(metadata.path) ? [metadata] : [];
  const unreadable: InspectedFile[] = [];
  for (const entry of files) {
    if (usable.has(entry.shard)) continue;
    const file = inspectFile(entry);
    if (file.isBlank && marker.files.size > 0 && file.fileNo > Math.max(...marker.files.keys())) {
      unfinished.push(file);
      suspects.set(file.path, "it is blank");
      continue;
    }
    const isComplete = file.meta !== null && file.logs !== null && file.side !== null;
    if (!isComplete) lose(file.fileNo, unreadableMessage(file));
    if (isComplete || (file.logs && !hasPeers)) usable.set(file.shard, file);
    else unreadable.push(file);
    checkCommits(file);
  }

  const referenced = new Set(
    usable
      .values()
      .flatMap(({ logs }) => logs ?? [])
      .flatMap(({ segments }) => segments.map(({ fileNo, packed }) => packed?.highestFileNo ?? fileNo)),
  );
  const shardsMissingHead = new Set(unreadable.map(({ shard }) => shardTag(shard)));
  const lostFiles: LostFile[] = unreadable.map(({ fileNo, shard, path, meta }) => {
    // Commits that the file itself lacks are a plain loss.
    const commits = meta?.commits ?? marker.files.get(fileNo)?.commits ?? 0;
    return { fileNo, name: basename(path), tag: shardTag(shard), commits };
  });
  for (const [fileNo, { tag, commits }] of marker.files) {
    if (fileNo === METADATA_FILE_NO || files.some((file) => file.fileNo === fileNo)) continue;
    // The marker may lag, and list a file that has since been sealed or even deleted.
    const hasSuccessor = usable.values().some((file) => file.fileNo > fileNo && shardTag(file.shard) === tag);
    if (tag === null ? referenced.has(fileNo) : hasSuccessor) continue;
    if (tag !== null) shardsMissingHead.add(tag);
    lostFiles.push({ fileNo, name: missingFileName(fileNo), tag, commits });
    lose(
      fileNo,
      `The data file ${missingFileName(fileNo)} is missing from ${dir}. It held the newest records of its partitions.`,
    );
  }

  const heads = Array.from(usable.values(), (file) => {
    const wasSealed = shardsMissingHead.has(shardTag(file.shard));
    const isBehind = wasSealed || losses.some(({ fileNo }) => fileNo === file.fileNo);
    return { ...file, isBehind, needsSuccessor: wasSealed || file.problem !== null };
  });
  const named = names.map((name) => Number(/^data-.+-(\d{6,})\.db/.exec(name)?.[1] ?? 0));
  const lastFileNo = [...named, ...marker.files.keys(), ...referenced].reduce((a, b) => Math.max(a, b), 0);
  return { marker, wasCleanShutdown, metadata, heads, unfinished, unreadable, losses, lostFiles, suspects, lastFileNo };
}

function unreadableMessage({ path, problem }: InspectedFile): string {
  return `${path} cannot be read (${problem}).`;
}
