/** The folder of a record below its topic's, as Confluent's partitioners name it (IO82). */
import { javaDateFormat, type SinkRecord } from "@vitrine/connect/plugin";
import { nestedField, shown, timeExtractor } from "./record-time.ts";
import { partitionerName, type S3Config } from "./s3-settings.ts";

export interface Placement {
  readonly folder: string;
  /** The timestamp that `rotate.interval.ms` is measured against. */
  readonly timeMs: number;
  /** Orders the folders of a time-based partitioner; 0 for the others. */
  readonly period: number;
}

/** Throws for a record that has no folder. */
export type Partitioner = (record: SinkRecord) => Placement;

const HOUR_MS = 3_600_000;
/** Time zones change their offset at multiples of this. */
const ZONE_STEP_MS = 900_000;

export function partitionerOf(config: S3Config): Partitioner {
  const delimiter = config["directory.delim"];
  const literal = `'${delimiter.replaceAll("'", "''")}`;
  const day = `'year'=YYYY${literal}month'=MM${literal}day'=dd`;
  const untimed = (folderOf: (record: SinkRecord) => string) => (record: SinkRecord) => ({
    folder: folderOf(record),
    timeMs: record.timestampMs ?? 0,
    period: 0,
  });
  switch (partitionerName(config["partitioner.class"])!) {
    case "DefaultPartitioner":
      return untimed(({ original }) => `partition=${original.partition}`);
    case "FieldPartitioner":
      return untimed((record) =>
        config["partition.field.name"].map((name) => fieldFolder(record, name)).join(delimiter),
      );
    case "DailyPartitioner":
      return byTime(config, day, 24 * HOUR_MS);
    case "HourlyPartitioner":
      return byTime(config, `${day}${literal}hour'=HH`, HOUR_MS);
    case "TimeBasedPartitioner":
      return byTime(config, config["path.format"], config["partition.duration.ms"]);
  }
}

function fieldFolder(record: SinkRecord, name: string): string {
  const { value } = nestedField(record.value, name);
  if (value !== null && typeof value === "object")
    throw new Error(`partition.field.name ${name} is ${shown(value)}; it must be a string, a number or a boolean`);
  // As Hive escapes them, so that a value stays one folder and query engines restore it.
  // oxlint-disable-next-line no-control-regex
  const text = String(value).replaceAll(/[\u0000-\u001F\u007F"#%'*/:=?[\\\]^{]/g, (character) => {
    return `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
  });
  return `${name}=${text}`;
}

function byTime(config: S3Config, pattern: string, durationMs: number): Partitioner {
  const options = { timeZone: config.timezone || "UTC", dialect: "joda" } as const;
  const [folders, offsets] = [javaDateFormat(pattern, options), javaDateFormat("Z", options)];
  const delimiter = config["directory.delim"];
  const timeOf = timeExtractor(config);
  const offsetMsAt = (timeMs: number) => {
    const hhmm = Number(offsets.format(timeMs));
    return (Math.trunc(hhmm / 100) * 60 + (hhmm % 100)) * 60_000;
  };
  // Formatting is slow, and consecutive records usually have the same result.
  let zone = { step: NaN, offsetMs: 0 };
  let last = { period: NaN, folder: "" };
  return (record) => {
    const timeMs = timeOf(record);
    const step = Math.floor(timeMs / ZONE_STEP_MS);
    if (step !== zone.step) zone = { step, offsetMs: offsetMsAt(timeMs) };
    // Periods are aligned in local time, so a day starts at local midnight.
    const localMs = Math.floor((timeMs + zone.offsetMs) / durationMs) * durationMs;
    const period = localMs - zone.offsetMs;
    if (period !== last.period) {
      const folder = folders.format(localMs - offsetMsAt(period));
      last = {
        period,
        folder: delimiter !== "" && folder.endsWith(delimiter) ? folder.slice(0, -delimiter.length) : folder,
      };
    }
    return { folder: last.folder, timeMs, period };
  };
}
