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
import { BatchWriter, type Written } from "./batch-writer.ts";
import { MissingRows, type Waiting } from "./missing-rows.ts";
import { MovedRows } from "./moved-rows.ts";
import { migrationFor } from "./outdated-table.ts";
import { ProgressStore } from "./progress-store.ts";
import { type RowChange, rowChange } from "./row-change.ts";
import { RowWriter, unavailableError } from "./row-writer.ts";
import { RecordError, type SinkOptions, StopError } from "./sink-options.ts";
import { type Planned, inSourceOrder, isKeyChange, partitionId, splitAtUnpaired } from "./source-order.ts";
import { MissingColumnError, TableShapes } from "./table-shapes.ts";

interface Target {
  readonly database: Database;
  readonly shapes: TableShapes;
  readonly writer: BatchWriter;
}

/** The other half of a key change may never arrive: a transform can drop it. */
const HOLD_MAX_MS = 30_000;
const HELD_RECORDS_MAX = 20_000;

const ORDER_HINT =
  "if the source allowed this change, the records are out of order or repeated: to copy to PostgreSQL, use " +
  "snapshot.mode=replica in the source and insert.mode=replica in a JdbcSink; otherwise drop the constraint";

const KEY_HINT = "add a primary key on the columns of the record's key, or set insert.mode=insert to append records";

export class JdbcSinkTask implements SinkTask {
  readonly #options: SinkOptions;
  readonly #moved = new MovedRows();
  readonly #missing = new MissingRows();
  /** The progress, if the database cannot store it. */
  readonly #unstored = new Map<string, string>();
  /** Written or reported before a transient error interrupted their call, which the runtime repeats. */
  readonly #finished = new WeakSet<SinkRecord>();
  /** Only a single task that applies deletes is sure to get both halves of a key change. */
  readonly #pairsKeyChanges: boolean;
  #held: readonly Planned[] = [];
  #heldSinceMs = 0;
  #hasSkipped = false;
  #assignedMs = Date.now();
  #context: SinkContext | null = null;
  #target: Target | null = null;

  constructor(options: SinkOptions, own: TaskConfig) {
    this.#pairsKeyChanges = options.deletes === "apply" && own["shares.partitions"] === undefined;
    this.#options = options;
  }

  start(context: SinkContext): void {
    this.#context = context;
  }

  open(): void {
    this.#assignedMs = Date.now();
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
    await this.#writeReady(planned, this.#held.length >= HELD_RECORDS_MAX);
    // Without deletes there is nothing to wait for.
    await this.#reject(this.#options.deletes === "apply" ? this.#missing.overdue() : this.#missing.waiting);
  }

  async commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]> {
    if (performance.now() - this.#heldSinceMs >= HOLD_MAX_MS) await this.#writeReady([], true);
    await this.#reject(this.#missing.overdue());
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
    target.writer.forget();
    for (const unit of smallestUnits(inSourceOrder(given))) {
      const { record, change } = unit[0]!;
      const rejection = await this.#write(target, unit);
      if (rejection === null) for (const one of unit) this.#finished.add(one.record);
      else if (rejection instanceof StopError) throw rejection;
      else if (change.type === "truncate") throw rejectionOf(change, rejection);
      else {
        await this.#failIfOutdated(target, unit[0]!, rejection);
        await this.#report(record, rejectionOf(change, rejection));
      }
    }
  }

  /** Later changes of the table would be rejected too, so `errors.tolerance` must not skip this one (IO49). */
  async #failIfOutdated({ database, shapes, writer }: Target, planned: Planned, rejection: Error): Promise<void> {
    const { change } = planned;
    const fail = async (error: unknown) => {
      await this.stop();
      throw databaseError(this.#options.connection.address, "cannot be written", error);
    };
    const isOutdated = rejection instanceof MissingColumnError || lacksKey(rejection);
    const keyFix = isOutdated && change.event.isChange ? await writer.noteKeyChange(planned).catch(fail) : null;
    if (keyFix !== null) {
      const rename =
        rejection instanceof MissingColumnError ? ". Or, if the source renamed a column, rename it here too" : "";
      throw new Error(`the table ${quoted(change.table)} cannot follow, because ${keyFix}${rename}`, {
        cause: rejection,
      });
    }
    if (isOutdated && change.origin === "envelope") throw rejectionOf(change, rejection);
    const table = shapes.known(change);
    if (table === undefined) return;
    const statement = await migrationFor(database, table, change, rejection).catch(fail);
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
    const { address } = this.#options.connection;
    try {
      this.#track(await target.writer.write(planned));
      return null;
    } catch (error) {
      if (error instanceof RecordError || classifyError(address, error) === "record") return error as Error;
      await this.stop();
      throw databaseError(address, "cannot be written", error);
    }
  }

  #track(written: readonly Written[]): void {
    for (const one of written) {
      if ("truncated" in one) {
        this.#missing.trackTruncate(one.truncated);
        continue;
      }
      this.#missing.track(one.record, one.step, one.isMissing);
      if (!one.isRepeat || this.#hasSkipped) continue;
      this.#hasSkipped = true;
      const { original } = one.record;
      this.#context!.log(
        "warn",
        `skipping records that ${one.step.table.sqlName} already has, from ${partitionId(original)}@` +
          `${original.offset}; to write them again, empty the table before you reset the offsets`,
      );
    }
  }

  async #connect(): Promise<Target> {
    const options = this.#options;
    const database = await openDatabase(options.connection, "write");
    const store = await ProgressStore.open(database, options, this.#unstored).catch(async (error: unknown) => {
      await database.close().catch(() => undefined);
      throw databaseError(options.connection.address, "cannot store the sink's progress", error);
    });
    const shapes = new TableShapes(database, options);
    const rows = new RowWriter(database, this.#moved);
    const task = { connector: this.#context!.connector, assignedMs: () => this.#assignedMs };
    return { database, shapes, writer: new BatchWriter({ database, shapes, rows, store, options, ...task }) };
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

/** Single records, except that successive truncates stay together: their tables may refer to each other. */
function smallestUnits(planned: readonly Planned[]): Planned[][] {
  const units: Planned[][] = [];
  for (const [index, one] of planned.entries())
    if (one.change.type === "truncate" && planned[index - 1]?.change.type === "truncate") units.at(-1)!.push(one);
    else units.push([one]);
  return units;
}

/** No unique constraint of the table matches an upsert's key. */
function lacksKey(error: Error): boolean {
  return (error as { code?: string }).code === "42P10" || error.message.startsWith("ON CONFLICT clause does not match");
}

function rejectionOf({ table, origin }: RowChange, error: Error): Error {
  const { code = "" } = error as { code?: string };
  const mayBeOrder = origin === "envelope" && /^(?:2350[35]|SQLITE_CONSTRAINT_(?:FOREIGNKEY|UNIQUE))$/.test(code);
  const hint = mayBeOrder ? `; ${ORDER_HINT}` : lacksKey(error) ? `; ${KEY_HINT}` : "";
  return new Error(`the table ${quoted(table)} rejected the record: ${error.message}${hint}`, { cause: error });
}
