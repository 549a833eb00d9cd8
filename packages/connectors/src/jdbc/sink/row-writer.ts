/** Applies changes in order, in one transaction (IO40), and keeps the values that a change does not carry (IO46). */
import type { Database, SqlRow, SqlValue } from "../database.ts";
import type { MovedRows, Row } from "./moved-rows.ts";
import { type RowStep, equalities, keyOf, nameList, rowId, statementFor } from "./row-step.ts";
import { RecordError, type SinkOptions } from "./sink-options.ts";
import type { TargetColumn } from "./table-shapes.ts";

export class RowWriter {
  readonly #database: Database;
  readonly #skipsDuplicates: boolean;
  readonly #appliesDeletes: boolean;
  readonly #moved: MovedRows;
  /** Key changes that this transaction has completed. The same one may happen again, with other values. */
  readonly #completedMoves = new Set<string>();
  /** Those of them whose create came first. Their delete must not leave values for a later key change. */
  readonly #earlyCreates = new Set<string>();
  /** Saved rows that this transaction has replaced. After a rollback, their creates are written again and need them. */
  readonly #replacedRows = new Map<string, Row>();
  readonly #warn: (message: string) => void;
  readonly #warnedTables = new Set<string>();

  constructor(database: Database, options: SinkOptions, moved: MovedRows, warn: (message: string) => void) {
    this.#database = database;
    this.#skipsDuplicates = options.keyMode === "kafka";
    this.#appliesDeletes = options.deletes === "apply";
    this.#moved = moved;
    this.#warn = warn;
  }

  /** Returns the steps that were not applied, because their values are unavailable and no row has them. */
  async write(steps: readonly RowStep[]): Promise<ReadonlySet<RowStep>> {
    const missing = new Set<RowStep>();
    this.#completedMoves.clear();
    this.#earlyCreates.clear();
    await this.#database.begin();
    try {
      for (let from = 0, to = 1; from < steps.length; from = to++) {
        const step = steps[from]!;
        if (isBatchable(step)) {
          while (to < steps.length && isBatchable(steps[to]!) && haveSameStatement(step, steps[to]!)) to += 1;
          await this.#writeBatch(steps.slice(from, to));
        } else if (!(await this.#writeOne(step))) missing.add(step);
        for (const one of steps.slice(from, to)) {
          if (one.otherKey === null || one.type === "delete") continue;
          if (this.#deletedRow(one) === undefined) this.#earlyCreates.add(moveId(one));
          this.#completedMoves.add(moveId(one));
        }
      }
      await this.#database.execute("COMMIT");
    } catch (error) {
      for (const [id, row] of this.#replacedRows) this.#moved.set(id, row);
      await this.#database.execute("ROLLBACK").catch(() => undefined);
      throw error;
    } finally {
      this.#replacedRows.clear();
    }
    for (const id of this.#completedMoves) this.#moved.delete(id);
    return missing;
  }

  async #writeBatch(steps: readonly RowStep[]): Promise<void> {
    const database = this.#database;
    const first = steps[0]!;
    const statement = (rowCount: number) => statementFor(database, first, rowCount, this.#skipsDuplicates);
    const isOneStatement = database.dialect === "postgresql" && first.type === "upsert";
    for (const rows of isOneStatement ? withDistinctKeys(steps) : [steps.map(({ values }) => values)])
      await database.executeRows(statement, rows);
  }

  /** Returns false if the record lacks values and no existing row can supply them. */
  async #writeOne(step: RowStep): Promise<boolean> {
    const { type, table, kept, otherKey } = step;
    if (type === "truncate") await this.#database.execute(`DELETE FROM ${table.sqlName}`);
    else if (type === "delete") await this.#deleteOldKey(step, otherKey!);
    else if (type === "update") await this.#update(step, keyOf(step));
    else if (kept.length === 0) await this.#writeBatch([step]);
    else return this.#writeIncomplete(step);
    return true;
  }

  /** Takes the values that the record lacks from the row that a key change deleted, or leaves them in the table. */
  async #writeIncomplete(step: RowStep): Promise<boolean> {
    const { type, kept, otherKey } = step;
    const old = otherKey === null ? undefined : this.#deletedRow(step);
    if (old && kept.every(({ name }) => old.has(name))) {
      // Without a log position, `old` may be from an earlier key change, and this one's delete still to come.
      if (step.lsn === null && (await this.#exists(step, otherKey!))) this.#warnOfOrder(step);
      const values = [...step.values, ...kept.map(({ name }) => old.get(name)!)];
      await this.#writeBatch([{ ...step, columns: [...step.columns, ...kept], values }]);
      return true;
    }
    if (type === "insert") throw unavailableError(step);
    // An upsert would violate the NOT NULL of a kept column even if the row exists.
    if (await this.#update(step, keyOf(step))) return true;
    // The two halves of a key change are in different partitions, and this one arrived first.
    if (otherKey === null) return false;
    // A second row with the same values could violate a unique constraint, and without deletes it would stay. Without a
    // log position, the values that its delete then saves would be taken by the next key change between the same keys.
    const mustMove = step.table.isOrderSensitive || !this.#appliesDeletes || step.lsn === null;
    if (!(await (mustMove ? this.#update(step, otherKey) : this.#copyFrom(step, otherKey)))) return false;
    this.#warnOfOrder(step);
    return true;
  }

  /**
   * Creates the new row with the old row's values, and leaves the old row to its delete. false: there is no old row.
   *
   * The old key's partition may be ahead instead of behind. If the source changed the key 1 to 2 and then inserted
   * another row 1, the table may have that new row by now. Moving it to the key 2 would lose it, since no later record
   * writes it again.
   */
  async #copyFrom(create: RowStep, oldKey: SqlRow): Promise<boolean> {
    const { table, columns, keyCount, values, kept } = create;
    const condition = equalities(this.#database, columns.slice(0, keyCount), 0).join(" AND ");
    const select = `SELECT ${nameList(kept)} FROM ${table.sqlName} WHERE ${condition}`;
    const [old] = await this.#database.query(select, oldKey);
    if (old === undefined) return false;
    await this.#writeBatch([{ ...create, columns: [...columns, ...kept], values: [...values, ...old] }]);
    return true;
  }

  #deletedRow(create: RowStep) {
    return this.#completedMoves.has(moveId(create)) ? undefined : this.#moved.get(moveId(create));
  }

  #warnOfOrder({ table, kept }: RowStep): void {
    if (this.#warnedTables.has(table.sqlName)) return;
    this.#warnedTables.add(table.sqlName);
    this.#warn(
      `the table ${table.sqlName} may have stale values in ${nameList(kept)}: a key change's create could not be ` +
        "paired with its delete; set REPLICA IDENTITY FULL on the source table, and copy it again with a snapshot",
    );
  }

  async #exists({ table, columns, keyCount }: RowStep, key: SqlRow): Promise<boolean> {
    const condition = equalities(this.#database, columns.slice(0, keyCount), 0).join(" AND ");
    return (await this.#database.query(`SELECT 1 FROM ${table.sqlName} WHERE ${condition}`, key)).length > 0;
  }

  /** The first half of a key change. */
  async #deleteOldKey(step: RowStep, newKey: SqlRow): Promise<void> {
    const { table, values: oldKey } = step;
    const condition = equalities(this.#database, step.columns, 0).join(" AND ");
    const id = moveId(step);
    const followsCreate = this.#earlyCreates.delete(id);
    // Deleting a referenced row would fail, or cascade.
    if (table.isReferenced && !(await this.#exists(step, newKey))) {
      await this.#update({ ...step, values: newKey }, oldKey);
      return;
    }
    const select = `SELECT ${nameList(table.columns)} FROM ${table.sqlName} WHERE ${condition}`;
    const [row] = await this.#database.query(select, oldKey);
    if (row === undefined) return;
    const values = new Map(table.columns.map(({ name }, index) => [name, row[index]!]));
    const replaced = this.#moved.get(id);
    if (replaced !== undefined && !this.#replacedRows.has(id)) this.#replacedRows.set(id, replaced);
    this.#moved.set(id, values);
    if (!followsCreate) this.#completedMoves.delete(id);
    await this.#writeBatch([step]);
  }

  /** Gives the row with `key` the values of the step, including its key. false: there is no such row. */
  async #update(step: RowStep, key: SqlRow): Promise<boolean> {
    const { table, columns, keyCount, values } = step;
    const isSet = (column: TargetColumn, index: number) =>
      index < keyCount ? key[index] !== values[index] : column.generated !== "always";
    const set = columns.filter(isSet);
    const bound: SqlValue[] = [...values.filter((_, index) => isSet(columns[index]!, index)), ...key];
    const condition = equalities(this.#database, columns.slice(0, keyCount), set.length).join(" AND ");
    if (set.length === 0) return this.#exists(step, key);
    const assignments = equalities(this.#database, set, 0).join(", ");
    return (await this.#database.execute(`UPDATE ${table.sqlName} SET ${assignments} WHERE ${condition}`, bound)) > 0;
  }
}

/** The same for both halves of a key change. The log position distinguishes it from others between the same keys. */
function moveId(step: RowStep): string {
  const keys = step.type === "delete" ? [...keyOf(step), ...step.otherKey!] : [...step.otherKey!, ...keyOf(step)];
  return rowId(step.table, [...keys, step.lsn]);
}

function isBatchable({ type, kept, otherKey, columns }: RowStep): boolean {
  if (type === "delete") return otherKey === null;
  return (type === "insert" || type === "upsert") && kept.length === 0 && columns.length > 0;
}

function haveSameStatement(one: RowStep, other: RowStep): boolean {
  return (
    one.type === other.type &&
    one.keyCount === other.keyCount &&
    one.columns.length === other.columns.length &&
    one.columns.every((column, index) => column === other.columns[index])
  );
}

/**
 * One PostgreSQL statement cannot upsert a row twice. Earlier versions are dropped only if nothing can observe them.
 */
function withDistinctKeys(steps: readonly RowStep[]): SqlRow[][] {
  const groups = [new Map<string, SqlRow>()];
  for (const step of steps) {
    const id = rowId(step.table, keyOf(step));
    if (step.table.isOrderSensitive && groups.at(-1)!.has(id)) groups.push(new Map());
    groups.at(-1)!.set(id, step.values);
  }
  return groups.map((group) => [...group.values()]);
}

export function unavailableError({ kept }: RowStep): Error {
  return new RecordError(
    `the change does not carry the unchanged large values of ${nameList(kept)}, and no row has them; ` +
      "copy the row first with a snapshot, or set REPLICA IDENTITY FULL on the source table",
  );
}
