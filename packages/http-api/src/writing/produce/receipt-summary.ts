/**
 * Summarizes unread receipts. Adjacent records become one line: the first record's receipt, with `last_n`,
 * `last_offset` and `records` giving its extent. Beyond ROWS_MAX there is one line per partition, and beyond ERRORS_MAX
 * one line for all rejected records. That line lists its records in `ranges`, so it is always known which records were
 * stored: all that no error covers. An upload stops at RANGES_MAX, which bounds the list.
 */
import type { Problem } from "@vitrine/api";
import type { RecordMetadata, ReceiptSink } from "./receipts.ts";

const ROWS_MAX = 10_000;
const ERRORS_MAX = 1_000;
const RANGES_MAX = 100_000;

interface Row {
  readonly n: number;
  lastN: number;
  records: number;
}

interface WrittenRow extends Row {
  readonly partition: number;
  readonly offset: number;
  lastOffset: number;
}

interface RejectedRow extends Row {
  problem: Problem;
  /** The first and last index of each run of adjacent records. */
  readonly ranges?: [number, number][];
}

export class ReceiptSummary implements ReceiptSink {
  readonly #written: WrittenRow[] = [];
  readonly #rejected: RejectedRow[] = [];
  /** The overflow, by partition. */
  readonly #moreWritten = new Map<number, WrittenRow>();
  #moreRejected: RejectedRow | null = null;

  get hasManyErrors(): boolean {
    return (this.#moreRejected?.ranges?.length ?? 0) >= RANGES_MAX;
  }

  written(n: number, { partition, offset }: RecordMetadata): void {
    const last = this.#written.at(-1);
    const follows = last?.partition === partition && last.lastN + 1 === n && last.lastOffset + 1 === offset;
    const row = follows ? last : this.#written.length < ROWS_MAX ? undefined : this.#moreWritten.get(partition);
    if (row !== undefined) {
      row.lastOffset = offset;
      extend(row, n);
      return;
    }
    const next = { n, lastN: n, records: 1, partition, offset, lastOffset: offset };
    if (this.#written.length < ROWS_MAX) this.#written.push(next);
    else this.#moreWritten.set(partition, next);
  }

  rejected(n: number, problem: Problem): void {
    const last = this.#rejected.at(-1);
    const follows = last?.lastN === n - 1 && last.problem.detail === problem.detail;
    if (follows) extend(last, n);
    else if (this.#rejected.length < ERRORS_MAX) this.#rejected.push({ n, lastN: n, records: 1, problem });
    else if (this.#moreRejected === null) this.#moreRejected = { n, lastN: n, records: 1, problem, ranges: [[n, n]] };
    else {
      const { ranges, lastN } = this.#moreRejected;
      if (lastN === n - 1) ranges!.at(-1)![1] = n;
      else ranges!.push([n, n]);
      extend(this.#moreRejected, n);
      // The shared line must not report an unknown outcome as safe to retry.
      if (problem.side_effects !== "none") this.#moreRejected.problem = problem;
    }
  }

  /** In the order of their first records. */
  receipts(): object[] {
    const rows: (WrittenRow | RejectedRow)[] = [...this.#written, ...this.#moreWritten.values(), ...this.#rejected];
    if (this.#moreRejected !== null) rows.push(this.#moreRejected);
    return rows.toSorted((a, b) => a.n - b.n).map(receiptOf);
  }

  lines(): string {
    return this.receipts().reduce((text: string, receipt) => `${text}${JSON.stringify(receipt)}\n`, "");
  }
}

function extend(row: Row, n: number): void {
  row.lastN = n;
  row.records += 1;
}

function receiptOf(row: WrittenRow | RejectedRow): object {
  const { n, lastN, records } = row;
  const isWritten = "offset" in row;
  const first = isWritten ? { n, partition: row.partition, offset: row.offset } : { n, error: row.problem };
  if (records === 1) return first;
  return {
    ...first,
    last_n: lastN,
    ...(isWritten ? { last_offset: row.lastOffset } : row.ranges && { ranges: row.ranges }),
    records,
  };
}
