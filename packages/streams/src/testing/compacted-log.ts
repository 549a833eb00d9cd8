import type { OutputRecord } from "../core/task-host.ts";
import { toBinaryString } from "../serdes/binary-string.ts";

const COMPACTION_RECORDS_MIN = 1_000;

/** A changelog in memory, cleaned as its topic configs prescribe. Its clock is its largest timestamp. */
export class CompactedLog {
  records: OutputRecord[] = [];
  readonly #retentionMs: number;
  readonly #lagMs: number | null;
  #timeMs = 0;
  #compactAt = COMPACTION_RECORDS_MIN;

  constructor(configs: Readonly<Record<string, string>>) {
    const retentionMs = configs["cleanup.policy"]?.includes("delete") ? Number(configs["retention.ms"]) : -1;
    const lagMs = configs["min.compaction.lag.ms"];
    this.#retentionMs = retentionMs >= 0 ? retentionMs : Infinity;
    this.#lagMs = lagMs === undefined ? null : Number(lagMs);
  }

  append(record: OutputRecord): void {
    this.#timeMs = Math.max(this.#timeMs, record.timestampMs);
    if (this.records.push(record) >= this.#compactAt) this.#compact();
  }

  #compact(): void {
    const isProtected = ({ timestampMs }: OutputRecord) =>
      this.#lagMs !== null && timestampMs >= this.#timeMs - this.#lagMs;
    const latest = new Map<string, OutputRecord>();
    for (const record of this.records) {
      if (isProtected(record)) continue;
      const key = toBinaryString(record.key!);
      // A versioned store, which is what has a compaction lag, orders the values of a key by timestamp.
      if (this.#lagMs === null || record.timestampMs >= (latest.get(key)?.timestampMs ?? 0)) latest.set(key, record);
    }
    const survivors = new Set(
      latest
        .values()
        .filter(({ value, timestampMs }) => value !== null && timestampMs >= this.#timeMs - this.#retentionMs),
    );
    this.records = this.records.filter((record) => survivors.has(record) || isProtected(record));
    this.#compactAt = this.records.length * 2 + COMPACTION_RECORDS_MIN;
  }
}
