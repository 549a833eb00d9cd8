/**
 * The SQL for a table's events (IO161). Values are literals, because statements with parameters need a round trip each,
 * and a remote replica could then apply only a few hundred updates per second.
 */
import { ownValue, sameItems } from "@vitrine/core";
import type { ReplicaEvent, ReplicaRow } from "../../replica-event.ts";
import { type Column, quoted } from "../database.ts";

export interface ReplicaTable {
  readonly sqlName: string;
  /** With ONLY, unless it is partitioned: an inheriting table has its own events. */
  readonly ownRows: string;
  readonly generated: ReadonlyMap<string, Column["generated"]>;
}

export interface Statement {
  readonly text: string;
  readonly needsRow: boolean;
}

/** An E string means the same with either value of `standard_conforming_strings`. */
const literal = (value: string | null) => (value === null ? "NULL" : `E'${value.replaceAll(/['\\]/g, "$&$&")}'`);

const writable = ({ generated }: ReplicaTable, names: readonly string[]) =>
  names.filter((name) => generated.get(name) !== "computed");

const insertInto = ({ sqlName }: ReplicaTable, names: readonly string[]) =>
  `INSERT INTO ${sqlName} (${names.map(quoted).join()}) OVERRIDING SYSTEM VALUE`;

export function statementsFor(table: ReplicaTable, events: readonly ReplicaEvent[]): Statement[] {
  const statements: { text: string; needsRow: boolean }[] = [];
  /** The columns of the last statement, if it is an insert that takes more rows. */
  let open: readonly string[] = [];
  for (const event of events) {
    const { op, after } = event;
    const names = op === "r" || op === "c" ? writable(table, Object.keys(after!)) : [];
    const row = `(${names.map((name) => literal(ownValue(after!, name)!)).join()})`;
    if (names.length === 0) statements.push({ text: statementFor(table, event), needsRow: op !== "t" });
    else if (sameItems(names, open)) statements.at(-1)!.text += `,${row}`;
    else statements.push({ text: `${insertInto(table, names)} VALUES ${row}`, needsRow: true });
    open = names;
  }
  return statements;
}

function statementFor(table: ReplicaTable, { op, before, after, key }: ReplicaEvent): string {
  const { sqlName, ownRows, generated } = table;
  // TRUNCATE rejects a table that a foreign key references.
  if (op === "t") return `DELETE FROM ${ownRows}`;
  if (op === "r" || op === "c") return `INSERT INTO ${sqlName} DEFAULT VALUES`;
  const withFound = `WITH found AS (${lookup(table, before!, key)}) `;
  const where = "ctid = (SELECT place FROM found) AND tableoid = (SELECT part FROM found)";
  const deletion = `DELETE FROM ${ownRows} WHERE ${where}`;
  if (op === "d") return withFound + deletion;
  const valueOf = (name: string) => (Object.hasOwn(after!, name) ? literal(ownValue(after!, name)!) : quoted(name));
  const changed = writable(table, Object.keys(after!)).filter(
    (name) => ownValue(after!, name) !== ownValue(before!, name),
  );
  if (changed.length === 0) return `${withFound}SELECT FROM ${ownRows} WHERE ${where}`;
  const assignments = changed.map((name) => `${quoted(name)} = ${valueOf(name)}`);
  if (!changed.some((name) => generated.get(name) === "always"))
    return `${withFound}UPDATE ${ownRows} SET ${assignments.join()} WHERE ${where}`;
  // Only an insert can set a column that is GENERATED ALWAYS AS IDENTITY.
  const all = writable(table, [...new Set([...generated.keys(), ...changed])]);
  const insert = `${insertInto(table, all)} SELECT ${all.map(valueOf).join()} FROM removed`;
  return `${withFound}, removed AS (${deletion} RETURNING *) ${insert}`;
}

/** Selects one row, even among identical ones. */
function lookup({ ownRows }: ReplicaTable, before: ReplicaRow, key: readonly string[]): string {
  const conditions = Object.entries(before).map(([name, value]) => {
    const column = quoted(name);
    // A composite value whose fields are all NULL would match IS NULL.
    if (value === null) return `${column}::text IS NULL`;
    // CASE gives both sides the column's base type, and the planner removes it.
    const [stored, given] = [true, false].map((is) => `CASE WHEN ${is} THEN ${column} ELSE ${literal(value)} END`);
    // Types such as json have no equality, and others equate different values, such as 1.0 and 1.00.
    return key.includes(name) ? `${stored} = ${given}` : `${column}::text COLLATE "C" = (${given})::text`;
  });
  const all = conditions.join(" AND ") || "true";
  return `SELECT tableoid AS part, ctid AS place FROM ${ownRows} WHERE ${all} LIMIT 1`;
}
