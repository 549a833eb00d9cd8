/** Bounds what a query produces before its output is sent, which happens only between input records (XT14, XT15). */
import { StreamsError } from "@vitrine/streams";
import { ValueError } from "../language/errors.ts";
import { CpuTimer } from "../values/work.ts";

/** A record's memory overhead, in addition to its values. */
const ROW_OVERHEAD_SIZE = 100;
const EXPLODED_SIZE_MAX = 128_000_000;
const EXPLODED_CPU_MAX_MS = 5_000;
const UNSENT_SIZE_MAX = 512_000_000;

/** Since the running task got the thread. Tasks are synchronous, so they can share this. */
let unsentSize = 0;

const reset = () => void (unsentSize = 0);

/** Fails the query, because skipping results of a join or an aggregation would leave wrong ones. */
export function countOutputRow(size: number): void {
  if (unsentSize === 0) queueMicrotask(reset);
  unsentSize += ROW_OVERHEAD_SIZE + size;
  if (unsentSize <= UNSENT_SIZE_MAX) return;
  reset();
  throw new StreamsError(
    `the query produced more than ${UNSENT_SIZE_MAX / 1e6} MB of rows at once; ` +
      "select fewer columns, narrow the join, or increase ADVANCE BY",
  );
}

/** The limits on the rows that table functions produce from one row. */
export class ExplosionLimit {
  readonly #startSize = unsentSize;
  readonly #timer = new CpuTimer();

  /** Null while more rows may follow. */
  excess(): ValueError | null {
    if (unsentSize - this.#startSize > EXPLODED_SIZE_MAX)
      return new ValueError(
        `the rows of one record exceed ${EXPLODED_SIZE_MAX / 1e6} MB; do not select large columns with a table function`,
      );
    if (!this.#timer.exceeds(EXPLODED_CPU_MAX_MS)) return null;
    return new ValueError(
      `the rows of one record exceeded ${EXPLODED_CPU_MAX_MS} ms of processor time; simplify the selected expressions`,
    );
  }
}
