/** Which tables the settings select, with the topic and the position columns of each. */
import type { Position } from "@vitrine/connect/plugin";
import { matcher } from "../../name-patterns.ts";
import type { ListedTable } from "../database.ts";
import { type SourceConfig, mappingEntry } from "./source-settings.ts";

/** A table, or the configured query. */
export interface PolledTable {
  /** For messages. */
  readonly label: string;
  /** null: the query. */
  readonly parts: readonly string[] | null;
  readonly topic: string;
  readonly partition: Position;
  /** Empty: the table's auto-incrementing column. */
  readonly incrementingColumn: string;
  readonly timestampColumns: readonly string[];
}

const partsOf = ({ schema, name }: ListedTable) => (schema === "" ? [name] : [schema, name]);

export function queryTable(config: SourceConfig): PolledTable {
  return {
    label: "the query",
    parts: null,
    topic: config["topic.prefix"],
    partition: { query: "query" },
    incrementingColumn: config["incrementing.column.name"],
    timestampColumns: config["timestamp.column.name"],
  };
}

export interface Selection {
  readonly tables: readonly PolledTable[];
  /** Entries of `table.whitelist` that select nothing. */
  readonly missing: readonly string[];
}

export function selectTables(listed: readonly ListedTable[], database: string, config: SourceConfig): Selection {
  /** A table can be named with or without its schema and database. */
  const namesOf = (table: ListedTable) => {
    const full = partsOf(table).join(".");
    return [table.name, full, database === "" ? full : `${database}.${full}`];
  };
  const unquoted = (list: readonly string[]) => list.map((entry) => entry.replaceAll('"', ""));
  const [whitelist, blacklist] = [unquoted(config["table.whitelist"]), unquoted(config["table.blacklist"])];
  const [isIncluded, isExcluded] = [matcher(config["table.include.list"]), matcher(config["table.exclude.list"])];
  const isInSchema = matcher([likePattern(config["schema.pattern"] ?? "%")]);
  const selected = listed.filter((table) => {
    const names = namesOf(table);
    return (
      config["table.types"].includes(table.type) &&
      (table.schema === "" || isInSchema(table.schema)) &&
      (whitelist.length === 0 || names.some((name) => whitelist.includes(name))) &&
      (config["table.include.list"].length === 0 || names.some(isIncluded)) &&
      !names.some((name) => blacklist.includes(name) || isExcluded(name))
    );
  });
  const tables = selected.map((table): PolledTable => {
    const mapped = (entries: readonly string[]) =>
      entries.map(mappingEntry).find(({ pattern }) => namesOf(table).some(matcher([pattern])))?.columns;
    const parts = partsOf(table);
    return {
      label: `the table ${parts.join(".")}`,
      parts,
      topic: config["topic.prefix"] + table.name.replaceAll(/[^\w.-]/g, "_"),
      partition: { protocol: "1", table: parts.join(".") },
      incrementingColumn: mapped(config["incrementing.column.mapping"])?.[0] ?? config["incrementing.column.name"],
      timestampColumns: mapped(config["timestamp.columns.mapping"]) ?? config["timestamp.column.name"],
    };
  });
  for (const [topic, [one, other]] of Map.groupBy(tables, (table) => table.topic))
    if (other !== undefined)
      throw new Error(
        `${one!.label} and ${other.label} would share the topic ${topic}; select one with schema.pattern or table.whitelist`,
      );
  const found = new Set(selected.flatMap(namesOf));
  return { tables, missing: whitelist.filter((entry) => !found.has(entry)) };
}

/** SQL's `%` and `_` as a regular expression. */
function likePattern(like: string): string {
  return like.replaceAll(/\\(.)|[^\p{L}\p{N}]/gu, (match, escaped?: string) => {
    if (match === "%" || match === "_") return match === "%" ? ".*" : ".";
    return `\\x{${(escaped ?? match).codePointAt(0)!.toString(16)}}`;
  });
}
