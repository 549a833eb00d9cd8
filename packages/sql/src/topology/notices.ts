/** Explains the records that a query skipped, and why it has no results. Persistent and push queries share it. */
import { errorMessageOf } from "@vitrine/core";
import type { DropReason, OperatorMetrics, RecordMetadata } from "@vitrine/streams";
import { taskCounter } from "@vitrine/streams/embedding";
import type { Flaw } from "../cdc/table-state.ts";
import { formatName } from "../language/names.ts";
import type { PersistentPlan, Step, StepOf } from "../planner/plan.ts";
import { stepsOf } from "../planner/sources.ts";
import { isLoss, type Notice } from "../queries/query-result.ts";
import type { DoubtfulValue } from "../values/reporting.ts";
import { windowGraceMs } from "./grace.ts";
import { JOIN_KEY_ADVICE, JoinMatches } from "./join-matches.ts";
import { MissingColumns } from "./missing-columns.ts";
import { type OnProblem, type Problem, SAMPLE_CHARS_MAX } from "./problems.ts";

const CLOCK_SKEW_MS = 5_000;
const GRACE_ADVICE = "Increase the GRACE PERIOD to include older records.";

/** Such as "1 record" and "1,200 records". */
export function counted(count: number, noun: string): string {
  return `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;
}

function located(at: RecordMetadata | null): string {
  return at === null ? "" : ` (topic ${at.topic}, partition ${at.partition}, offset ${at.offset})`;
}

type Failure = Exclude<Problem["reason"], DoubtfulValue["reason"]>;

const PROBLEM_ADVICE: Readonly<Record<Failure, string>> = {
  unreadable: "Compare KEY_FORMAT, VALUE_FORMAT and the column types with the output of PRINT.",
  invalid_timestamp: "Check the TIMESTAMP and TIMESTAMP_FORMAT properties.",
  error: "Correct the expression or the data. For NULL in place of text that cannot be cast, use TRY_CAST.",
};

const ROW_EFFECTS = {
  unreadable:
    "In a table, such a record still replaces its key's row: a column that does not fit is NULL, and a value that " +
    "cannot be read at all deletes the row.",
  invalid_timestamp: "In a table, such a record still replaces its key's row, with another time.",
};

/** With `hasRows`, some of the records may belong to a table. */
function problemMessage(reason: Failure, count: number, example: string, hasRows: boolean): string {
  if (reason === "error") return `The query continued after ${counted(count, "error")}.${example}`;
  const records =
    reason === "unreadable"
      ? counted(count, "unreadable record")
      : `${counted(count, "record")} without a valid timestamp`;
  const start = hasRows ? `Found ${records}.${example} ${ROW_EFFECTS[reason]}` : `Skipped ${records}.${example}`;
  return `${start} ${PROBLEM_ADVICE[reason]}`;
}

function sampleOf(message: string): string {
  return message.length > SAMPLE_CHARS_MAX ? `${message.slice(0, SAMPLE_CHARS_MAX)}...` : message;
}

const exampleOf = ({ message, at }: Problem) => ` Example${located(at)}: ${sampleOf(message)}.`;

export function problemNotice(problem: Problem, count: number, hasRows = problem.isRow === true): Notice {
  const { reason, message } = problem;
  if (reason === "dates_as_text") return { reason, message, count: null };
  return { reason, message: problemMessage(reason, count, exampleOf(problem), hasRows), count };
}

/** About the keys of a table whose newest record is bad. */
export function flawedRowsNotice(example: Problem, count: number, mayBeMore: boolean): Notice {
  const message =
    `The newest record of ${mayBeMore ? "at least " : ""}${counted(count, "key")} is unreadable.` +
    `${exampleOf(example)} Write each such key again, delete it, or correct the table's declaration.`;
  return { reason: example.reason, message, count };
}

/** For a query that stops at the problem. Null if the problem only explains a value. */
export function failureMessage({ reason, message, at, cause, isRow }: Problem): string | null {
  if (reason === "dates_as_text") return null;
  if (reason === "error" && cause === undefined) return `The result is incomplete${located(at)}: ${sampleOf(message)}.`;
  const subject = reason === "error" ? "A value cannot be computed" : `A ${isRow ? "row" : "record"} cannot be read`;
  const detail = sampleOf(cause === undefined ? message : errorMessageOf(cause));
  return `${subject}${located(at)}: ${detail}. ${PROBLEM_ADVICE[reason]}`;
}

/** Counts by name, over all runs and servers of a persistent query. Others count in memory. */
type Totals = ReadonlyMap<string, number>;

/** The drops that are not reported as problems. */
const DROP_MESSAGES = new Map<DropReason, (count: number, at: string) => string>([
  [
    "null_key",
    (count, at) =>
      `Skipped ${counted(count, "record")} with a NULL key${at}. A table's primary key and a join key ` +
      "must not be NULL. Produce records with keys, or replace NULL with COALESCE.",
  ],
  [
    "null_value",
    (count, at) =>
      `Skipped ${counted(count, "record")} with a NULL value${at}. This query ignores tombstones; ` +
      "declare the topic as a table to apply them.",
  ],
  [
    "late",
    (count, at) =>
      `Skipped ${counted(count, "late record")}${at}, counted once per window that had already closed. ` + GRACE_ADVICE,
  ],
  [
    "no_join_match",
    (count, at) =>
      `The join found no matching table row for ${counted(count, "record")}${at}. The row must have the same key ` +
      "and, to match a stream's record, be written before the query reads that. Use LEFT JOIN to keep such records. " +
      JOIN_KEY_ADVICE,
  ],
]);

/** Stream time cannot follow a clock back: the windows that it has passed are already emitted or deleted. */
export function withClockAdvice(notice: Notice, aheadMs: number, sink: PersistentPlan["sink"]): Notice {
  if (notice.reason !== "late" || aheadMs <= CLOCK_SKEW_MS) return notice;
  const advice =
    `Stream time is about ${counted(Math.ceil(aheadMs / 60_000), "minute")} ahead of the clock, so new records are ` +
    `late until the clock catches up. Run \`REBUILD ${formatName(sink.name)};\` to recompute the result.`;
  return { ...notice, message: notice.message.replace(GRACE_ADVICE, () => advice) };
}

function dropNotices(drops: OperatorMetrics["dropped"], totals?: Totals): Notice[] {
  return [...DROP_MESSAGES].flatMap(([reason, messageOf]) => {
    const matching = drops.filter((drop) => drop.reason === reason);
    const count = totals ? (totals.get(`drop:${reason}`) ?? 0) : matching.reduce((sum, drop) => sum + drop.count, 0);
    return count === 0 ? [] : { reason, message: messageOf(count, located(matching[0]?.last ?? null)), count };
  });
}

/** Only for a query that release 0.6.0 has run. The results stay wrong after a restart, so the notice stays too. */
export function misplacedKeyNotices(warnings: readonly string[], totals: Totals, fix: string): Notice[] {
  const message =
    "A source topic had keys in the wrong partition, so rows can be missing, outdated or counted twice, unless all " +
    `its producers use the same custom partitioner. The query was planned by an earlier release; ${fix}.`;
  const reason = "misplaced_key";
  return warnings.length > 0 || totals.has(reason) ? [{ reason, message, count: null }] : [];
}

type Counters = ReadonlyMap<string, OperatorMetrics>;

function streamJoinNotice({ id, type, within }: StepOf<"join">, counters: Counters): Notice | null {
  if (within === null || counters.get(`${id}-merge`)?.forwarded !== 0) return null;
  const count = ["this", "other"].reduce(
    (sum, side) => sum + (counters.get(`${id}-${side}-windowed`)?.processed ?? 0),
    0,
  );
  if (count === 0) return null;
  const start = `The join has found no match for ${counted(count, "record")}.`;
  if (type === "INNER") {
    const rule = "Records match if their keys are equal and their timestamps are in the WITHIN range.";
    return { reason: "no_join_match", message: `${start} ${rule}`, count };
  }
  const rule = "An unmatched record is emitted only after a newer record has closed its window.";
  return { reason: "window_open", message: `${start} ${rule}`, count };
}

/** Null unless the step has had input, but no output. */
function stepNotice(step: Step, counters: Counters): Notice | null {
  if (step.kind === "join") return streamJoinNotice(step, counters);
  const { processed: count = 0, forwarded = 0 } = counters.get(step.id) ?? {};
  if (count === 0 || forwarded > 0) return null;
  if (step.kind === "filter") {
    const clause = step.id.endsWith("-on") ? "ON" : step.id.toUpperCase();
    const message = `The ${clause} condition has rejected every row so far (${counted(count, "row")}).`;
    return { reason: "filtered", message, count };
  }
  if (step.kind === "explode") {
    const message = `${step.calls[0]!.name} has returned no rows for ${counted(count, "record")}; check its argument.`;
    return { reason: "filtered", message, count };
  }
  if (step.kind !== "aggregate" || !step.isFinal) return null;
  const message =
    `No window has closed after ${counted(count, "record")}. EMIT FINAL emits a window when a record arrives whose ` +
    `timestamp is past the window's end plus the grace period (${windowGraceMs(step.window!, true)} ms). ` +
    "A timestamp in the future does not count. Use EMIT CHANGES to see open windows.";
  return { reason: "window_open", message, count };
}

/** Retains a count and the latest example for each reason. */
export class QueryNotices {
  readonly joins = new JoinMatches();
  readonly missingColumns: MissingColumns;
  readonly #steps: readonly Step[];
  readonly #problems = new Map<Problem["reason"], { count: number; last: Problem }>();
  /** For a table over change events, the latest example of each flaw. */
  readonly flaws = new Map<Flaw, string>();
  readonly #hasRows: boolean;

  constructor(root: Step, { isPersistent = false, skipsUnfitRows = false } = {}) {
    this.missingColumns = new MissingColumns(isPersistent);
    this.#steps = stepsOf(root);
    this.#hasRows = !skipsUnfitRows && this.#steps.some((step) => step.kind === "source" && step.produces === "TABLE");
  }

  readonly onProblem: OnProblem = (problem) => {
    const count = (this.#problems.get(problem.reason)?.count ?? 0) + 1;
    taskCounter(problem.reason)();
    this.#problems.set(problem.reason, { count, last: problem });
  };

  readonly onFlaw = (flaw: Flaw, example: string): void => void this.flaws.set(flaw, sampleOf(example));

  /** How many reasons its problems have had. */
  get reasonCount(): number {
    return this.#problems.size;
  }

  /** The latest error for each reason, without a count or location. */
  lastErrors(): Omit<Notice, "count">[] {
    return Array.from(this.#problems, ([reason, { last }]) => ({ reason, message: sampleOf(last.message) })).filter(
      isLoss,
    );
  }

  /** The notices about records and values that were skipped. `drops` are those of all operators. */
  skipped(drops: OperatorMetrics["dropped"], totals?: Totals): Notice[] {
    const problems = [...this.#problems].flatMap(([reason, { count, last }]) => {
      const notice = problemNotice(last, totals ? (totals.get(reason) ?? 0) : count, this.#hasRows);
      return notice.count === 0 ? [] : notice;
    });
    // Examples quote records, so they are not committed where every reader of the group's offsets could see them.
    for (const reason of ["unreadable", "invalid_timestamp", "error"] as const) {
      const count = this.#problems.has(reason) ? undefined : totals?.get(reason);
      if (count !== undefined)
        problems.push({ reason, message: problemMessage(reason, count, "", this.#hasRows), count });
    }
    return [
      ...problems,
      ...dropNotices(drops, totals),
      ...this.joins.notices(totals),
      ...this.missingColumns.notices(totals),
    ];
  }

  /** Adds the steps that have had input but no output. `operators` are those of the query's metrics. */
  list(operators: readonly OperatorMetrics[], totals?: Totals): Notice[] {
    // A table over change events reports the events without a key itself, because a new snapshot makes up for them.
    const hasEnvelope = this.#steps.some(({ kind }) => kind === "changes");
    const counters = new Map(operators.map((operator) => [operator.name, operator]));
    const stalls = this.#steps.flatMap((step) => stepNotice(step, counters) ?? []);
    const notices = [
      ...this.skipped(
        operators.flatMap(({ dropped }) => dropped),
        totals,
      ).filter(({ reason }) => !hasEnvelope || reason !== "null_key"),
      ...stalls,
    ];
    return [...new Map(notices.map((notice) => [notice.reason, notice])).values()];
  }
}
