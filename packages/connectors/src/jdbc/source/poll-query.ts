/** The statement that reads a table's rows after a position, in order. */
import { type Column, type Database, type SqlRow, type SqlValue, quoted } from "../database.ts";
import { epochUsOf, zoneOffsetUs } from "../time-zone.ts";
import { floorDivide, timestampText } from "../value-text.ts";
import { isTimestampType } from "./column-reader.ts";
import type { RowPosition } from "./row-position.ts";
import type { PolledTable } from "./select-tables.ts";
import type { SourceConfig } from "./source-settings.ts";

const SECOND_US = 1_000_000n;
const HOUR_US = 3_600n * SECOND_US;

export interface Statement {
  readonly sql: string;
  readonly values: SqlRow;
}

export class PollQuery {
  /** How many columns precede the table's own in a result. */
  readonly positionColumns: number;
  /** The name of the incrementing column, if the mode has one. */
  readonly idName: string | null = null;
  readonly #database: Database;
  readonly #config: SourceConfig;
  readonly #from: string;
  /** SQL expressions; null: the mode does not use it. */
  readonly #timestamp: string | null = null;
  readonly #incrementing: string | null = null;
  readonly #timestampTypes: readonly string[] = [];

  constructor(database: Database, config: SourceConfig, table: PolledTable, from: string, columns: readonly Column[]) {
    this.#database = database;
    this.#config = config;
    this.#from = from;
    const checked = (found: readonly Column[]) => {
      if (config["validate.non.null"] && table.parts !== null && found.every(({ isNullable }) => isNullable))
        throw new Error(
          `the column ${found[0]!.name} is nullable, and rows with NULL would never be read; ` +
            "make it NOT NULL, or set validate.non.null=false",
        );
      return found.map(({ name }) => quoted(name));
    };
    if (config.mode.endsWith("incrementing")) {
      const found = incrementingColumn(table, columns);
      this.idName = found.name;
      this.#incrementing = checked([found])[0]!;
    }
    if (config.mode.startsWith("timestamp")) {
      const found = timestampColumns(database, table, columns);
      const first = found.length === 1 ? checked(found)[0]! : `COALESCE(${checked(found).join(", ")})`;
      // The zone is a validated name, which has no quotes.
      this.#timestamp = database.dialect === "sqlite" ? `epoch_us(${first}, '${config["db.timezone"]}')` : first;
      this.#timestampTypes = found.map(({ type }) => type);
    }
    this.positionColumns = this.#order().length;
  }

  /** Converts an instant to the column's time. Before clocks go back, it stays behind the hour that will repeat. */
  columnTimeUs(epochUs: bigint): bigint {
    if (this.#database.dialect === "sqlite" || this.#timestampTypes.includes("timestamptz")) return epochUs;
    const zone = this.#config["db.timezone"];
    const [now, soon] = [zoneOffsetUs(epochUs, zone), zoneOffsetUs(epochUs + HOUR_US, zone)];
    return epochUs + (now < soon ? now : soon);
  }

  /** `end` is the instant from which rows may still appear, or without a timestamp, the last id (null: any). */
  after({ timestampUs, incrementing }: RowPosition, end: bigint | null): Statement {
    const order = this.#order();
    const values: SqlValue[] = [];
    const bind = (value: SqlValue) => this.#database.placeholder(values.push(value) - 1);
    const conditions = order.map((expression) => `${expression} IS NOT NULL`);
    const [time, id] = [this.#timestamp, this.#incrementing];
    if (time !== null) {
      conditions.push(`${time} < ${bind(this.#timeValue(this.#endUs(end!)))}`);
      if (timestampUs !== null && id !== null && incrementing !== null)
        conditions.push(`(${time}, ${id}) > (${bind(this.#timeValue(timestampUs))}, ${bind(incrementing)})`);
      else if (timestampUs !== null) conditions.push(`${time} > ${bind(this.#timeValue(timestampUs))}`);
    } else if (id !== null) {
      if (incrementing !== null) conditions.push(`${id} > ${bind(incrementing)}`);
      if (end !== null) conditions.push(`${id} <= ${bind(end)}`);
    }
    if (order.length === 0) return { sql: `SELECT * FROM ${this.#from}`, values };
    const positions = order.map((_, index) => index + 1).join(", ");
    return { sql: `${this.#select()} WHERE ${conditions.join(" AND ")} ORDER BY ${positions}`, values };
  }

  /** The rows with exactly this position. */
  at({ timestampUs, incrementing }: RowPosition): Statement {
    const values = [
      ...(this.#timestamp === null ? [] : [timestampUs === null ? null : this.#timeValue(timestampUs)]),
      ...(this.#incrementing === null ? [] : [incrementing]),
    ];
    const conditions = this.#order().map((expression, index) => `${expression} = ${this.#database.placeholder(index)}`);
    return { sql: `${this.#select()} WHERE ${conditions.join(" AND ")}`, values };
  }

  /** The greatest id after this position, and how many there are. Without a position, they are not counted. */
  idsAfter({ incrementing }: RowPosition): Statement {
    const id = this.#incrementing;
    if (incrementing === null) return { sql: this.greatest(), values: [] };
    const sql = `SELECT max(${id}), count(DISTINCT ${id}) FROM ${this.#from} WHERE ${id} > ${this.#database.placeholder(0)}`;
    return { sql, values: [incrementing] };
  }

  nothing(): Statement {
    return { sql: `${this.#select()} LIMIT 0`, values: [] };
  }

  /** The greatest value of the incrementing column. */
  greatest(): string {
    return `SELECT max(${this.#incrementing}) FROM ${this.#from}`;
  }

  positionOf(row: SqlRow): RowPosition {
    const time = this.#timestamp === null ? null : row[0]!;
    return {
      timestampUs: time === null || typeof time === "bigint" ? time : epochUsOf(time, "UTC"),
      incrementing: this.#incrementing === null ? null : this.idOf(row[this.positionColumns - 1]!),
    };
  }

  idOf(value: SqlValue): bigint | null {
    if (value === null) return null;
    const id = String(value);
    if (!/^-?\d+$/.test(id)) throw new Error(`${id} in the incrementing column is not an integer`);
    return BigInt(id);
  }

  /** A timestamp is read only once no new row can get it: after its second has ended, or a date's day (IO141). */
  #endUs(nowUs: bigint): bigint {
    const endUs = this.columnTimeUs(nowUs - BigInt(this.#config["timestamp.delay.interval.ms"]) * 1000n);
    const unitUs = this.#timestampTypes.includes("date") ? 24n * HOUR_US : SECOND_US;
    const shiftUs = this.#database.dialect === "sqlite" ? zoneOffsetUs(endUs, this.#config["db.timezone"]) : 0n;
    return floorDivide(endUs + shiftUs, unitUs) * unitUs - shiftUs;
  }

  #timeValue(microseconds: bigint): SqlValue {
    return this.#database.dialect === "sqlite" ? microseconds : timestampText(microseconds * 1000n);
  }

  #order(): string[] {
    return [this.#timestamp, this.#incrementing].filter((expression) => expression !== null);
  }

  #select(): string {
    return `SELECT ${this.#order().join(", ")}, * FROM ${this.#from}`;
  }
}

/** Configurations written for other databases often spell names in upper case, or with a table alias. */
function findColumn(name: string, columns: readonly Column[], setting: string): Column {
  const bare = name.slice(name.lastIndexOf(".") + 1).toLowerCase();
  const found = columns.find((one) => one.name === name) ?? columns.find((one) => one.name.toLowerCase() === bare);
  if (found === undefined) throw new Error(`it has no column ${name}; check ${setting}, or leave the table out`);
  return found;
}

function incrementingColumn({ incrementingColumn: name }: PolledTable, columns: readonly Column[]): Column {
  if (name !== "") return findColumn(name, columns, "incrementing.column.name");
  const found = columns.find(({ generated }) => generated === "serial" || generated === "always");
  if (found === undefined) throw new Error("it has no auto-incrementing column; set incrementing.column.name");
  return found;
}

function timestampColumns(database: Database, table: PolledTable, columns: readonly Column[]): Column[] {
  if (table.timestampColumns.length === 0) throw new Error("no entry of timestamp.columns.mapping matches it");
  return table.timestampColumns.map((name) => {
    const column = findColumn(name, columns, "timestamp.column.name");
    if (database.dialect === "sqlite" || column.type === "date" || isTimestampType(column.type)) return column;
    throw new Error(`the timestamp column ${name} has the type ${column.type}; convert it in a view or in query`);
  });
}
