import type { RegistryKey } from "./record-key.ts";

/** A record to write to `_schemas`. */
export interface RegistryRecord {
  readonly key: RegistryKey;
  /** Null for a tombstone. */
  readonly value: Readonly<Record<string, unknown>> | null;
  /** In a context's record: the highest id ever assigned. */
  readonly idMax?: number;
}

/** The reply is valid once all records are committed. */
export interface Decision<Reply> {
  readonly records: readonly RegistryRecord[];
  readonly reply: Reply;
}
