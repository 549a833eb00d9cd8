/** Which settings a copy needs, permanently and while a batch is written. Pure. */
import { type NewRecord, sizeOf } from "@vitrine/kafka-client";
import type { SettingChanges, Settings, Topic } from "./cluster.ts";

const POLICY = "cleanup.policy";
const MAX_BYTES = "max.message.bytes";
const TIMESTAMP_TYPE = "message.timestamp.type";
const BEFORE = "message.timestamp.before.max.ms";
const AFTER = "message.timestamp.after.max.ms";
/** Replaced by the two above in Kafka 3.6. */
const DIFFERENCE = "message.timestamp.difference.max.ms";
/** Apache Kafka rejects it, so it is set only once the copy shows that its cluster has it. */
export const BY_ARRIVAL = "vitrine.retention.arrival.enable";
const NO_LIMIT = "9223372036854775807";
const BATCH_OVERHEAD_BYTES = 128;
/** Half of the default `max.message.bytes`. */
const BATCH_BYTES = 500_000;
/** Allows for the broker's clock and for the time until a batch arrives. */
const CLOCK_MARGIN_MS = 600_000;

/** These decide what consumers see, so the copy needs the source's value even if that is a broker setting. */
const DATA_SETTINGS = [
  POLICY,
  "retention.ms",
  "retention.bytes",
  "delete.retention.ms",
  "min.compaction.lag.ms",
  "max.compaction.lag.ms",
  TIMESTAMP_TYPE,
  BY_ARRIVAL,
];
/** Kafka 4.0 rejects a topic that has one of these. */
const REMOVED: ReadonlySet<string> = new Set(["message.format.version", "message.downconversion.enable", DIFFERENCE]);

export const isCompacted = (effective: Settings) => effective.get(POLICY)?.includes("compact") === true;
export const deletesOldRecords = (effective: Settings) => effective.get(POLICY)?.includes("delete") === true;

/** Whether `retention.ms` allows a broker to delete the record now. */
export function isExpired({ timestampMs }: NewRecord, effective: Settings, nowMs: number): boolean {
  const retentionMs = Number(effective.get("retention.ms") ?? -1);
  return deletesOldRecords(effective) && retentionMs >= 0 && timestampMs >= 0 && nowMs - timestampMs > retentionMs;
}

/** A negative retention means no limit. */
const limitOf = (value = "-1") => (Number(value) < 0 ? Infinity : Number(value));

export const sizeLimitBytes = (effective: Settings) =>
  deletesOldRecords(effective) ? limitOf(effective.get("retention.bytes")) : Infinity;

/** Whether this change could make a broker delete records that it keeps now. */
export function mayDeleteRecords(name: string, value: string, effective: Settings): boolean {
  if (name === "retention.ms" || name === "retention.bytes") return limitOf(value) < limitOf(effective.get(name));
  if (name === BY_ARRIVAL) return value === "false" && effective.get(name) === "true";
  if (name !== POLICY) return false;
  const changed = new Map([[POLICY, value]]);
  return isCompacted(changed) !== isCompacted(effective) || deletesOldRecords(changed) !== deletesOldRecords(effective);
}

/** The source's overrides that apply to another cluster. Throttles name the source's brokers. */
export function portableOverrides({ overrides }: Pick<Topic, "overrides">): Settings {
  const isPortable = (name: string) =>
    !REMOVED.has(name) && name !== BY_ARRIVAL && !name.endsWith(".replication.throttled.replicas");
  return new Map([...overrides].filter(([name]) => isPortable(name)));
}

/** The changes that make the copy behave like the source. Other overrides that only the copy has are kept. */
export function settingsToSync(source: Topic, copy: Topic): readonly (readonly [name: string, value: string])[] {
  const wanted = new Map([...portableOverrides(source)].filter(([name, value]) => copy.overrides.get(name) !== value));
  for (const name of [...DATA_SETTINGS, MAX_BYTES, BEFORE, AFTER]) {
    const [value, current] = [source.effective.get(name), copy.effective.get(name)];
    if (value === undefined || current === undefined || value === current) continue;
    const isTooSmall = name === MAX_BYTES && Number(current) < Number(value);
    // Version 0.1 lifted the timestamp limits without a checkpoint, and left them lifted if it was interrupted.
    const isLifted = copy.overrides.get(name) === NO_LIMIT;
    if (DATA_SETTINGS.includes(name) || isTooSmall || isLifted) wanted.set(name, value);
  }
  return [...wanted];
}

/** How many bytes of records go into one batch. */
export function batchBytes(effective: Settings): number {
  const limits = [MAX_BYTES, "segment.bytes"].map((name) => Number(effective.get(name) ?? Infinity));
  return Math.min(BATCH_BYTES, Math.min(...limits) - BATCH_OVERHEAD_BYTES);
}

/**
 * The temporary changes without which the target would reject or alter these records. The source accepted them at
 * another time, and possibly under other settings.
 */
export function settingsToRelax(records: readonly NewRecord[], effective: Settings, nowMs: number): SettingChanges {
  const needed = new Map([[TIMESTAMP_TYPE, "CreateTime"]]);
  const limitMs = (name: string) => Number(effective.get(name) ?? Infinity) - CLOCK_MARGIN_MS;
  const [beforeMs, afterMs, differenceMs] = [limitMs(BEFORE), limitMs(AFTER), limitMs(DIFFERENCE)];
  let bytes = BATCH_OVERHEAD_BYTES;
  for (const record of records) {
    bytes += sizeOf([record]);
    const ageMs = nowMs - record.timestampMs;
    if (ageMs > beforeMs) needed.set(BEFORE, NO_LIMIT);
    if (-ageMs > afterMs) needed.set(AFTER, NO_LIMIT);
    if (Math.abs(ageMs) > differenceMs) needed.set(DIFFERENCE, NO_LIMIT);
    // Retention must not start to apply when compaction is switched off.
    if (record.key === null && isCompacted(effective))
      needed.set(POLICY, "delete").set("retention.ms", "-1").set("retention.bytes", "-1");
  }
  if (bytes > Number(effective.get(MAX_BYTES))) needed.set(MAX_BYTES, String(bytes));
  return [...needed].filter(([name, value]) => effective.has(name) && effective.get(name) !== value);
}
