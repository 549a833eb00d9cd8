/** Applies changes in order (IO40), and keeps the values that a change does not carry (IO46). */
import type { Database, SqlRow, SqlValue } from "../database.ts";
import type { MovedRows, Row } from "./moved-rows.ts";
import { type RowStep, equalities, idInTable, keyOf, moveId, nameList, statementFor } from "./row-step.ts";
import { RecordError } from "./sink-options.ts";
import type { TargetColumn } from "./table-shapes.ts";

export class RowWriter {
  readonly #database: Database;
  readonly #moved: MovedRows;
  /** Key changes that this transaction has completed. The same one may happen again, with other values. */
  readonly #completedMoves = new Set<string>();
  /** Saved rows that this transaction has replaced. After a rollback, their creates are written again and need them. */
  readonly #replacedRows = new Map<string, Row>();

  constructor(database: Database, moved: MovedRows) {
    this.#database = database;
    this.#moved = moved;
  }

  async inTransaction<Result>(work: () => Promise<Result>): Promise<Result> {
    await this.#database.begin();
    try {
      const result = await work();
      await this.#database.execute("COMMIT");
      for (const id of this.#completedMoves) this.#moved.delete(id);
      return result;
    } catch (error) {
      for (const [id, row] of this.#replacedRows) this.#moved.set(id, row);
      await this.#database.execute("ROLLBACK").catch(() => undefined);
      throw error;
    } finally {
      this.#completedMoves.clear();
      this.#replacedRows.clear();
    }
  }

  /** Returns the steps that it has not applied, because their values are unavailable and no row has them. */
  async write(steps: readonly RowStep[]): Promise<RowStep[]> {
    const missing: RowStep[] = [];
    for (let from = 0, to = 1; from < steps.length; from = to++) {
      const step = steps[from]!;
      if (isBatchable(step)) {
        while (to < steps.length && isBatchable(steps[to]!) && haveSameStatement(step, steps[to]!)) to += 1;
        await this.#writeBatch(steps.slice(from, to));
      } else if (!(await this.#writeOne(step))) missing.push(step);
      for (const one of steps.slice(from, to))
        if (one.otherKey !== null && one.type !== "delete") this.#completedMoves.add(moveId(one));
    }
    return missing;
  }

  async #writeBatch(steps: readonly RowStep[]): Promise<void> {
    const database = this.#database;
    const first = steps[0]!;
    const statement = (rowCount: number) => statementFor(database, first, rowCount);
    const isOneStatement = database.dialect === "postgresql" && first.type === "upsert";
    for (const rows of isOneStatement ? withDistinctKeys(steps) : [steps.map(({ values }) => values)])
      await database.executeRows(statement, rows, !first.table.isOrderSensitive);
  }

  /** false: its row is missing. */
  async #writeOne(step: RowStep): Promise<boolean> {
    const { type, kept, otherKey } = step;
    if (type === "delete") await this.#deleteOldKey(step, otherKey!);
    else if (type === "update") await this.#update(step, keyOf(step));
    else if (kept.length === 0) await this.#writeBatch([step]);
    else return this.#writeIncomplete(step);
    return true;
  }

  /**
   * Leaves the values that the record lacks in the table, or takes them from the row that its key change deleted.
   *
   * A row that still has the old key is never used: its partition may be behind or ahead, so its values may be older
   * than the key change, or those of another row.
   */
  async #writeIncomplete(step: RowStep): Promise<boolean> {
    const { type, kept, otherKey } = step;
    // An upsert would violate the NOT NULL of a kept column even if the row exists. If the new key of a key change has
    // a row, the source is repeating the change, whose delete may have found a later row.
    if (type !== "insert" && (await this.#update(step, keyOf(step)))) return true;
    const isPaired = otherKey !== null && !this.#completedMoves.has(moveId(step));
    const old = isPaired ? this.#moved.get(moveId(step)) : undefined;
    if (old === undefined || !kept.every(({ name }) => old.has(name))) {
      if (type === "insert") throw unavailableError(step);
      return false;
    }
    const values = [...step.values, ...kept.map(({ name }) => old.get(name)!)];
    await this.#writeBatch([{ ...step, columns: [...step.columns, ...kept], values }]);
    return true;
  }

  async exists({ table, columns, keyCount }: RowStep, key: SqlRow): Promise<boolean> {
    const condition = equalities(this.#database, columns.slice(0, keyCount), 0).join(" AND ");
    return (await this.#database.query(`SELECT 1 FROM ${table.sqlName} WHERE ${condition}`, key)).length > 0;
  }

  /** The first half of a key change. */
  async #deleteOldKey(step: RowStep, newKey: SqlRow): Promise<void> {
    const { table, values: oldKey } = step;
    const condition = equalities(this.#database, step.columns, 0).join(" AND ");
    const id = moveId(step);
    // Deleting a referenced row would fail, or cascade.
    if (table.isReferenced && !(await this.exists(step, newKey))) {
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
    this.#completedMoves.delete(id);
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
    if (set.length === 0) return this.exists(step, key);
    const assignments = equalities(this.#database, set, 0).join(", ");
    return (await this.#database.execute(`UPDATE ${table.sqlName} SET ${assignments} WHERE ${condition}`, bound)) > 0;
  }
}

function isBatchable({ type, kept, otherKey, columns }: RowStep): boolean {
  if (type === "delete") return otherKey === null;
  return (type === "insert" || type === "upsert") && kept.length === 0 && columns.length > 0;
}

function haveSameStatement(one: RowStep, other: RowStep): boolean {
  return (
    one.type === other.type &&
    one.skipsDuplicates === other.skipsDuplicates &&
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
    const id = idInTable(step);
    if (step.table.isOrderSensitive && groups.at(-1)!.has(id)) groups.push(new Map());
    groups.at(-1)!.set(id, step.values);
  }
  return groups.map((group) => [...group.values()]);
}

export function unavailableError({ kept, otherKey }: RowStep): Error {
  const cause =
    otherKey === null
      ? "no row has them"
      : "the delete of its key change was not applied just before it, which needs one partition, or tasks.max=1 and " +
        "events that are not unwrapped, and a sink that applies deletes";
  return new RecordError(
    `the change does not carry the unchanged large values of ${nameList(kept)}, and ${cause}; ` +
      "set REPLICA IDENTITY FULL on the source table, and copy the row with a snapshot",
  );
}
