/** Stores the progress of each target table in its database, in one row that is also the table's lock (IO41a). */
import { RetriableError } from "../../retriable-error.ts";
import { type Database, PROGRESS_TABLE, qualified, quoted } from "../database.ts";
import { classifyError } from "../open-database.ts";
import type { SinkOptions } from "./sink-options.ts";
import type { TableProgress } from "./table-progress.ts";

const INSUFFICIENT_PRIVILEGE = "42501";
const COLUMNS = "(target text PRIMARY KEY, progress text NOT NULL)";
const NONE = JSON.stringify({ feeds: [] } satisfies TableProgress);
const SCHEMA = PROGRESS_TABLE[0];
const TABLE = PROGRESS_TABLE.join(".");

/** Other tasks may create them at the same time. IF NOT EXISTS alone would need the privilege in any case. */
const POSTGRES_SETUP = `DO $$ BEGIN
  PERFORM pg_advisory_xact_lock(hashtext('vitrine-connect progress'));
  IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = '${SCHEMA}') THEN CREATE SCHEMA ${SCHEMA}; END IF;
  IF NOT EXISTS (SELECT FROM pg_tables WHERE schemaname || '.' || tablename = '${TABLE}') THEN
    CREATE TABLE ${TABLE} ${COLUMNS};
  END IF;
  INSERT INTO ${TABLE} SELECT * FROM ${TABLE} WHERE false ON CONFLICT (target) DO UPDATE SET progress = '';
END $$`;

interface Location {
  /** null: the user may not create or write the table. */
  readonly sqlName: string | null;
  /** That of table names without a schema. */
  readonly schema: string | null;
  readonly user: string;
}

export class ProgressStore {
  readonly #database: Database;
  readonly #options: SinkOptions;
  readonly #location: Location;
  readonly #unstored: Map<string, string>;

  private constructor(database: Database, options: SinkOptions, location: Location, unstored: Map<string, string>) {
    this.#database = database;
    this.#options = options;
    this.#location = location;
    this.#unstored = unstored;
  }

  /** `unstored` takes the place of a table that the user may not write. */
  static async open(database: Database, options: SinkOptions, unstored: Map<string, string>): Promise<ProgressStore> {
    return new ProgressStore(database, options, await setUp(database), unstored);
  }

  /** The statements that an administrator must run before the progress is stored; null: it is. */
  get missingGrant(): string | null {
    const { sqlName, user } = this.#location;
    if (sqlName !== null) return null;
    return (
      `CREATE SCHEMA IF NOT EXISTS ${SCHEMA}; CREATE TABLE IF NOT EXISTS ${TABLE} ${COLUMNS}; ` +
      `GRANT USAGE ON SCHEMA ${SCHEMA} TO ${quoted(user)}; GRANT SELECT, INSERT, UPDATE ON ${TABLE} TO ${quoted(user)}`
    );
  }

  /** The same for every connector that writes the table, with or without its schema in the name. */
  targetOf(parts: readonly string[]): string {
    const { schema } = this.#location;
    if (this.#database.dialect === "sqlite") return parts.join(".").toLowerCase();
    return [schema ?? "", ...parts].slice(-2).map(clipped).join(".");
  }

  /** Until the transaction ends, other tasks wait here, including one that was replaced and is still writing. */
  async lock(target: string): Promise<TableProgress> {
    const { sqlName } = this.#location;
    if (sqlName === null) return JSON.parse(this.#unstored.get(target) ?? NONE) as TableProgress;
    const sql = `INSERT INTO ${sqlName} VALUES (${this.#database.placeholder(0)}, '${NONE}')
      ON CONFLICT (target) DO UPDATE SET target = excluded.target RETURNING progress`;
    const [row] = await this.#database.query(sql, [target]).catch(this.#fail);
    return JSON.parse(row![0] as string) as TableProgress;
  }

  /** Without the lock. */
  async read(target: string): Promise<TableProgress> {
    const { sqlName } = this.#location;
    if (sqlName === null) return JSON.parse(this.#unstored.get(target) ?? NONE) as TableProgress;
    const sql = `SELECT progress FROM ${sqlName} WHERE target = ${this.#database.placeholder(0)}`;
    const [row] = await this.#database.query(sql, [target]).catch(this.#fail);
    return JSON.parse((row?.[0] ?? NONE) as string) as TableProgress;
  }

  /** Call it before the commit. */
  async store(target: string, progress: TableProgress): Promise<void> {
    const database = this.#database;
    const { sqlName } = this.#location;
    if (sqlName === null) return;
    const sql = `UPDATE ${sqlName} SET progress = ${database.placeholder(0)} WHERE target = ${database.placeholder(1)}`;
    await database.execute(sql, [JSON.stringify(progress), target]).catch(this.#fail);
  }

  /** Call it after the commit. */
  remember(target: string, progress: TableProgress): void {
    if (this.#location.sqlName === null) this.#unstored.set(target, JSON.stringify(progress));
  }

  /** No record is at fault if the table was dropped. The next connection creates it again. */
  readonly #fail = (error: Error): never => {
    if (classifyError(this.#options.connection.address, error) !== "record") throw error;
    throw new RetriableError(`the sink's progress cannot be stored: ${error.message}`, { cause: error });
  };
}

/** PostgreSQL ignores what follows the last whole character within 63 bytes of a name. */
const clipped = (name: string) => name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(63)).read);

async function setUp(database: Database): Promise<Location> {
  if (database.dialect === "sqlite") {
    const sqlName = quoted(PROGRESS_TABLE.join("_"));
    await database.execute(`CREATE TABLE IF NOT EXISTS ${sqlName} ${COLUMNS}`);
    return { sqlName, schema: null, user: "" };
  }
  const [row] = await database.query("SELECT current_schema, current_user");
  const [schema, user] = row as readonly [string | null, string];
  try {
    await database.execute(POSTGRES_SETUP);
    return { sqlName: qualified(PROGRESS_TABLE), schema, user };
  } catch (error) {
    if ((error as { code?: unknown }).code !== INSUFFICIENT_PRIVILEGE) throw error;
    return { sqlName: null, schema, user };
  }
}
