/** Everything that a correct copy of the captured tables depends on, reduced to what can be compared (CP3). */
import { crc32 } from "node:zlib";
import type { CatalogFacts, PublicationEntry, TableFacts, TypeParts } from "../database/catalog-facts.ts";
import { covers, membersWithoutKey } from "../database/replica-identity.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";

export type DescribedColumn = readonly [number: number, name: string, type: number, version: string];

/** The table itself or a partition. */
export interface DescribedMember {
  readonly oid: number;
  readonly attachment: string | null;
  /** 0: it has no storage. */
  readonly file: number;
  readonly isEmpty: boolean;
}

export interface DescribedTable {
  /** `schema.table`. It names the topic, and so identifies the copy. */
  readonly name: string;
  readonly oid: number;
  readonly key: readonly string[];
  /** Those that records have. */
  readonly columns: readonly DescribedColumn[];
  /** The highest column number, including dropped and unsent columns. */
  readonly columnCount: number;
  readonly members: readonly DescribedMember[];
  /** The reasons for which it is published. */
  readonly reasons: readonly string[];
  readonly hasFilter: boolean;
  /** Every change reaches the stream, with a key that identifies its row. */
  readonly isStreamed: boolean;
}

export interface Description {
  /** A checksum of the settings that select tables. */
  readonly lists: string;
  /** Changes with the publication's options. */
  readonly publication: string;
  readonly types: TypeParts;
  /** The tables that are captured and published. */
  readonly tables: readonly DescribedTable[];
}

export type SentTable = TableFacts & { readonly entry: PublicationEntry };

export const checksum = (value: unknown): string => crc32(JSON.stringify(value)).toString(36);

export function sentTables({ tables }: CatalogFacts, rules: CaptureRules): SentTable[] {
  return tables.filter((table): table is SentTable => table.entry !== null && rules.isCaptured(table));
}

/** The key that the table's records should have. */
export function keyOf(table: SentTable, rules: CaptureRules): readonly string[] {
  const custom = rules.customKey(table, table.entry.columns);
  return custom.length > 0 ? custom : table.key;
}

/** When rows swap such keys, the delete of one row's old key follows the other's insert, and removes it from a copy. */
export function hasAmbiguousKey(table: SentTable, rules: CaptureRules): boolean {
  const key = keyOf(table, rules);
  return table.isKeyDeferrable && key.length === table.key.length && covers(table.key, key);
}

export function sentColumns(table: SentTable, rules: CaptureRules): string[] {
  const key = keyOf(table, rules);
  return table.entry.columns.filter(
    (name) => key.includes(name) || rules.isColumnIncluded(`${qualifiedName(table)}.${name}`),
  );
}

export function describe(facts: CatalogFacts, rules: CaptureRules, lists: readonly string[]): Description {
  const tables = sentTables(facts, rules).map((table) => describeTable(table, rules));
  const used = new Set(tables.flatMap(({ columns }) => columns.map(([, , type]) => type)));
  const types = facts.types.filter(([type]) => used.has(type));
  return { lists: checksum(lists), publication: facts.publication.version, types, tables };
}

function describeTable(table: SentTable, rules: CaptureRules): DescribedTable {
  const [key, sent] = [keyOf(table, rules), new Set<string | null>(sentColumns(table, rules))];
  const hasKey = covers(table.entry.columns, key);
  return {
    name: qualifiedName(table),
    oid: table.oid,
    key: hasKey ? key : [],
    columns: table.columns.flatMap(({ number, name, type, version }) =>
      sent.has(name) ? [[number, name!, type, version] as const] : [],
    ),
    columnCount: table.columns.length,
    members: table.members.map(({ oid, attachment, file, isEmpty }) => ({
      oid,
      attachment: oid === table.oid ? null : attachment,
      file,
      isEmpty,
    })),
    reasons: table.entry.reasons,
    hasFilter: table.entry.filter !== null,
    isStreamed:
      table.members.every(({ kind, isLogged }) => kind === "p" || (kind === "r" && isLogged)) &&
      !hasAmbiguousKey(table, rules) &&
      (!hasKey || membersWithoutKey(table, key).length === 0),
  };
}
