/** Writes changes, and the progress of their tables, in one transaction (IO40, IO41a, IO42b). */
import type { SinkRecord } from "@vitrine/connect/plugin";
import { type Database, quoted } from "../database.ts";
import { type TimedKey, hasEarlierKey, noteKey, noteKeyChange } from "./feed-shape.ts";
import type { ProgressStore } from "./progress-store.ts";
import { admitTypes, checkTextIsKept } from "./reinterpreted-text.ts";
import { type RowStep, keyOf, rowStep } from "./row-step.ts";
import type { RowWriter } from "./row-writer.ts";
import { admitName, checkNameIsFree } from "./shared-names.ts";
import { type SinkOptions, StopError } from "./sink-options.ts";
import type { Planned } from "./source-order.ts";
import { type TableProgress, type Verdict, admitRow, admitTruncate, locate, noteEmpty } from "./table-progress.ts";
import type { TableShapes, TargetTable } from "./table-shapes.ts";

export interface BatchWriterParts {
  readonly database: Database;
  readonly shapes: TableShapes;
  readonly rows: RowWriter;
  readonly store: ProgressStore;
  readonly options: SinkOptions;
  readonly connector: string;
  /** When the task last got partitions. */
  readonly assignedMs: () => number;
}

interface WrittenRow {
  readonly record: SinkRecord;
  readonly step: RowStep;
  /** It was skipped, because the table already has it. */
  readonly isRepeat: boolean;
  /** Its values are unavailable, and no row has them. */
  isMissing: boolean;
}

/** `truncated` is a table's SQL name. */
export type Written = WrittenRow | { readonly truncated: string };

interface Bound extends Planned {
  /** null: a truncate. */
  readonly step: RowStep | null;
}

interface Target {
  readonly id: string;
  readonly progress: TableProgress;
  /** Read only for a truncate, and at the first write. null: it does not exist. */
  readonly table?: TargetTable | null;
}

export class BatchWriter {
  readonly #parts: BatchWriterParts;
  /** The targets that this connection has written. */
  readonly #seen = new Set<string>();
  /** By table and topic, the key with which a table is written again (IO49c). */
  readonly #newKeys = new Map<string, ReadonlyMap<string, TimedKey>>();

  constructor(parts: BatchWriterParts) {
    this.#parts = parts;
  }

  /** Returns what happened, in order. Changes that precede a truncate which is already applied are left out. */
  async write(planned: readonly Planned[]): Promise<readonly Written[]> {
    const { database, shapes, rows, store, options } = this.#parts;
    const checksText = database.dialect === "postgresql" && !options.hasEarlierDefaults;
    const bound: Bound[] = [];
    for (const { record, change } of planned) {
      // Before the table is created, which must not get the earlier key.
      const newKey = (this.#newKeys.get(change.table) ?? (await this.#readNewKeys(change.table))).get(
        record.original.topic,
      );
      if (newKey !== undefined && hasEarlierKey(change, record.original, newKey)) continue;
      // A truncate counts even if its table does not exist: its other copies must not delete the rows that follow.
      const table = change.type === "truncate" ? undefined : (shapes.known(change) ?? (await shapes.prepare(change)));
      if (table !== null) bound.push({ record, change, step: table ? rowStep(change, record, table, options) : null });
      if (table && checksText && change.event.isChange) checkTextIsKept(change, table, database);
    }
    this.#checkProgressIsStored(bound);
    let targets: ReadonlyMap<string, Target> = new Map();
    const written = await rows.inTransaction(async () => {
      targets = await this.#lock(bound);
      const result = await this.#apply(bound, targets);
      for (const { id, progress } of new Set(targets.values())) await store.store(id, progress);
      return result;
    });
    for (const { id, progress } of targets.values()) {
      store.remember(id, progress);
      this.#seen.add(id);
    }
    return written;
  }

  /** After an error, because a table may have been dropped. */
  forget(): void {
    this.#parts.shapes.forget();
    this.#seen.clear();
    this.#newKeys.clear();
  }

  /** For a change whose key the table lacks: the fix if the source has changed its key, otherwise null. */
  async noteKeyChange({ record: { original }, change }: Planned): Promise<string | null> {
    const { shapes, rows, store, connector } = this.#parts;
    if (store.missingGrant !== null) return null;
    const id = store.targetOf(shapes.parts(change.table));
    return rows.inTransaction(async () => {
      const progress = await store.lock(id);
      const fix = noteKeyChange(locate(progress, { connector, original }).feed, change, original);
      if (fix !== null) await store.store(id, progress);
      return fix;
    });
  }

  async #readNewKeys(name: string): Promise<ReadonlyMap<string, TimedKey>> {
    const { shapes, store, connector } = this.#parts;
    const keys = new Map<string, TimedKey>();
    for (const { connector: writer, topic, keyChange } of (await store.read(store.targetOf(shapes.parts(name))))
      .feeds) {
      if (writer !== connector || keyChange === undefined) continue;
      // A table that has kept its rows needs every change.
      if (keyChange.isRebuilt || (await shapes.read(name)) === null) keys.set(topic, keyChange);
    }
    this.#newKeys.set(name, keys);
    return keys;
  }

  /** Upserts and deletes end in the right state however often they are applied, so they need no progress. */
  #checkProgressIsStored(bound: readonly Bound[]): void {
    const { store, options } = this.#parts;
    const grant = options.hasEarlierDefaults ? null : store.missingGrant;
    if (grant === null) return;
    const needsProgress = ({ step }: Bound) =>
      step === null || isAppended(step) || (step.otherKey !== null && step.kept.length > 0);
    const first = bound.find(needsProgress);
    if (first === undefined) return;
    throw new StopError(
      `a crash could repeat a change of ${quoted(first.change.table)}, because the user may not store the sink's ` +
        `progress; have an administrator run this, and restart the task: ${grant}`,
    );
  }

  /** Returns the targets by the name that the changes have for them. */
  async #lock(bound: readonly Bound[]): Promise<ReadonlyMap<string, Target>> {
    const { shapes, store } = this.#parts;
    const truncated = new Set(bound.filter(({ step }) => step === null).map(({ change }) => change.table));
    const names = new Set(bound.map(({ change }) => change.table));
    const namesById = Map.groupBy(names, (name) => store.targetOf(shapes.parts(name)));
    const targets = new Map<string, Target>();
    // Every task locks in the same order.
    for (const id of [...namesById.keys()].toSorted()) {
      const own = namesById.get(id)!;
      let target: Target = { id, progress: await store.lock(id) };
      // An operator who has dropped or emptied the table and reset the offsets wants its rows again. A reset restarts
      // the task, so that shows at the first write.
      if (!this.#seen.has(id) || own.some((name) => truncated.has(name))) {
        const table = await shapes.read(own[0]!);
        if (table === null || (await this.#isEmpty(table))) noteEmpty(target.progress);
        target = { ...target, table };
      }
      for (const name of own) targets.set(name, target);
    }
    return targets;
  }

  async #isEmpty(table: TargetTable): Promise<boolean> {
    const { database } = this.#parts;
    if (!(await database.isReadable(table))) return false;
    return (await database.query(`SELECT 1 FROM ${table.sqlName} LIMIT 1`)).length === 0;
  }

  async #apply(bound: readonly Bound[], targets: ReadonlyMap<string, Target>): Promise<Written[]> {
    const written: Written[] = [];
    /** Either rows or truncates are pending, never both. */
    const rows: WrittenRow[] = [];
    const truncated = new Set<TargetTable>();
    for (const one of bound) {
      const { progress, table } = targets.get(one.change.table)!;
      const verdict = this.#admit(progress, one);
      if (verdict === "obsolete") continue;
      const { record, step } = one;
      if (step === null) {
        if (!table) continue;
        await this.#writeRows(rows.splice(0));
        truncated.add(table);
        written.push({ truncated: table.sqlName });
        continue;
      }
      if (truncated.size > 0) await this.#truncate([...truncated]);
      truncated.clear();
      // A repeated delete may find a later row, whose values the create of its key change must not get.
      const own = verdict === "again" && step.type === "delete" ? { ...step, otherKey: null } : step;
      const row = { record, step: own, isRepeat: verdict === "repeat", isMissing: false };
      rows.push(row);
      written.push(row);
    }
    await this.#writeRows(rows);
    if (truncated.size > 0) await this.#truncate([...truncated]);
    return written;
  }

  /** A truncate that is not to be applied is obsolete. */
  #admit(progress: TableProgress, { record: { original }, change, step }: Bound): Verdict {
    const { connector, database, options, assignedMs } = this.#parts;
    const { table: source, sentMs, truncateId: id } = change.event;
    try {
      if (step === null) {
        const truncate = { connector, original, source, sentMs, id, mayDeleteHistory: options.truncates === true };
        return admitTruncate(progress, truncate, options.hasEarlierDefaults) ? "new" : "obsolete";
      }
      if (!options.hasEarlierDefaults) checkNameIsFree(progress, source, change.table);
      // Constraints and triggers would notice the earlier states that a repeat passes through.
      const isRepeatable = !isAppended(step) && step.kept.length === 0 && !step.table.isOrderSensitive;
      const row = {
        connector,
        original,
        source,
        sentMs,
        assignedMs: assignedMs(),
        isDelete: step.type === "delete",
        isRepeatable,
        isHistory: change.isHistory,
        isCopy: isRepeatable && step.type === "upsert" && change.event.isChange,
        isSnapshot: change.event.op === "r",
      };
      const verdict = admitRow(progress, row, options.hasEarlierDefaults);
      if (verdict === "obsolete" || verdict === "repeat") return verdict;
      const { feed } = locate(progress, row);
      if (!options.hasEarlierDefaults) admitName(progress.feeds, feed, change, options.tableFormat);
      if (verdict === "new" && change.event.isChange) {
        admitTypes(feed, change, step.table, database);
        noteKey(feed, change, original);
      }
      return verdict;
    } catch (error) {
      if (!(error instanceof StopError)) throw error;
      const at = `${original.topic}-${original.partition}@${original.offset}`;
      throw new StopError(`the table ${quoted(change.table)} cannot follow its source at ${at}: ${error.message}`);
    }
  }

  async #writeRows(all: readonly WrittenRow[]): Promise<void> {
    const { rows } = this.#parts;
    // It may have been waiting for its row when the task ended, and must not be skipped unnoticed.
    for (const row of all)
      if (row.isRepeat && row.step.kept.length > 0 && row.step.type === "upsert")
        row.isMissing = !(await rows.exists(row.step, keyOf(row.step)));
    const missing = new Set(await rows.write(all.filter(({ isRepeat }) => !isRepeat).map(({ step }) => step)));
    for (const row of all) row.isMissing ||= missing.has(row.step);
  }

  async #truncate(tables: readonly TargetTable[]): Promise<void> {
    const { database, options } = this.#parts;
    // A cascade would delete rows that their source still has.
    const referrer = options.hasEarlierDefaults ? null : await database.referrer(tables);
    if (referrer !== null)
      throw new StopError(
        `${tables.map(({ sqlName }) => sqlName).join(", ")} cannot be truncated as in the source, because rows of ` +
          `${referrer} refer to it; drop that foreign key, or empty ${referrer} if its source was truncated too, and ` +
          "restart the task",
      );
    await database.deleteAll(tables);
  }
}

const isAppended = ({ type, skipsDuplicates }: RowStep) => type === "insert" && !skipsDuplicates;
