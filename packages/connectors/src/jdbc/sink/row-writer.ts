/** Applies changes in order, in one transaction (IO40), and keeps the values that a change does not carry (IO46). */
import type { Database, SqlRow, SqlValue } from "../database.ts";
import type { MovedRows, Row } from "./moved-rows.ts";
import { type RowStep, equalities, keyOf, moveId, nameList, rowId, statementFor } from "./row-step.ts";
import { RecordError, type SinkOptions } from "./sink-options.ts";
import type { TargetColumn } from "./table-shapes.ts";

/**
 * - `missing`: not applied, because its values are unavailable and no row has them.
 * - `renamed`: a key change's delete gave its row the new key instead.
 * - `saved`: a key change's delete saved its row for the create.
 * - `restored`: a key change's create took the values of a saved row.
 * - `unpaired`: a key change's create took values that may be older or newer than those that its delete would supply.
 * - `displaced`: as `unpaired`, and it took the row from the old key, ahead of the delete.
 */
export type Outcome = "written" | "missing" | "renamed" | "saved" | "restored" | "unpaired" | "displaced";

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

  constructor(database: Database, options: SinkOptions, moved: MovedRows) {
    this.#database = database;
    this.#skipsDuplicates = options.keyMode === "kafka";
    this.#appliesDeletes = options.deletes === "apply";
    this.#moved = moved;
  }

  /** Returns the outcome of each step. */
  async write(steps: readonly RowStep[]): Promise<readonly Outcome[]> {
    const outcomes = steps.map((): Outcome => "written");
    this.#completedMoves.clear();
    this.#earlyCreates.clear();
    await this.#database.begin();
    try {
      for (let from = 0, to = 1; from < steps.length; from = to++) {
        const step = steps[from]!;
        if (isBatchable(step)) {
          while (to < steps.length && isBatchable(steps[to]!) && haveSameStatement(step, steps[to]!)) to += 1;
          await this.#writeBatch(steps.slice(from, to));
        } else outcomes[from] = await this.#writeOne(step);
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
    return outcomes;
  }

  async #writeBatch(steps: readonly RowStep[]): Promise<void> {
    const database = this.#database;
    const first = steps[0]!;
    const statement = (rowCount: number) => statementFor(database, first, rowCount, this.#skipsDuplicates);
    const isOneStatement = database.dialect === "postgresql" && first.type === "upsert";
    for (const rows of isOneStatement ? withDistinctKeys(steps) : [steps.map(({ values }) => values)])
      await database.executeRows(statement, rows);
  }

  async #writeOne(step: RowStep): Promise<Outcome> {
    const { type, table, kept, otherKey } = step;
    if (type === "truncate") await this.#database.execute(`DELETE FROM ${table.sqlName}`);
    else if (type === "delete") return this.#deleteOldKey(step, otherKey!);
    else if (type === "update") await this.#update(step, keyOf(step));
    else if (kept.length === 0) await this.#writeBatch([step]);
    else return this.#writeIncomplete(step);
    return "written";
  }

  /** Takes the values that the record lacks from the row that a key change deleted, or leaves them in the table. */
  async #writeIncomplete(step: RowStep): Promise<Outcome> {
    const { type, kept, otherKey } = step;
    const old = otherKey === null ? undefined : this.#deletedRow(step);
    if (old && kept.every(({ name }) => old.has(name))) {
      // Without a log position, `old` may be from an earlier key change, and this one's delete still to come.
      const mayBeUnpaired = step.lsn === null && (await this.#exists(step, otherKey!));
      const values = [...step.values, ...kept.map(({ name }) => old.get(name)!)];
      await this.#writeBatch([{ ...step, columns: [...step.columns, ...kept], values }]);
      return mayBeUnpaired ? "unpaired" : "restored";
    }
    if (type === "insert") throw unavailableError(step);
    // An upsert would violate the NOT NULL of a kept column even if the row exists.
    if (await this.#update(step, keyOf(step))) return "written";
    // The two halves of a key change are in different partitions, and this one arrived first.
    if (otherKey === null) return "missing";
    // A second row with the same values could violate a unique constraint, and without deletes it would stay. Without a
    // log position, the values that its delete then saves would be taken by the next key change between the same keys.
    const mustMove = step.table.isOrderSensitive || !this.#appliesDeletes || step.lsn === null;
    if (!mustMove) return (await this.#copyFrom(step, otherKey)) ? "unpaired" : "missing";
    if (!(await this.#update(step, otherKey))) return "missing";
    return this.#appliesDeletes ? "displaced" : "unpaired";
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

  async #exists({ table, columns, keyCount }: RowStep, key: SqlRow): Promise<boolean> {
    const condition = equalities(this.#database, columns.slice(0, keyCount), 0).join(" AND ");
    return (await this.#database.query(`SELECT 1 FROM ${table.sqlName} WHERE ${condition}`, key)).length > 0;
  }

  /** The first half of a key change. */
  async #deleteOldKey(step: RowStep, newKey: SqlRow): Promise<Outcome> {
    const { table, values: oldKey } = step;
    const condition = equalities(this.#database, step.columns, 0).join(" AND ");
    const id = moveId(step);
    const followsCreate = this.#earlyCreates.delete(id);
    // Deleting a referenced row would fail, or cascade.
    if (table.isReferenced && !(await this.#exists(step, newKey))) {
      await this.#update({ ...step, values: newKey }, oldKey);
      return "renamed";
    }
    const select = `SELECT ${nameList(table.columns)} FROM ${table.sqlName} WHERE ${condition}`;
    const [row] = await this.#database.query(select, oldKey);
    if (row === undefined) return "written";
    const values = new Map(table.columns.map(({ name }, index) => [name, row[index]!]));
    const replaced = this.#moved.get(id);
    if (replaced !== undefined && !this.#replacedRows.has(id)) this.#replacedRows.set(id, replaced);
    this.#moved.set(id, values);
    if (!followsCreate) this.#completedMoves.delete(id);
    await this.#writeBatch([step]);
    return followsCreate ? "written" : "saved";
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
