/** Recognizes a change event that was rejected because its table has not followed a migration of the source (IO49). */
import { type Database, quoted } from "../database.ts";
import type { FieldType } from "../field-type.ts";
import type { Cell } from "./cell.ts";
import type { RowChange } from "./row-change.ts";
import { RecordError } from "./sink-options.ts";
import type { TargetColumn, TargetTable } from "./table-shapes.ts";

const NOT_NULL_VIOLATION = "23502";

/** By PostgreSQL's internal name. Columns of other types are a user's choice for a field that arrives as text. */
const SQL_TYPES: ReadonlyMap<string, string> = new Map([
  ["int2", "SMALLINT"],
  ["int4", "INTEGER"],
  ["int8", "BIGINT"],
  ["float4", "REAL"],
  ["float8", "DOUBLE PRECISION"],
  ["bool", "BOOLEAN"],
  ...["numeric", "date", "time", "timetz", "timestamp", "timestamptz", "interval", "uuid", "jsonb"].map(
    (name) => [name, name.toUpperCase()] as const,
  ),
]);

/** The statement after which the table accepts the change; null: the record itself is at fault. */
export async function migrationFor(
  database: Database,
  table: TargetTable,
  change: RowChange,
  rejection: Error,
): Promise<string | null> {
  if (change.origin !== "envelope" || database.dialect !== "postgresql") return null;
  const alter = (name: string) => `ALTER TABLE ${table.sqlName} ALTER COLUMN ${quoted(name)}`;
  const { code, column: required } = rejection as { code?: string; column?: string };
  if (code === NOT_NULL_VIOLATION && required !== undefined && table.column(required)?.isNullable === false)
    return `${alter(required)} DROP NOT NULL`;
  if (!isDataError(rejection)) return null;
  for (const cell of [...change.keys, ...change.others]) {
    const column = table.column(cell.name);
    if (column === undefined || cell.type === null || !SQL_TYPES.has(column.type)) continue;
    const current = `${SQL_TYPES.get(column.type)}${column.isArray ? "[]" : ""}`;
    const wanted = database.columnType(cell.type.kind, cell.type.isArray);
    if (wanted !== current && !(await accepts(database, column, current, cell)))
      return retypeStatement(database, table, column, cell.type);
  }
  return null;
}

export function retypeStatement(
  database: Database,
  table: TargetTable,
  column: TargetColumn,
  type: Pick<FieldType, "kind" | "isArray">,
): string {
  const [name, wanted] = [quoted(column.name), database.columnType(type.kind, type.isArray)];
  return `ALTER TABLE ${table.sqlName} ALTER COLUMN ${name} TYPE ${wanted} USING ${name}::${wanted}`;
}

async function accepts(database: Database, column: TargetColumn, type: string, cell: Cell): Promise<boolean> {
  try {
    await database.query(`SELECT $1::${type}`, [column.bind(cell, "envelope")]);
    return true;
  } catch (error) {
    if (isDataError(error)) return false;
    throw error;
  }
}

function isDataError(error: unknown): boolean {
  return error instanceof RecordError || String((error as { code?: unknown }).code).startsWith("22");
}
