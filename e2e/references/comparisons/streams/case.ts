/** A topology and its input as data, which `Operators.java` and `operators.ts` both interpret. */
import type { DropReason, ErrorAction } from "@vitrine/streams";

export type JoinType = "join" | "leftJoin" | "outerJoin";
export type SerdeName = "string" | "short" | "integer" | "long" | "bigint" | "float" | "double" | "boolean" | "bytes";
export type StoreType = "keyValue" | "timestampedKeyValue" | "versioned" | "window" | "timestampedWindow" | "session";

export interface Windows {
  readonly kind: "time" | "sliding" | "session" | "join";
  /** The size, time difference or gap. */
  readonly sizeMs: number;
  readonly graceMs: number;
  readonly advanceMs?: number;
  readonly beforeMs?: number;
}

export interface Store {
  readonly store?: string;
  readonly caching?: boolean;
  readonly logging?: boolean;
  readonly retentionMs?: number;
  readonly historyRetentionMs?: number;
}

export interface Options {
  readonly name?: string;
  readonly topic?: string;
  readonly topics?: readonly string[];
  /** The operator's functions return null, or throw, for some arguments. */
  readonly nulls?: boolean;
  readonly throws?: boolean;
  /** Passes string serdes, where they would otherwise be inherited or the defaults. */
  readonly serdes?: boolean;
  readonly valueSerde?: SerdeName;
  readonly extractor?: boolean;
  readonly materialized?: Store;
  readonly join?: JoinType;
  readonly windows?: Windows;
  readonly graceMs?: number;
  readonly aggregation?: "count" | "reduce" | "aggregate";
  readonly emitFinal?: boolean;
  /** For `suppress`, which otherwise waits for windows to close. */
  readonly waitMs?: number;
  readonly maxRecords?: number;
  readonly maxBytes?: number;
  readonly branch?: string;
  readonly defaultBranch?: boolean;
  readonly storeType?: StoreType;
  readonly duplicates?: boolean;
  /** Multiplies the durations that a processor uses. */
  readonly scale?: number;
}

export type OperatorName =
  | ("stream" | "table" | "globalTable")
  | ("filter" | "filterNot" | "mapValues" | "selectKey" | "map" | "flatMap" | "flatMapValues")
  | ("peek" | "foreach" | "print" | "split" | "branch" | "merge" | "repartition" | "to" | "route" | "toTable")
  | ("toStream" | "toKeyedStream" | "transformValues" | "suppress" | "regroup")
  | ("groupByKey" | "groupBy" | "aggregate" | "cogroup")
  | ("streamJoin" | "lookupJoin" | "globalJoin" | "tableJoin" | "foreignKeyJoin")
  | ("useStore" | "punctuate" | "describeRecord" | "forwardToChild" | "globalStore" | "readGlobal" | "withoutDsl")
  | ("show" | "unwindow" | "parse");

export interface Operator extends Options {
  readonly op: OperatorName;
  /** The indexes of earlier operators. */
  readonly inputs: readonly number[];
}

export interface InputStep {
  readonly topic: string;
  readonly key: string | null;
  readonly value: string | null;
  readonly timestampMs: number;
  readonly headers: readonly (readonly [string, string | null])[];
}

export type Step = InputStep | { readonly advanceMs: number };

export interface Config {
  readonly cache?: boolean;
  readonly deserialization?: ErrorAction;
  readonly processing?: ErrorAction;
  readonly production?: ErrorAction;
}

/** All that determines a result. */
export interface Program {
  readonly operators: readonly Operator[];
  /** The stores whose final contents are compared. */
  readonly stores: readonly { readonly name: string; readonly type: StoreType }[];
  readonly config: Config;
  readonly steps: readonly Step[];
}

export interface Case {
  readonly name: string;
  readonly program: Program;
  /** Reasons for which the input must cause drops. */
  readonly drops: readonly DropReason[];
  /** Whether the input must stop the topology. */
  readonly fails: boolean;
}

/** Bytes are strings with one character per byte. */
export type Output = readonly [
  topic: string,
  key: string | null,
  value: string | null,
  timestampMs: number,
  headers: readonly (readonly [string, string | null])[],
];

export interface Result {
  readonly description: string;
  /** For each completed step, its outputs by topic name and then offset. */
  readonly steps: readonly (readonly Output[])[];
  /** The error of the step after those. */
  readonly error: string | null;
  /** One sorted line per row, starting with the store's name. */
  readonly rows: readonly string[];
  readonly droppedCount: number;
}
