/** A private copy of one node's log directory. Opening a directory changes it, so the backup's own is never opened. */
import { constants } from "node:fs";
import { chmod, copyFile, mkdir, readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { replayMetadata, type StoredMetadata } from "@vitrine/broker";
import { errorMessageOf, type Logger, Offset } from "@vitrine/core";
import { type LogEvent, type LogStore, METADATA_LOG, type PartitionLog } from "@vitrine/storage/log";
import { openSqliteLogStore } from "@vitrine/storage/sqlite";

const READ_BYTES = 1 << 20;

export type Read = Extract<LogEvent, { type: "read" }>;

export interface CopyOptions {
  readonly hasPeers: boolean;
  /** Receives the damage that opening finds. */
  readonly warn: (text: string) => void;
  readonly signal: AbortSignal;
}

export async function filesOf(dir: string): Promise<string[]> {
  const entries = await readdir(dir, { withFileTypes: true });
  return entries.filter((entry) => entry.isFile() && entry.name !== "ballast").map(({ name }) => join(dir, name));
}

export class NodeCopy {
  readonly store: LogStore;
  readonly #pending = new Map<number, PromiseWithResolvers<Read>>();
  #lastId = 0;
  #failure: Error | null = null;

  private constructor(store: LogStore, withOwnPath: (text: string) => string) {
    this.store = store;
    store.onEvent((event) => {
      if (event.type === "read") this.#pending.get(event.id)?.resolve(event);
      if (event.type === "read-failed") this.#pending.get(event.id)?.reject(new Error(withOwnPath(event.reason)));
      if (event.type !== "failed") return;
      this.#failure = new Error(event.reason);
      for (const { reject } of this.#pending.values()) reject(this.#failure);
    });
  }

  /** Without `hasPeers`, a lost file fails the call, because no other replica can make up for it. */
  static async open(from: string, to: string, { hasPeers, warn, signal }: CopyOptions): Promise<NodeCopy> {
    await mkdir(to);
    for (const file of await filesOf(from)) {
      signal.throwIfAborted();
      const copy = join(to, basename(file));
      await copyFile(file, copy, constants.COPYFILE_FICLONE);
      // The backup may be write-protected.
      await chmod(copy, 0o600);
    }
    const idle = { scrubBytesPerSecond: 0, ballastBytes: 0, indexesKeys: false, copyForwardBelow: 0 };
    const withOwnPath = (text: string) => text.replaceAll(to, from);
    const logger: Logger = (level, message) => (level === "error" ? warn(withOwnPath(message)) : undefined);
    const store = await openSqliteLogStore({ dir: to, durability: "os", hasPeers, logger, ...idle }).catch(
      (error: unknown) => {
        throw new Error(withOwnPath(errorMessageOf(error)).replace(/\.$/, ""), { cause: error });
      },
    );
    return new NodeCopy(store, withOwnPath);
  }

  /** The next batches from `from` on, with the aborted transactions that have records in them. None: the log ends. */
  async read(log: PartitionLog, from: number): Promise<Read> {
    if (this.#failure !== null) throw this.#failure;
    const [id, pending] = [++this.#lastId, Promise.withResolvers<Read>()];
    this.#pending.set(id, pending);
    const includesAborted = log.descriptor.key !== METADATA_LOG;
    const start = Offset(Math.max(from, log.logStartOffset));
    log.readCold(id, { from: start, upTo: log.logEndOffset, maxBytes: READ_BYTES, includesAborted, isUnshared: true });
    return pending.promise.finally(() => this.#pending.delete(id));
  }

  async readMetadata(): Promise<StoredMetadata | null> {
    const [log, snapshot] = [this.store.logs.get(METADATA_LOG), this.store.latestSnapshot()];
    const batches = [];
    for (let from = snapshot?.endOffset ?? log?.logStartOffset ?? 0; log && from < log.logEndOffset;) {
      const read = await this.read(log, from);
      if (read.batches.length === 0) throw new Error(`the metadata log lacks offset ${from}`);
      batches.push(...read.batches);
      from = read.batches.at(-1)!.meta.lastOffset + 1;
    }
    return replayMetadata(snapshot, batches);
  }
}
