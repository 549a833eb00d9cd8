/** The syntax tree of statements. Unquoted names are in upper case, and durations are in milliseconds. */
import type { Position } from "./errors.ts";
import type { Expression } from "./expression.ts";
import type { SqlType } from "./types.ts";
import type { WindowCalendar } from "./window-size.ts";

export type SourceKind = "STREAM" | "TABLE";

export interface Name {
  readonly name: string;
  /** As typed, without quotes. Topic names are case-sensitive, so they use it. */
  readonly written: string;
  readonly at: Position;
}

/** One entry of a WITH clause. Duplicates are already rejected. */
export interface Property {
  /** In upper case, except for a connector, whose settings are as typed. */
  readonly name: string;
  /** The text of the string, number or boolean. */
  readonly value: string;
  readonly at: Position;
}

export interface ColumnDeclaration extends Name {
  readonly type: SqlType;
  readonly constraint: "KEY" | "PRIMARY KEY" | "HEADERS" | { readonly header: string } | null;
}

export type SelectItem = { readonly at: Position } & (
  | { readonly kind: "expression"; readonly expression: Expression; readonly alias: string | null }
  /** `*` or `source.*`. */
  | { readonly kind: "all"; readonly source: string | null }
  /** `struct->*`. */
  | { readonly kind: "fields"; readonly expression: Expression }
);

export interface Relation extends Name {
  readonly alias: string | null;
  /** For a name from WITH, and for a subquery, whose name is empty. */
  readonly query?: Query;
}

export interface JoinWindow {
  readonly beforeMs: number;
  readonly afterMs: number;
  readonly graceMs: number | null;
}

export type JoinType = "INNER" | "LEFT" | "RIGHT" | "FULL";

export interface Join {
  readonly type: JoinType;
  readonly relation: Relation;
  readonly within: JoinWindow | null;
  readonly on: Expression;
  /** It is written as a comma, so WHERE has its condition. */
  readonly isComma?: true;
  /** The columns of USING, which `on` compares. */
  readonly using?: readonly Name[];
  readonly at: Position;
}

export interface WindowClause {
  readonly type: "TUMBLING" | "HOPPING" | "SESSION";
  /** For a session window, the inactivity gap. */
  readonly sizeMs: number;
  /** Only for a calendar window, whose `sizeMs` is nominal. */
  readonly calendar?: WindowCalendar;
  /** Only for a hopping window. */
  readonly advanceMs: number | null;
  readonly retentionMs: number | null;
  readonly graceMs: number | null;
  readonly at?: Position;
}

export interface OrderItem {
  readonly expression: Expression;
  readonly isDescending: boolean;
  readonly nulls: "FIRST" | "LAST" | null;
}

/** A clause that is absent is null or empty. */
export interface Query {
  readonly isDistinct: boolean;
  readonly items: readonly SelectItem[];
  /** Null in `SELECT 1 + 1`. */
  readonly from: Relation | null;
  readonly joins: readonly Join[];
  readonly window: WindowClause | null;
  readonly where: Expression | null;
  readonly groupBy: readonly Expression[];
  readonly partitionBy: readonly Expression[];
  readonly having: Expression | null;
  readonly orderBy: readonly OrderItem[];
  /** The ORDER BY inside its aggregates, which all share it. */
  readonly aggregateOrder: readonly OrderItem[];
  readonly emit: { readonly mode: "CHANGES" | "FINAL"; readonly at: Position } | null;
  readonly limit: { readonly count: number; readonly at: Position } | null;
  readonly offset: number;
  /** Those in its own expressions. */
  readonly subqueries: readonly Query[];
  /** The streams, tables and topics that its text names, including those in WITH and subqueries. */
  readonly sources: readonly Relation[];
  /** The first feature of the statement that needs the input to end. */
  readonly pullOnly: { readonly feature: string; readonly at: Position } | null;
  readonly at: Position;
}

interface Creation {
  readonly sourceKind: SourceKind;
  readonly name: Name;
  readonly orReplace: boolean;
  readonly ifNotExists: boolean;
  readonly properties: readonly Property[];
}

export type Listing =
  | "STREAMS"
  | "TABLES"
  | "TOPICS"
  | "ALL TOPICS"
  | "QUERIES"
  | "FUNCTIONS"
  | "TYPES"
  | "PROPERTIES"
  | "VARIABLES"
  | "CONNECTORS"
  | "SOURCE CONNECTORS"
  | "SINK CONNECTORS"
  | "CONNECTOR PLUGINS";

export type Statement = { readonly at: Position } & (
  | ({ readonly kind: "create"; readonly isSource: boolean; readonly columns: readonly ColumnDeclaration[] } & Creation)
  /** CREATE MATERIALIZED VIEW has the source kind "TABLE". */
  | ({ readonly kind: "createAs"; readonly query: Query } & Creation)
  | {
      readonly kind: "alter";
      readonly sourceKind: SourceKind;
      readonly name: Name;
      readonly added: readonly ColumnDeclaration[];
    }
  | {
      readonly kind: "drop";
      readonly sourceKind: SourceKind;
      readonly name: Name;
      readonly ifExists: boolean;
      readonly deleteTopic: boolean;
      readonly cascade: boolean;
    }
  | { readonly kind: "createType"; readonly name: Name; readonly type: SqlType; readonly ifNotExists: boolean }
  | { readonly kind: "dropType"; readonly name: Name; readonly ifExists: boolean }
  | {
      readonly kind: "insertSelect";
      readonly name: Name;
      readonly properties: readonly Property[];
      readonly query: Query;
    }
  /** Without `columns`, the values are for all columns. */
  | {
      readonly kind: "insertValues";
      readonly name: Name;
      readonly columns: readonly Name[];
      readonly rows: readonly (readonly Expression[])[];
    }
  | { readonly kind: "select"; readonly query: Query }
  /** `name` is a query's id or its result. `text` is that of the new SELECT. */
  | {
      readonly kind: "rebuild";
      readonly name: Name;
      readonly select: { readonly query: Query; readonly text: string } | null;
    }
  /** `query` is null for ALL. */
  | { readonly kind: "control"; readonly action: "TERMINATE" | "PAUSE" | "RESUME"; readonly query: Name | null }
  /** `DESCRIBE STREAMS` and `DESCRIBE TABLES` have `isDescribed`. */
  | { readonly kind: "show"; readonly listing: Listing; readonly isExtended: boolean; readonly isDescribed: boolean }
  | { readonly kind: "describe"; readonly name: Name; readonly isExtended: boolean }
  | { readonly kind: "describeFunction" | "describeConnector" | "explainQuery"; readonly name: Name }
  | { readonly kind: "explain"; readonly statement: Statement; readonly text: string }
  | {
      readonly kind: "print";
      readonly topic: Name;
      readonly fromBeginning: boolean;
      readonly interval: number | null;
      readonly limit: number | null;
    }
  | { readonly kind: "set" | "define" | "alterSystem"; readonly name: string; readonly value: string }
  | { readonly kind: "unset" | "undefine"; readonly name: string }
  /** Only a client can run it, because it names a file there. */
  | { readonly kind: "runScript"; readonly path: string }
  | {
      readonly kind: "createConnector";
      readonly direction: "SOURCE" | "SINK";
      readonly name: Name;
      readonly ifNotExists: boolean;
      readonly properties: readonly Property[];
    }
  | { readonly kind: "dropConnector"; readonly name: Name; readonly ifExists: boolean }
  | {
      readonly kind: "assertTopic";
      readonly exists: boolean;
      readonly topic: Name;
      readonly properties: readonly Property[];
      readonly timeoutMs: number | null;
    }
  | {
      readonly kind: "assertSchema";
      readonly exists: boolean;
      readonly subject: string | null;
      readonly id: number | null;
      readonly timeoutMs: number | null;
    }
);

export type StatementOf<Kind extends Statement["kind"]> = Statement & { readonly kind: Kind };

/** One statement of a script, before it is parsed. */
export interface StatementText {
  /** From the first token through the semicolon, if there is one. */
  readonly text: string;
  readonly at: Position;
}

export function isQuery({ text }: Pick<StatementText, "text">): boolean {
  return /^[(\s]*(?:SELECT|WITH|PRINT|FROM|PIVOT)\b/i.test(text);
}

export function isReadOnly(text: string): boolean {
  return isQuery({ text }) || /^[(\s]*(?:SHOW|LIST|DESCRIBE|EXPLAIN|ASSERT)\b/i.test(text);
}

/** What earlier statements have defined. A script is therefore parsed one statement at a time. */
export interface ParseContext {
  /** For `${name}`. */
  readonly variables?: ReadonlyMap<string, string>;
  /** Looks up a name from CREATE TYPE. */
  readonly customType?: (name: string) => SqlType | undefined;
}
