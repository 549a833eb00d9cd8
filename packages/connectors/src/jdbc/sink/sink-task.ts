/** Writes records as rows. A rejected record is reported; a transient error never is (IO40, IO48). */
import type {
  ClosedPartition,
  SinkContext,
  SinkRecord,
  SinkTask,
  TaskConfig,
  TopicOffset,
} from "@vitrine/connect/plugin";
import { type Database, quoted } from "../database.ts";
import { classifyError, databaseError, openDatabase } from "../open-database.ts";
import { MissingRows, type Waiting } from "./missing-rows.ts";
import { MovedRows } from "./moved-rows.ts";
import { migrationFor } from "./outdated-table.ts";
import { QuotedKeys } from "./quoted-keys.ts";
import { type RowChange, rowChange } from "./row-change.ts";
import { type RowStep, rowStep } from "./row-step.ts";
import { RowWriter, unavailableError } from "./row-writer.ts";
import { RecordError, type SinkOptions } from "./sink-options.ts";
import { type Planned, inSourceOrder, isKeyChange, partitionId, splitAtUnpaired } from "./source-order.ts";
import { StaleRows } from "./stale-rows.ts";
import { MissingColumnError, TableShapes } from "./table-shapes.ts";

interface Target {
  readonly database: Database;
  readonly shapes: TableShapes;
  readonly writer: RowWriter;
}

/** The other half of a key change may never arrive: a transform can drop it. */
const HOLD_MAX_MS = 30_000;
const HELD_RECORDS_MAX = 20_000;

const ORDER_HINT =
  "if the source allowed this change, the records are out of order or repeated: to copy to PostgreSQL, use " +
  "snapshot.mode=replica in the source and insert.mode=replica in a JdbcSink; otherwise drop the constraint";

export class JdbcSinkTask implements SinkTask {
  readonly #options: SinkOptions;
  readonly #moved = new MovedRows();
  readonly #missing = new MissingRows();
  readonly #stale = new StaleRows();
  readonly #quotedKeys = new QuotedKeys(() => this.#listProblems());
  /** Written or reported before a transient error interrupted their call, which the runtime repeats. */
  readonly #finished = new WeakSet<SinkRecord>();
  /** Only a single task that applies deletes is sure to get both halves of a key change. */
  readonly #pairsKeyChanges: boolean;
  #held: readonly Planned[] = [];
  #heldSinceMs = 0;
  #context: SinkContext | null = null;
  #target: Target | null = null;

  constructor(options: SinkOptions, own: TaskConfig) {
    this.#pairsKeyChanges = options.deletes === "apply" && own["shares.partitions"] === undefined;
    this.#options = options;
  }

  start(context: SinkContext): void {
    this.#context = context;
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    const planned: Planned[] = [];
    for (const record of records) {
      if (this.#finished.has(record)) continue;
      try {
        const change = rowChange(record, this.#options);
        if (change === null) continue;
        planned.push({ record, change });
        if (this.#options.keyMode === "record_key") this.#quotedKeys.check(record, change);
      } catch (error) {
        await this.#report(record, error as Error);
      }
    }
    await this.#writeReady(planned, this.#held.length >= HELD_RECORDS_MAX);
    // Without deletes there is nothing to wait for.
    await this.#reject(this.#options.deletes === "apply" ? this.#missing.overdue() : this.#missing.waiting);
  }

  async commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]> {
    if (performance.now() - this.#heldSinceMs >= HOLD_MAX_MS) await this.#writeReady([], true);
    await this.#reject(this.#missing.overdue());
    if (this.#stale.tableCount > 0) this.#listProblems();
    // Within a partition, the waiting records precede the held ones.
    const unfinished = [...this.#missing.waiting, ...this.#held];
    return offsets.map((next) => {
      const first = unfinished.find(({ record }) => partitionId(record.original) === partitionId(next));
      return first === undefined ? next : { ...next, offset: first.record.original.offset };
    });
  }

  async close(partitions: readonly ClosedPartition[]): Promise<void> {
    // Records of a deleted topic cannot be read again.
    if (partitions.some(({ deleted }) => deleted)) await this.#writeReady([], true);
    const waitingIn = (one: ClosedPartition) =>
      this.#missing.waiting.filter(({ record }) => partitionId(record.original) === partitionId(one));
    await this.#reject(partitions.filter(({ deleted }) => deleted).flatMap(waitingIn));
    for (const one of partitions.flatMap(waitingIn)) this.#missing.remove(one);
    const closed = new Set(partitions.map(partitionId));
    this.#held = this.#held.filter(({ record }) => !closed.has(partitionId(record.original)));
  }

  async stop(): Promise<void> {
    const target = this.#target;
    this.#target = null;
    await target?.database.close().catch(() => undefined);
  }

  /** The held records stay unchanged if writing fails, because the runtime repeats the call. */
  async #writeReady(arrived: readonly Planned[], isOverdue: boolean): Promise<void> {
    const all = [...this.#held.filter(({ record }) => !this.#finished.has(record)), ...arrived];
    const mayHold = this.#pairsKeyChanges && !isOverdue && all.some(isKeyChange);
    const { ready, held } = mayHold ? splitAtUnpaired(all) : { ready: all, held: [] };
    if (ready.length > 0) await this.#writeAll(ready);
    if (held[0] !== this.#held[0]) this.#heldSinceMs = performance.now();
    this.#held = held;
  }

  async #writeAll(given: readonly Planned[]): Promise<void> {
    const target = (this.#target ??= await this.#connect());
    const planned = given.some(isKeyChange) ? inSourceOrder(given) : given;
    if ((await this.#write(target, planned)) === null) return;
    // A table may have changed, or one record is at fault: write them one by one to find it.
    target.shapes.forget();
    for (const one of inSourceOrder(given)) {
      const rejection = await this.#write(target, [one]);
      if (rejection === null) this.#finished.add(one.record);
      else {
        await this.#failIfOutdated(target, one.change, rejection);
        await this.#report(one.record, rejectionOf(one.change, rejection));
      }
    }
  }

  /** Later changes of the table would be rejected too, so `errors.tolerance` must not skip this one (IO49). */
  async #failIfOutdated({ database, shapes }: Target, change: RowChange, rejection: Error): Promise<void> {
    if (rejection instanceof MissingColumnError && change.origin === "envelope") throw rejectionOf(change, rejection);
    const table = shapes.known(change);
    if (table === undefined) return;
    const statement = await migrationFor(database, table, change, rejection).catch(async (error: unknown) => {
      await this.stop();
      throw databaseError(this.#options.connection.address, "cannot be written", error);
    });
    if (statement === null) return;
    const { message } = rejectionOf(change, rejection);
    throw new Error(`${message}; the source's column differs, so run ${statement} and restart the task`);
  }

  async #reject(waiting: readonly Waiting[]): Promise<void> {
    for (const one of waiting) {
      const reason = unavailableError(one.step).message;
      await this.#report(one.record, new Error(`the table ${one.step.table.sqlName} rejected the record: ${reason}`));
      this.#missing.remove(one);
    }
  }

  /** Returns the error if a record is at fault, and throws any other. */
  async #write(target: Target, planned: readonly Planned[]): Promise<Error | null> {
    const { shapes, writer } = target;
    const { address } = this.#options.connection;
    try {
      const steps: RowStep[] = [];
      const records: SinkRecord[] = [];
      for (const { record, change } of planned) {
        const table = shapes.known(change) ?? (await shapes.prepare(change));
        if (table === null) continue;
        steps.push(rowStep(change, record.topic, table, this.#options));
        records.push(record);
      }
      const outcomes = await writer.write(steps);
      const staleTableCount = this.#stale.tableCount;
      for (const [index, step] of steps.entries()) {
        this.#missing.track(records[index]!, step, outcomes[index] === "missing");
        this.#stale.track(step, outcomes[index]!);
      }
      // Each changed line is logged, so the row counts are only updated at each commit.
      if (this.#stale.tableCount !== staleTableCount) this.#listProblems();
      return null;
    } catch (error) {
      if (error instanceof RecordError || classifyError(address, error) === "record") return error as Error;
      await this.stop();
      throw databaseError(address, "cannot be written", error);
    }
  }

  async #connect(): Promise<Target> {
    const database = await openDatabase(this.#options.connection, "write");
    return {
      database,
      shapes: new TableShapes(database, this.#options),
      writer: new RowWriter(database, this.#options, this.#moved),
    };
  }

  /** A report replaces the previous one, so it has the problems of every kind. */
  #listProblems(): void {
    this.#context!.reportProblems([...this.#quotedKeys.problems, ...this.#stale.problems]);
  }

  async #report(record: SinkRecord, error: Error): Promise<void> {
    await this.#context!.report(record, error);
    this.#finished.add(record);
  }
}

/** A single task has the empty configuration. */
export function planTasks(_config: unknown, maxTasks: number): TaskConfig[] {
  return Array.from({ length: maxTasks }, (): TaskConfig => (maxTasks > 1 ? { "shares.partitions": "true" } : {}));
}

function rejectionOf({ table, origin }: RowChange, error: Error): Error {
  const { code = "" } = error as { code?: string };
  const mayBeOrder = origin === "envelope" && /^(?:2350[35]|SQLITE_CONSTRAINT_(?:FOREIGNKEY|UNIQUE))$/.test(code);
  const hint = mayBeOrder ? `; ${ORDER_HINT}` : "";
  return new Error(`the table ${quoted(table)} rejected the record: ${error.message}${hint}`, { cause: error });
}
