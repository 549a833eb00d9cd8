/**
 * The plan of a streaming query. Persistent queries store it as JSON in the command topic and are never planned again,
 * so a plan must always build the same topology, with the same internal topics. A change needs a new version.
 */
import type { Format, KeyWindow, SourceDefinition } from "../catalog/definitions.ts";
import type { Expression, Semantics } from "../language/expression.ts";
import type { JoinType, JoinWindow, SourceKind, WindowClause } from "../language/statement.ts";
import type { Field, SqlType } from "../language/types.ts";

/** The latest version. */
export const PLAN_VERSION = 5;

export type PseudoColumn = "ROWTIME" | "ROWPARTITION" | "ROWOFFSET" | "WINDOWSTART" | "WINDOWEND";

/** How the key is serialized in repartition topics and stores. Both sides of a join have the same layout. */
export interface KeyLayout {
  readonly columns: readonly Field[];
  readonly format: Format;
  readonly window: KeyWindow | null;
}

/**
 * A step produces records with a key and a row. Expressions see only the row, through slots, so the row repeats the
 * key columns that they need. The key is used for partitioning, joining and the output.
 */
interface StepOutput {
  /** Unique in the plan, and valid in a topic name. Operators, stores and internal topics are named after it. */
  readonly id: string;
  readonly produces: SourceKind;
  readonly key: KeyLayout;
  readonly rowTypes: readonly SqlType[];
}

export interface FunctionCall extends Semantics {
  readonly name: string;
  /** COUNT(DISTINCT x), which is exact with `isStrict` (XE24). */
  readonly isDistinct?: true;
  readonly args: readonly Expression[];
}

interface SourceStep {
  readonly kind: "source";
  readonly source: SourceDefinition;
  /** The row: indexes into the source's columns, and pseudo-columns. */
  readonly columns: readonly (number | PseudoColumn)[];
  /** One task reads all its partitions, and a table has the newest record of each key among them (XT41). */
  readonly gathers?: true;
}

export type Step = StepOutput &
  (
    | SourceStep
    /** Applies the change events of its input's topic to a table (XD1). It is always the root. */
    | {
        readonly kind: "changes";
        /** Only its topic and the use of the Schema Registry count. */
        readonly input: StepOutput & SourceStep;
        readonly table: string;
        /** The row. */
        readonly values: readonly Field[];
        /** Whether the statement listed the columns, or else what they were inferred from. */
        readonly columnOrigin: "list" | "schema" | "values";
        /** Set if the topic had lost its first events when the table was created (XD11). */
        readonly lostEventsAtMs?: number;
        /** The newest event when the statement ran, with the fields of its row (XD10). */
        readonly newestEvent?: {
          readonly sentMs: number;
          readonly fields: readonly string[];
          readonly isFromVitrine?: true;
        };
        /** By column, for events without a schema (XD3). */
        readonly encodings?: readonly (readonly [column: string, encoding: string])[];
        /** How often the step was changed. Each time, all rows are written again (XD4). Only with `isStrict`. */
        readonly revision?: number;
        /** The `schema.table` that the events name (XD17). */
        readonly sourceTable?: string;
      }
    /** On a table, a row that stops matching becomes a tombstone. */
    | { readonly kind: "filter"; readonly input: Step; readonly condition: Expression }
    | { readonly kind: "project"; readonly input: Step; readonly expressions: readonly Expression[] }
    /** Appends a column for each table function. Their results are zipped, and shorter ones padded with NULL. */
    | { readonly kind: "explode"; readonly input: Step; readonly calls: readonly FunctionCall[] }
    | {
        readonly kind: "rekey";
        readonly input: Step;
        /** Null keeps the key's values and changes only its layout or partition count; a table allows only that. */
        readonly expressions: readonly Expression[] | null;
        /** Null if no repartition topic is needed, because only the output follows. */
        readonly partitions: number | null;
        /** Its input may have a key in several partitions. For a table, that is a source (XT41). */
        readonly gathers?: true;
      }
    /** The row: the `groupBy` values, the results of `calls`, ROWTIME, then WINDOWSTART and WINDOWEND if windowed. */
    | {
        readonly kind: "aggregate";
        readonly input: Step;
        readonly groupBy: readonly Expression[];
        /** The input's key already is the group, with the same layout, so no repartitioning is needed. */
        readonly isGroupedByKey: boolean;
        readonly calls: readonly FunctionCall[];
        readonly window: WindowClause | null;
        readonly isFinal: boolean;
      }
    /** The row: the left row, the right row, then ROWTIME of the result. A missing side is all NULL. */
    | {
        readonly kind: "join";
        readonly type: JoinType;
        readonly left: Step;
        readonly right: Step;
        readonly within: JoinWindow | null;
        /** For a foreign-key join, the right table's key, computed from the left row: a STRUCT for several columns. */
        readonly foreignKey: Expression | null;
      }
  );

export type StepOf<Kind extends Step["kind"]> = Extract<Step, { kind: Kind }>;

/** What was known of a source topic when a plan was made (XP38). */
export interface SourceKeys {
  readonly topic: string;
  readonly partitions: number;
  /** A query has written each key to the partition that it belongs in. */
  readonly isPlaced: boolean;
}

/** A persistent query. The key of `root` has the sink's key columns, and its row the sink's value columns. */
export interface PersistentPlan extends Semantics {
  readonly version: 1 | 2 | 3 | 4 | typeof PLAN_VERSION;
  readonly root: Step;
  readonly sink: SourceDefinition;
  /** Set if a step `gathers`. A plan that replaces this one is made from these, so that it has the same steps. */
  readonly sourceKeys?: readonly SourceKeys[];
  /** Gets the rows that a window or a join of streams drops as late (XT20). */
  readonly lateTopic?: string;
  /** Results name their key columns and window in a header (XT30). */
  readonly hasWindowHeader?: true;
  /** Results name their date and time columns in a header (XT31). */
  readonly hasTimesHeader?: true;
  /** Joins that repartition nothing also match table rows that were written after the stream's records (XT21). */
  readonly readsTablesFirst?: true;
  /** A record that is older than all rows of its key joins the latest (XT21). A stored plan may lack it. */
  readonly fallsBackToLatestRows?: true;
  /** Ignored tombstones advance no time (XT22). A stored plan may lack it. */
  readonly ignoresTombstoneTimes?: true;
}

export interface ResultColumn extends Field {
  /** The index of the key column that it shows, or a window bound. A tombstone has only these columns. */
  readonly fromKey: number | "WINDOWSTART" | "WINDOWEND" | null;
}

/** A query whose rows go to a client. The row of `root` has `columns`. */
export interface TransientPlan {
  readonly root: Step;
  readonly columns: readonly ResultColumn[];
  readonly limit: number | null;
}
