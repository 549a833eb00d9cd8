/** Writes records as rows. A rejected record is reported; a transient error never is (IO40, IO48). */
import type { SinkContext, SinkRecord, SinkTask } from "@vitrine/connect/plugin";
import { type Database, quoted } from "../database.ts";
import { classifyError, databaseError, openDatabase } from "../open-database.ts";
import { MovedRows } from "./moved-rows.ts";
import { type RowChange, rowChange } from "./row-change.ts";
import { type RowStep, keyOf, rowId, rowStep } from "./row-step.ts";
import { RowWriter } from "./row-writer.ts";
import { RecordError, type SinkOptions } from "./sink-options.ts";
import { TableShapes } from "./table-shapes.ts";

interface Planned {
  readonly record: SinkRecord;
  readonly change: RowChange;
}

interface Target {
  readonly database: Database;
  readonly shapes: TableShapes;
  readonly writer: RowWriter;
}

const ORDER_HINT =
  "if the source allowed this change, the records are out of order: route related tables to one topic with one partition";

export class JdbcSinkTask implements SinkTask {
  readonly #options: SinkOptions;
  readonly #moved = new MovedRows();
  /** Written or reported before a transient error interrupted their call, which the runtime repeats. */
  #finished = new WeakSet<SinkRecord>();
  #context: SinkContext | null = null;
  #target: Target | null = null;

  constructor(options: SinkOptions) {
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
        if (change !== null) planned.push({ record, change });
      } catch (error) {
        await this.#report(record, error as Error);
      }
    }
    if (planned.length > 0) await this.#writeAll(planned);
    this.#finished = new WeakSet();
  }

  async stop(): Promise<void> {
    const target = this.#target;
    this.#target = null;
    await target?.database.close().catch(() => undefined);
  }

  async #writeAll(given: readonly Planned[]): Promise<void> {
    const target = (this.#target ??= await this.#connect());
    const planned = given.some(({ change }) => change.otherKey !== null) ? inSourceOrder(given) : given;
    if ((await this.#write(target, planned, planned)) === null) return;
    // A table may have changed, or one record is at fault: write them one by one to find it.
    target.shapes.forget();
    const ordered = inSourceOrder(given);
    for (const [index, one] of ordered.entries()) {
      const rejection = await this.#write(target, [one], ordered.slice(index));
      if (rejection === null) this.#finished.add(one.record);
      else await this.#report(one.record, rejectionOf(one.change, rejection));
    }
  }

  /** Returns the error if a record is at fault, and throws any other. `pending` begins with `planned`. */
  async #write(target: Target, planned: readonly Planned[], pending: readonly Planned[]): Promise<Error | null> {
    const { shapes, writer } = target;
    const { address } = this.#options.connection;
    try {
      const steps: RowStep[] = [];
      const positions: number[] = [];
      for (const [index, { record, change }] of planned.entries()) {
        const table = shapes.known(change) ?? (await shapes.prepare(change));
        if (table === null) continue;
        steps.push(rowStep(change, record.topic, table, this.#options));
        positions.push(index);
      }
      // After a crash, an update is replayed although its row was deleted afterwards.
      const isDeletedLater = (step: RowStep) => {
        const [own, ...later] = pending.slice(positions[steps.indexOf(step)]);
        return later.some(({ record, change }) => {
          if (change.type === "write" || change.table !== own!.change.table) return false;
          const key = keyOf(rowStep(change, record.topic, step.table, this.#options));
          return change.type === "truncate" || rowId(step.table, key) === rowId(step.table, keyOf(step));
        });
      };
      await writer.write(steps, isDeletedLater);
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

  async #report(record: SinkRecord, error: Error): Promise<void> {
    await this.#context!.report(record, error);
    this.#finished.add(record);
  }
}

/** Merges the partitions by the source's log positions. Each partition keeps its own order. */
function inSourceOrder(planned: readonly Planned[]): readonly Planned[] {
  const latest = new Map<string, number>();
  const positioned = planned.map((one) => {
    const { topic, partition } = one.record.original;
    const lsn = Math.max(latest.get(`${topic}-${partition}`) ?? 0, one.change.lsn ?? 0);
    latest.set(`${topic}-${partition}`, lsn);
    // Both halves of a key change have one position, and the delete comes first.
    return { one, lsn, isSecondHalf: one.change.type === "write" && one.change.lsn === lsn };
  });
  const queues = [
    ...Map.groupBy(positioned, ({ one }) => `${one.record.original.topic}-${one.record.original.partition}`).values(),
  ];
  if (queues.length === 1 || planned.every(({ change }) => change.lsn === null)) return planned;
  for (const queue of queues) queue.reverse();
  const rank = (queue: typeof positioned) => {
    const next = queue.at(-1);
    return next === undefined ? Infinity : next.lsn + (next.isSecondHalf ? 0.5 : 0);
  };
  return planned.map(() => queues.reduce((best, queue) => (rank(queue) < rank(best) ? queue : best)).pop()!.one);
}

function rejectionOf({ table, origin }: RowChange, error: Error): Error {
  const { code = "" } = error as { code?: string };
  const mayBeOrder = origin === "envelope" && /^(?:2350[35]|SQLITE_CONSTRAINT_(?:FOREIGNKEY|UNIQUE))$/.test(code);
  const hint = mayBeOrder ? `; ${ORDER_HINT}` : "";
  return new Error(`the table ${quoted(table)} rejected the record: ${error.message}${hint}`, { cause: error });
}
