/** Streams and tables. These shapes are stored as JSON in the command topic, so they are permanent. */
import type { Semantics } from "../language/expression.ts";
import type { SourceKind } from "../language/statement.ts";
import type { Field, SqlType } from "../language/types.ts";
import type { WindowCalendar } from "../language/window-size.ts";

export type FormatName = "JSON" | "JSON_SR" | "AVRO" | "PROTOBUF" | "PROTOBUF_NOSR" | "DELIMITED" | "KAFKA" | "NONE";

export interface Format {
  readonly name: FormatName;
  /** Whether the columns are inside an object or record. False only for a single column. Already defaulted. */
  readonly isWrapped: boolean;
  readonly delimiter?: string;
  /** KEY_SCHEMA_ID or VALUE_SCHEMA_ID: records are written with this schema. */
  readonly schemaId?: number;
  readonly schemaFullName?: string;
  /** JSON values are read by the type header of a database source (XF20). A stored definition may lack it. */
  readonly readsTypeHeader?: true;
  /** How Protobuf represents null. */
  readonly nullableRepresentation?: "OPTIONAL" | "WRAPPER";
}

export interface Column extends Field {
  /** "headers" has all headers, and "header" the last one with the key `header`. */
  readonly role: "key" | "value" | "headers" | "header";
  readonly header?: string;
  /** The type that it would have if no SUM were widened, if that differs (XP37). */
  readonly narrowType?: SqlType;
}

export interface KeyWindow {
  readonly type: "TUMBLING" | "HOPPING" | "SESSION";
  /** Null for sessions, whose keys contain both bounds. For calendar windows, an upper bound. */
  readonly sizeMs: number | null;
  readonly calendar?: WindowCalendar;
  /** How long pull queries return a window, in stream time; null if it is not limited. */
  readonly retentionMs: number | null;
  /** Older windows stay for as long as the topic has them (XV17). */
  readonly expiresWithTopic?: true;
}

/** How rows are stored in a topic. */
export interface TopicLayout {
  readonly topic: string;
  /** Key columns come first. */
  readonly columns: readonly Column[];
  readonly keyFormat: Format;
  readonly valueFormat: Format;
  readonly window: KeyWindow | null;
  /** The column that replaces the record's timestamp, with its Java pattern if it is a string. */
  readonly timestamp: { readonly column: string; readonly format: string | null } | null;
}

export interface SourceDefinition extends TopicLayout {
  readonly name: string;
  readonly kind: SourceKind;
  /** CREATE SOURCE STREAM or TABLE: nothing may write to it. */
  readonly isReadOnly: boolean;
}

/** The planner's view of the catalog and the cluster. */
export interface Catalog {
  /** Set while a query is replaced that does not repartition STRUCT keys, because its topology must stay (XP13). */
  readonly trustsStructKeys?: boolean;
  source(name: string): SourceDefinition | undefined;
  /** For suggestions in errors. */
  sourceNames(): Iterable<string>;
  customType(name: string): SqlType | undefined;
  /** The partition count of the topic of a source that the statement names. */
  partitionCount(topic: string): number;
  /** Whether each key of that topic is known to be in its own partition (XP38). Absent for plans that assume so. */
  readonly isPlaced?: (topic: string) => boolean;
  /** Set if the plan must have the semantics of a stored one, or of the previous release (XE40). */
  readonly semantics?: Semantics;
  /** The names of the sources that are undeclared topics. */
  readonly inferred?: ReadonlySet<string>;
  /** Whether SUM has a wider type than its argument (XP36). */
  readonly widensSums?: true;
  /** Whether such a sum is cast back, so that only its state is wide (XP37). */
  readonly narrowsSums?: true;
  /** The source columns that are cast to their `narrowType`. */
  readonly narrowedColumns?: readonly Column[];
}
