/** The storage thread's objects on real files in the test's own thread, so that every step is synchronous. */
import { buildBatch } from "@vitrine/protocol";
import type { AbortedTransaction, Batch, LogOp, Ticket } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { onTestFinished, vi } from "vitest";
import { rotate } from "../../src/sqlite/files/file-maintenance.ts";
import type { ShardFile } from "../../src/sqlite/files/shard-file.ts";
import type { Shards } from "../../src/sqlite/files/shards.ts";
import { resolveOptions, type SqliteDiskOptions } from "../../src/sqlite/options.ts";
import type { FileExtent } from "../../src/sqlite/reading/extent-reader.ts";
import { extentsIn } from "../../src/sqlite/reading/plan-extents.ts";
import { ReadFiles } from "../../src/sqlite/reading/read-files.ts";
import { type OpenStorage, openDirectory } from "../../src/sqlite/recovery/open-directory.ts";
import type { FromStorage } from "../../src/sqlite/transfer/messages.ts";
import { postedFrom } from "../../src/sqlite/transfer/posted-writes.ts";
import { Slabs } from "../../src/sqlite/transfer/slabs.ts";
import { batchOf } from "../../src/sqlite/writing/batch-header.ts";
import { layoutOf, type LogState } from "../../src/sqlite/writing/log-state.ts";
import type { Storage } from "../../src/sqlite/writing/storage.ts";
import { type BatchSpec, makeBatch } from "./batches.ts";
import { execute } from "./damaged-directory.ts";
import { descriptor, freshDir, removeDir } from "./open-store.ts";

export { aborted, numbers, range } from "../log/offsets.ts";

/** Its partition differs from its row id, its file number and its first offset. */
export const LOG = descriptor(17);
export const KIB = 1024;
export const MIB = 1024 * KIB;

/** No commit syncs or starts the checkpoint thread, and maintenance copies nothing unless a test enables it. */
const OPTIONS = {
  durability: "os",
  ephemeral: true,
  freeBytesMin: 0,
  checkpointPages: 1e6,
  copyForwardBelow: 0,
} as const;

/** Starts with the empty log `LOG` in data file 1, and is removed when the test ends. */
export class LocalStorage {
  readonly dir = testDir();
  readonly messages: FromStorage[] = [];
  readonly files = new ReadFiles();
  readonly opened: OpenStorage;
  readonly storage: Storage;
  readonly shards: Shards;
  readonly #slabs = new Slabs();
  #ticket = 0;

  constructor(options: Partial<SqliteDiskOptions> = {}) {
    const resolved = resolveOptions({ dir: this.dir, ...OPTIONS, ...options });
    this.opened = openDirectory(resolved, (message) => this.messages.push(message));
    this.storage = this.opened.storage;
    this.shards = this.storage.shards;
    onTestFinished(() => {
      vi.restoreAllMocks();
      this.files.forgetAll();
      this.shards.closeAll();
      this.shards.marker.close();
      this.opened.lock.close();
    });
    this.commit({ type: "create", descriptor: LOG });
  }

  commit(...ops: readonly LogOp[]): this {
    const bytes = ops.reduce((sum, op) => sum + (op.type === "append" ? op.batch.bytes.length : 0), 0);
    this.storage.commit([postedFrom([{ ticket: ++this.#ticket as Ticket, ops, bytes }], this.#slabs)]);
    return this;
  }

  append(batches: readonly Batch[], { key } = LOG): this {
    return this.commit(...batches.map((batch): LogOp => ({ type: "append", key, batch })));
  }

  /** Seals the log's active file. */
  rotate(log = LOG): this {
    rotate(this.shards, this.storage.writer, this.activeFile(log));
    return this;
  }

  /** Runs maintenance until it has nothing left to do. */
  maintain(): this {
    for (let steps = 0; this.storage.maintain(); steps++) if (steps > 1000) throw new Error("maintenance does not end");
    return this;
  }

  /** Changes a file through another connection, as damage would. */
  execute(fileNo: number, sql: string): this {
    this.files.forgetAll();
    execute(this.shards.pathOf(fileNo), sql);
    return this;
  }

  state({ key } = LOG): LogState {
    return this.storage.writer.logs.get(key)!;
  }

  activeFile(log = LOG): ShardFile {
    return this.shards.activeFile(this.state(log).fileNo);
  }

  /** The fields that every request for the whole log has. */
  query(log = LOG): { id: number; key: string; partitionId: number; extents: FileExtent[] } {
    const extents = extentsIn(layoutOf(this.state(log)), 0, Infinity).map((extent) => ({
      ...extent,
      path: this.shards.pathOf(extent.fileNo),
    }));
    return { id: 1, key: log.key, partitionId: this.state(log).id, extents };
  }

  baseOffsets(log = LOG): number[] {
    const { partitionId, extents } = this.query(log);
    return Array.from(this.files.batches(partitionId, extents, 0, Infinity), ([row]) => row.base_offset);
  }

  posted<Type extends FromStorage["type"]>(type: Type): Extract<FromStorage, { type: Type }>[] {
    return this.messages.filter((message): message is Extract<FromStorage, { type: Type }> => message.type === type);
  }
}

/** A directory that is removed when the test ends. */
export function testDir(): string {
  const dir = freshDir();
  onTestFinished(() => removeDir(dir));
  return dir;
}

/** Fakes the clocks and timeouts until the test ends. `performance.now()` is not 0, which would hide a wrong sign. */
export function useFakeClock(): void {
  vi.useFakeTimers({ toFake: ["Date", "setTimeout", "clearTimeout"] });
  const originMs = Date.now() - 1_000_000;
  // Fake timers would replace only the global, and not the object that `node:perf_hooks` exports.
  vi.spyOn(performance, "now").mockImplementation(() => Date.now() - originMs);
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
}

export function failing(sqliteCode: string): () => never {
  return () => {
    throw new Database.SqliteError("injected", sqliteCode);
  };
}

export function batchesAt(offsets: readonly number[], spec: Omit<BatchSpec, "baseOffset"> = {}): Batch[] {
  return offsets.map((baseOffset) => makeBatch({ baseOffset, ...spec }));
}

/** A batch of real records. */
export function batchWithKeys(
  baseOffset: number,
  keys: readonly (string | null)[],
  { valueBytes = 0, ...options }: Parameters<typeof buildBatch>[1] & { readonly valueBytes?: number } = {},
): Batch {
  const value = Buffer.alloc(valueBytes);
  const records = keys.map((key, at) => ({
    key: key === null ? null : Buffer.from(key),
    value,
    timestampMs: 1000 + baseOffset + at,
  }));
  return batchOf(buildBatch(records, { baseOffset, leaderEpoch: 0, ...options }));
}

export function abortOp(transaction: AbortedTransaction, { key } = LOG): LogOp & { readonly type: "aborted" } {
  return { type: "aborted", key, transaction };
}
