/**
 * Detects a declared column that has stopped appearing in its topic's records (XT40). When a producer renames `amount`
 * to `total`, every later row has a NULL amount, and a sum stays low without any error.
 *
 * Many fields are optional, so an absence alone means nothing. What counts is a run of absences at the end of the
 * input that is much longer than any earlier run.
 */
import { type Counts, TASK_COUNTS } from "@vitrine/streams/embedding";
import type { TopicLayout } from "../catalog/definitions.ts";
import { formatName } from "../language/names.ts";
import type { Notice } from "../queries/query-result.ts";

/** Both the records that had the column, and the run without it, must be at least this many. */
const RECORDS_MIN = 5;
/** The last run must also be this many times the longest earlier one. */
const RUN_FACTOR = 3;

/** The names of the counts. They only grow, so that the reports of several servers can be combined by their maximum. */
function countNames(topic: string, column = "") {
  const name = (kind: string) => `${kind}:${topic}:${column}`;
  return {
    /** Without a column: the records, up to a few more than the absences. A steady input then changes no count. */
    records: name("records"),
    absent: name("absent"),
    /** The absences after which the column has appeared again. */
    ended: name("absent_ended"),
    longestRun: name("absent_run"),
  };
}

type Observer = (partition: number, absent: readonly number[]) => void;

export class MissingColumns {
  /** The columns that have been watched, by topic. */
  readonly #watched = new Map<string, Set<string>>();
  /** By topic and partition. A persistent query has them in its tasks instead, so that they survive a restart. */
  readonly #counts = new Map<string, Map<string, number>>();
  readonly #isPersistent: boolean;

  constructor(isPersistent: boolean) {
    this.#isPersistent = isPersistent;
  }

  /** Call the result for each record with a value, with the value columns that it lacks. */
  observerOf({ topic, columns }: TopicLayout): Observer {
    const values = columns.filter(({ role }) => role === "value").map(({ name }) => name);
    this.#watched.set(topic, new Set([...(this.#watched.get(topic) ?? []), ...values]));
    const [all, ofColumns] = [countNames(topic), values.map((name) => countNames(topic, name))];
    const ofPartitions: Counts[] = [];
    return (partition, absent) => {
      const counts = this.#isPersistent
        ? TASK_COUNTS
        : (ofPartitions[partition] ??= this.#newCounts(`${topic}/${partition}`));
      const add = (name: string, count: number) => counts.set(name, (counts.get(name) ?? 0) + count);
      const before = counts.get(all.absent) ?? 0;
      if ((counts.get(all.records) ?? 0) < before + absent.length + RECORDS_MIN) add(all.records, 1);
      if (before > 0 && before > (counts.get(all.ended) ?? 0))
        for (const [index, names] of ofColumns.entries()) {
          const run = absent.includes(index) ? 0 : (counts.get(names.absent) ?? 0) - (counts.get(names.ended) ?? 0);
          if (run === 0) continue;
          add(names.ended, run);
          add(all.ended, run);
          counts.set(names.longestRun, Math.max(run, counts.get(names.longestRun) ?? 0));
        }
      for (const index of absent) add(ofColumns[index]!.absent, 1);
      if (absent.length > 0) add(all.absent, absent.length);
    };
  }

  /** `totals` are those of a persistent query's tasks. */
  notices(totals?: ReadonlyMap<string, number>): Notice[] {
    const sources = totals ? [totals] : [...this.#counts.values()];
    const sum = (name: string) => sources.reduce((total, counts) => total + (counts.get(name) ?? 0), 0);
    const missing = [...this.#watched].flatMap(([topic, columns]) =>
      [...columns].flatMap((column) => {
        const names = countNames(topic, column);
        const absent = sum(names.absent);
        const run = absent - sum(names.ended);
        if (run < RECORDS_MIN + RUN_FACTOR * sum(names.longestRun)) return [];
        return sum(countNames(topic).records) - absent < RECORDS_MIN ? [] : { topic, column, run };
      }),
    );
    if (missing.length === 0) return [];
    const list = missing.map(
      ({ topic, column, run }) =>
        `${formatName(column)} is missing from the last ${run.toLocaleString("en-US")} records of ${topic}`,
    );
    const message =
      `The column ${list.join(", and ")}, although earlier ones had it, so it is NULL there. Check with PRINT whether ` +
      "the producer has renamed the field. If so, declare both names, and use COALESCE of the two.";
    return [{ reason: "missing_column", message, count: Math.max(...missing.map(({ run }) => run)) }];
  }

  /** A query may read a topic more than once, and each reading has its own order. */
  #newCounts(key: string): Counts {
    const counts = new Map<string, number>();
    this.#counts.set(key, counts);
    return counts;
  }
}
