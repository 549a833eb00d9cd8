/**
 * Carries the order of a source partition through a repartition topic (SM17). The reader orders records by timestamp,
 * which would swap those that are out of order within one partition. The writer therefore gives each of them a header.
 */
import type { Header, StreamRecord } from "../api/record.ts";
import type { SourceRecord } from "../core/state.ts";
import { fromBinaryString, int64At, int64String, toBinaryString } from "../serdes/binary-string.ts";
import type { EventClock } from "./event-clock.ts";

const HEADER = "vitrine.follows";

export class OrderMarker {
  readonly #clock: EventClock;
  #maxMs: number;

  /** `writtenMs`: no earlier run of the task has written a later timestamp. */
  constructor(clock: EventClock, writtenMs: number) {
    this.#clock = clock;
    this.#maxMs = writtenMs;
  }

  headersOf({ timestampMs, headers }: StreamRecord<unknown, unknown>): readonly Header[] {
    if (timestampMs < this.#maxMs || this.#clock.isFuture(timestampMs))
      return [...headers, { key: HEADER, value: fromBinaryString(int64String(Math.max(0, this.#maxMs))) }];
    this.#maxMs = timestampMs;
    return headers;
  }
}

/** Sets `source.followsMs`, and returns the record without the header. */
export function readOrder<R extends StreamRecord<unknown, unknown>>(record: R, source: SourceRecord): R {
  const header = record.headers.at(-1);
  const isMarked = header?.key === HEADER && header.value?.length === 8;
  source.followsMs = isMarked ? int64At(toBinaryString(header.value!), 0) : record.timestampMs;
  return isMarked ? { ...record, headers: record.headers.slice(0, -1) } : record;
}
