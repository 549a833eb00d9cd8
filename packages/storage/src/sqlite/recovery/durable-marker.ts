/**
 * Records the commit count of each data file and of staging.db outside its WAL, because SQLite silently drops commits
 * if a WAL is truncated, corrupted or deleted. The marker has one fixed-width line per file. It is written to the page
 * cache after every commit and synced with the checkpoint. It can only lag behind the database, so it never reports a
 * false loss. After a power failure it cannot detect the loss of commits made since its last sync.
 */
import { closeSync, fdatasyncSync, openSync, renameSync, writeSync } from "node:fs";
import { join } from "node:path";
import { MARKER_FILE } from "../files/file-names.ts";
import { isMissing } from "../disk/disk-errors.ts";
import { readSmallFile, UnreadableFile } from "../disk/read-errors.ts";
import { checksumOf } from "../damage/row-checksums.ts";

const LINE_BYTES = 64;
/** Enough lines for twice the maximum number of active files (SHARDS_MAX). */
const SLOTS = 64;
const SYNCED = "commits are synced";
const UNSYNCED = "commits are not synced";
/** The shard's tag, the next partition id and the checksum are hexadecimal. Earlier formats lack them. */
const LINE = /^file (\d{8}) commits (\d{10,})(?: ([\da-f]+) ([\da-f]+) ([\da-f]+))?$/;

const SEQUENCE_LINE = /^(staged|indexed) (\d{16})$/;
const STAGED_SLOT = 1;
const INDEXED_SLOT = 2;

/** The last entry that was committed to staging.db, and the last one that was committed to all its data files. */
export interface MarkedSequences {
  readonly staged: number;
  readonly indexed: number;
}

export interface MarkerContents {
  readonly files: ReadonlyMap<number, { readonly commits: number; readonly tag: number | null }>;
  readonly nextPartitionId: number;
  readonly sequences: MarkedSequences;
  readonly durability: "fsync" | "os";
  /** Why the contents are incomplete. A missing marker is just empty. */
  readonly unread: string | null;
}

interface MarkedFile {
  readonly fileNo: number;
  readonly shard: string;
  readonly commits: number;
  readonly nextPartitionId: number;
}

/** Identifies a shard within a line of fixed width. */
export function shardTag(shard: string): number {
  return checksumOf([shard]);
}

/** The commit thread's access to its line. The storage thread syncs the file. */
export class StagedMarker {
  readonly #fd: number;

  constructor(dir: string) {
    this.#fd = openSync(join(dir, MARKER_FILE), "r+");
  }

  record(sequence: number): void {
    writeLine(this.#fd, STAGED_SLOT, sequenceLine("staged", sequence));
  }

  close(): void {
    closeSync(this.#fd);
  }
}

function sequenceLine(name: keyof MarkedSequences, sequence: number): string {
  return `${name} ${String(sequence).padStart(16, "0")}`;
}

function parseFileLine(line: string): (Omit<MarkedFile, "shard"> & { readonly tag: number | null }) | null {
  const match = LINE.exec(line);
  if (!match) return null;
  const [fileNo, commits] = [Number(match[1]), Number(match[2])];
  if (match[3] === undefined) return { fileNo, commits, tag: null, nextPartitionId: 1 };
  const [tag = 0, nextPartitionId = 0, checksum] = match.slice(3).map((digits) => Number.parseInt(digits, 16));
  return checksum === checksumOf([fileNo, commits, tag, nextPartitionId])
    ? { fileNo, commits, tag, nextPartitionId }
    : null;
}

function writeLine(fd: number, slot: number, line: string): void {
  writeSync(fd, `${line.padEnd(LINE_BYTES - 1)}\n`, slot * LINE_BYTES);
}

export class DurableMarker {
  readonly #path: string;
  readonly #fd: number;
  readonly #slots = new Map<number, number>();
  readonly #free: number[] = [];
  #slotCount = INDEXED_SLOT + 1;
  #dirty = false;

  private constructor(path: string, fd: number) {
    this.#path = path;
    this.#fd = fd;
  }

  /** Reads the previous process's marker. Throws UnreadableFile after an I/O error. */
  static read(path: string): MarkerContents {
    const files = new Map<number, { commits: number; tag: number | null }>();
    let lines: string[] = [];
    let unread: string | null = null;
    try {
      lines = readSmallFile(path)
        .toString("latin1")
        .split("\n")
        .map((line) => line.trimEnd());
      if (lines.length < SLOTS) unread = "it is truncated or corrupt";
    } catch (error) {
      if (error instanceof UnreadableFile) throw error;
      if (!isMissing(error)) unread = String(error);
    }
    const sequences = { staged: 0, indexed: 0 };
    let nextPartitionId = 1;
    for (const line of lines) {
      const sequence = SEQUENCE_LINE.exec(line);
      const file = parseFileLine(line);
      if (sequence) sequences[sequence[1] as keyof MarkedSequences] = Number(sequence[2]);
      else if (file) {
        files.set(file.fileNo, file);
        nextPartitionId = Math.max(nextPartitionId, file.nextPartitionId);
      } else if (![SYNCED, UNSYNCED, ""].includes(line)) unread = "it has a corrupt line";
    }
    return { files, nextPartitionId, sequences, durability: lines[0] === UNSYNCED ? "os" : "fsync", unread };
  }

  /** Creates a new marker in a temporary file. The old one remains valid until `install`. */
  static create(path: string, durability: "fsync" | "os", { staged, indexed }: MarkedSequences): DurableMarker {
    const marker = new DurableMarker(path, openSync(`${path}.new`, "w", 0o600));
    marker.#write(0, durability === "os" ? UNSYNCED : SYNCED);
    // Preallocate all lines, so that updates succeed on a full disk.
    for (let slot = 1; slot < SLOTS; slot++) marker.#write(slot, "");
    marker.#write(STAGED_SLOT, sequenceLine("staged", staged));
    marker.recordIndexed(indexed);
    return marker;
  }

  /** Replaces the previous marker. Record all active files first, and sync the directory afterwards. */
  install(): void {
    this.sync();
    renameSync(`${this.#path}.new`, this.#path);
  }

  /** Records a file's commit count. */
  record({ fileNo, shard, commits, nextPartitionId }: MarkedFile): void {
    const slot = this.#slots.getOrInsertComputed(fileNo, () => this.#free.pop() ?? this.#slotCount++);
    const more = [shardTag(shard), nextPartitionId];
    const hex = [...more, checksumOf([fileNo, commits, ...more])].map((value) => value.toString(16)).join(" ");
    this.#write(slot, `file ${String(fileNo).padStart(8, "0")} commits ${String(commits).padStart(10, "0")} ${hex}`);
  }

  recordIndexed(sequence: number): void {
    this.#write(INDEXED_SLOT, sequenceLine("indexed", sequence));
  }

  /** Frees the line of a sealed or deleted file. */
  forget(fileNo: number): void {
    const slot = this.#slots.get(fileNo);
    if (slot === undefined) return;
    this.#slots.delete(fileNo);
    this.#free.push(slot);
    this.#write(slot, "");
  }

  sync(): void {
    if (!this.#dirty) return;
    fdatasyncSync(this.#fd);
    this.#dirty = false;
  }

  close(): void {
    this.#dirty = true;
    this.sync();
    closeSync(this.#fd);
  }

  #write(slot: number, line: string): void {
    writeLine(this.#fd, slot, line);
    this.#dirty = true;
  }
}
