/** Tombstones and truncates in a sink that cannot remove what it has written, so that none is lost silently (IO9). */
import { isDeepStrictEqual } from "node:util";
import type { SinkRecord, TopicOffset, TopicPartition } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { TRUNCATE_HEADER } from "@vitrine/core";
import { partitionRuns } from "./partition-runs.ts";

/** A tombstone is written together with its delete event, so one that has not arrived by then does not exist. */
const TOMBSTONE_WAIT_MS = 30_000;

/** For a sink that can write a null value, but not its key. */
export const NULL_VALUES_SETTING = {
  type: "string",
  doc: "A tombstone is written without its key, ignored, or an error. Unset: an error, unless it follows its delete event.",
  default: null,
  earlierDefault: "write",
  oneOf: ["write", "ignore", "fail"],
  importance: "low",
} as const;

const idOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

export class Deletions {
  readonly #behavior: string | null;
  readonly #choices: string;
  /** By partition. */
  readonly #last = new Map<string, { readonly record: SinkRecord; readonly arrivedMs: number }>();
  /** Whether a tombstone only repeats the delete event before it. A retried `put` has the same objects. */
  readonly #repeats = new WeakMap<SinkRecord, boolean>();

  /** `behavior` is the value of `behavior.on.null.values`, and `choices` tells the user what it can be. */
  constructor(behavior: string | null, choices: string) {
    this.#behavior = behavior;
    this.#choices = choices;
  }

  /** Takes all records of a `put`, and their `partitionRuns` if the caller has those. */
  observe(records: readonly SinkRecord[], runs?: readonly (readonly SinkRecord[])[]): void {
    if (this.#behavior !== null) return;
    const arrivedMs = performance.now();
    for (const run of runs ?? partitionRuns(records)) {
      const id = idOf(run[0]!.original);
      let before = this.#last.get(id)?.record;
      for (const record of run) {
        if (record.value.value === null && !this.#repeats.has(record)) {
          const isSameKey = before !== undefined && isDeepStrictEqual(before.key.value, record.key.value);
          this.#repeats.set(record, isSameKey && isDeleteEvent(before!));
        }
        before = record;
      }
      this.#last.set(id, { record: before!, arrivedMs });
    }
  }

  isOmitted(record: SinkRecord): boolean {
    return record.value.value === null && (this.#behavior === "ignore" || this.#repeats.get(record) === true);
  }

  /** Throws for a record that is not omitted, and whose deletion would not arrive. */
  check(record: SinkRecord): void {
    if (record.value.value !== null) return;
    rejectTruncate(record);
    if (this.#behavior === "fail") throw new Error("the record has no value, and behavior.on.null.values=fail");
    if (this.#behavior === null)
      throw new Error(
        `the record has no value, so it deletes its key; set behavior.on.null.values to ${this.#choices}`,
      );
  }

  /** Stays before a delete event whose tombstone may still arrive, because a new task would not recognize it alone. */
  committable(offsets: readonly TopicOffset[]): TopicOffset[] {
    return offsets.map((at) => {
      const last = this.#last.get(idOf(at));
      const isRecent = last !== undefined && performance.now() - last.arrivedMs < TOMBSTONE_WAIT_MS;
      const isHeld = isRecent && last.record.original.offset === at.offset - 1 && isDeleteEvent(last.record);
      return isHeld ? { ...at, offset: at.offset - 1 } : at;
    });
  }

  forget(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#last.delete(idOf(partition));
  }
}

/** Throws for a truncate: as a null value it would pass for a tombstone, and it has no key to be stored under. */
export function rejectTruncate({ headers }: SinkRecord): void {
  const header = headers.findLast(({ key }) => key === TRUNCATE_HEADER);
  if (header === undefined) return;
  const table = new URLSearchParams(textOf(header.value) ?? "").get("table") ?? "its table";
  throw new Error(
    `the record removes all rows of ${table}, which this sink cannot do; remove them from the target and skip the ` +
      "record in each partition, or leave truncates out with skipped.operations=t in the source",
  );
}

/** Debezium's envelope, also unparsed, or a row that `ExtractNewRecordState` has marked as deleted. */
function isDeleteEvent({ key, value: { value } }: SinkRecord): boolean {
  if (key.value === null) return false;
  let event = value;
  try {
    const text = textOf(value);
    if (text !== null) event = JSON.parse(text) as typeof value;
  } catch {
    return false;
  }
  if (isMembers(event) && "schema" in event) event = event["payload"] ?? event;
  return isMembers(event) && ((event["op"] === "d" && "before" in event) || event["__deleted"] === "true");
}

function textOf(value: unknown): string | null {
  if (value instanceof Uint8Array) return new TextDecoder().decode(value);
  return typeof value === "string" ? value : null;
}
