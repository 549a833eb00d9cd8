/** Which tables the topics hold completely, with which columns, and which tables must therefore be read. */
import { crc32 } from "node:zlib";
import type { TableName } from "../database/pgoutput.ts";

interface PublishedColumn {
  readonly number: number;
  readonly name: string;
  readonly type: string;
  /** Adding it gave the existing rows a value. */
  readonly isFilled: boolean;
}

export interface PublishedTable extends TableName {
  readonly rejectsUpdates: boolean;
  readonly columns: readonly PublishedColumn[];
}

/** Keeps an offset below 100 KB. */
const STORED_TABLES_MAX = 5_000;

const checksum = (value: unknown) => crc32(JSON.stringify(value)).toString(36);
const layoutOf = ({ columns }: PublishedTable) =>
  checksum(columns.map(({ number, name, type }) => [number, name, type]));

export class KnownTables {
  /** `LISTS,OID:COLUMNS,…` with checksums, for the offset. */
  text = "";
  readonly #lists: string;
  readonly #rereads: boolean;
  readonly #layouts = new Map<number, string>();

  /** `lists`: the settings that select tables. */
  constructor(lists: readonly string[], rereads: boolean) {
    this.#lists = checksum(lists);
    this.#rereads = rereads;
  }

  /** `stored`: the `text` in the offset, if it has one. */
  resume(stored: string | null, tables: readonly PublishedTable[]): void {
    const [lists, ...entries] = stored?.split(",") ?? [];
    for (const [oid, layout = ""] of entries.map((entry) => entry.split(":"))) this.#layouts.set(Number(oid), layout);
    const adopts = stored === null ? !this.#rereads : lists !== this.#lists;
    this.markRead(adopts ? tables.filter(({ oid }) => !this.#layouts.has(oid)) : []);
  }

  /** Returns the captured tables that must be read, and forgets tables that are no longer captured. */
  outdated(tables: readonly PublishedTable[]): PublishedTable[] {
    const present = new Set(tables.map(({ oid }) => oid));
    for (const oid of this.#layouts.keys()) if (!present.has(oid)) this.#layouts.delete(oid);
    this.markRead([]);
    return tables.filter((table) => {
      const layout = this.#layouts.get(table.oid);
      return layout === undefined || (this.#rereads && layout !== layoutOf(table));
    });
  }

  markRead(tables: readonly PublishedTable[]): void {
    for (const table of tables) this.#layouts.set(table.oid, layoutOf(table));
    const entries = Array.from(this.#layouts, (entry) => entry.join(":"));
    this.text = entries.length > STORED_TABLES_MAX ? "" : [this.#lists, ...entries].join();
  }
}

/** The columns whose values in existing rows may have changed without a change event. */
export function alteredColumns(before: PublishedTable, now: PublishedTable): string[] {
  const known = new Map(before.columns.map((column) => [column.number, column]));
  const isAltered = ({ number, name, type, isFilled }: PublishedColumn) => {
    const old = known.get(number);
    if (old === undefined) return isFilled || before.columns.some((column) => column.name === name);
    return old.name !== name || old.type !== type;
  };
  return now.columns.filter(isAltered).map(({ name }) => name);
}
