/** A source's rows can predate a NOT VALID check, but PostgreSQL applies the check to their copies (IO164). */
import type { Client, DatabaseError } from "pg";

export interface UnvalidatedCheck {
  readonly drop: string;
  readonly restore: string;
}

const CHECK_VIOLATION = "23514";
/** From PostgreSQL 18, NOT NULL can be NOT VALID too. Its error names only the column. */
const NOT_NULL_VIOLATION = "23502";
/** An inherited check can be dropped only from the ancestor that defines it. */
const FIND = `
  WITH RECURSIVE family(id) AS (
    SELECT to_regclass(quote_ident($2) || '.' || quote_ident($3))::oid
    UNION SELECT inhparent FROM pg_inherits JOIN family ON inhrelid = id
  ), domains(id) AS (
    SELECT to_regtype(quote_ident($2) || '.' || quote_ident($4))::oid
    UNION SELECT typbasetype FROM pg_type JOIN domains ON oid = id WHERE typbasetype <> 0
  )
  SELECT format('ALTER %s DROP CONSTRAINT %I', subject, conname) AS drop,
         format('ALTER %s ADD CONSTRAINT %I %s; COMMENT ON CONSTRAINT %2$I ON %4$s IS %5$L', subject, conname,
                pg_get_constraintdef(oid), regexp_replace(subject, '^TABLE ', ''),
                obj_description(oid, 'pg_constraint')) AS restore
    FROM pg_constraint,
         concat(CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype
                              ELSE 'TABLE ' || conrelid::regclass END) subject
   WHERE NOT convalidated AND coninhcount = 0
     AND (contype = 'c' AND conname = $1 OR contype = 'n'
          AND (conrelid, conkey[1]) IN (SELECT attrelid, attnum FROM pg_attribute WHERE attname = $5))
     AND (conrelid IN (TABLE family) OR contypid IN (TABLE domains))`;

/** Rolls back, and returns the NOT VALID check that raised the error, unless it is in `known`. Otherwise rethrows. */
export async function violatedCheck(
  client: Client,
  error: unknown,
  known: readonly UnvalidatedCheck[],
): Promise<UnvalidatedCheck> {
  const { code, constraint, schema, table, dataType, column } = error as DatabaseError;
  if (code !== CHECK_VIOLATION && code !== NOT_NULL_VIOLATION) throw error;
  await client.query("ROLLBACK");
  const { rows } = await client.query<UnvalidatedCheck>(FIND, [constraint, schema, table, dataType, column]);
  const found = rows.find((row) => !known.some(({ drop }) => drop === row.drop));
  if (found === undefined) throw error;
  return found;
}
