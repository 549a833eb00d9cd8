/** A newest data file that was set aside or is missing, and the logs that may still depend on it (DF20, DF21). */
import type { LogDescriptor } from "@vitrine/storage/log";
import { MIXED_SHARD, shardOfClass } from "../files/file-names.ts";
import { shardTag } from "../recovery/durable-marker.ts";

/** As stored in losses.json. */
export interface StoredSetAside {
  readonly fileNo: number;
  readonly name: string;
  /** The `shardTag` of its shard; null if that is unknown. */
  readonly tag: number | null;
  /** A copy with fewer commits is outdated. */
  readonly commits: number;
  /** The dependent logs, each with a mark of its state. The mark is null while salvage may be changing the log. */
  readonly logs: readonly (readonly [key: string, mark: string | null])[];
  /** Null if the file's partitions are known. Otherwise every log of the shard depends on it, except for these. */
  readonly settled: readonly string[] | null;
  /** `logs` does not yet list the logs that the shard has. */
  readonly isUnexamined: boolean;
}

export class SetAsideFile {
  readonly fileNo: number;
  readonly commits: number;
  readonly logs: Map<string, string | null>;
  name: string;
  isUnexamined: boolean;
  readonly #tag: number | null;
  #settled: Set<string> | null;

  constructor({ fileNo, name, tag, commits, logs, settled, isUnexamined }: StoredSetAside) {
    this.fileNo = fileNo;
    this.name = name;
    this.isUnexamined = isUnexamined;
    this.#tag = tag;
    this.commits = commits;
    this.logs = new Map(logs);
    this.#settled = settled && new Set(settled);
  }

  get isNeeded(): boolean {
    return this.#settled !== null || this.logs.size > 0;
  }

  get stored(): StoredSetAside {
    const { fileNo, name, commits, isUnexamined } = this;
    const settled = this.#settled && [...this.#settled];
    return { fileNo, name, tag: this.#tag, commits, logs: [...this.logs], settled, isUnexamined };
  }

  mayBeOfShard(shard: string): boolean {
    return this.#tag === null || this.#tag === shardTag(shard);
  }

  mayHold({ key, retentionClass }: LogDescriptor): boolean {
    if (this.logs.has(key)) return true;
    return this.isUnsettled(key) && (this.mayBeOfShard(shardOfClass(retentionClass)) || this.mayBeOfShard(MIXED_SHARD));
  }

  /** Whether batches may be salvaged into this log, if the file has any. */
  isUnsettled(key: string): boolean {
    return this.logs.has(key) || this.#settled?.has(key) === false;
  }

  /** Permanent. Returns false if the log was settled already. */
  settle(key: string): boolean {
    if (!this.isUnsettled(key)) return false;
    this.logs.delete(key);
    this.#settled?.add(key);
    return true;
  }

  /** Settles every log that the file does not have. */
  limitTo(keys: ReadonlySet<string>): void {
    for (const key of keys) if (this.isUnsettled(key) && !this.logs.has(key)) this.logs.set(key, null);
    for (const key of this.logs.keys()) if (!keys.has(key)) this.logs.delete(key);
    this.#settled = null;
  }
}
