/** The JSON of the SQL service's routes, as far as the console reads it. */
import type { StreamsOperator } from "@vitrine/api";

export interface SqlColumn {
  readonly name: string;
  readonly type: string;
  readonly is_key: boolean;
}

export interface SqlSource {
  readonly name: string;
  readonly kind: "STREAM" | "TABLE";
  readonly topic: string;
  readonly is_windowed: boolean;
  readonly columns: readonly SqlColumn[];
}

export interface SqlFunction {
  readonly name: string;
  readonly description: string;
  readonly signatures: readonly { readonly parameters: string; readonly returns: string }[];
}

export interface SqlNotice {
  readonly reason: string;
  readonly message: string;
  /** For `started_at_latest`, it is null if a persistent query skipped the records, so a rerun cannot read them. */
  readonly count: number | null;
}

export interface QueryMetrics {
  readonly applicationId: string;
  readonly runId: string;
  readonly uptimeMs: number;
  readonly subtopologies: readonly {
    readonly id: number;
    readonly isGlobal: boolean;
    readonly nodes: readonly Pick<StreamsOperator, "name" | "label" | "kind" | "children" | "topics" | "stores">[];
  }[];
  readonly repartitionTopics: string[];
  readonly operators: readonly {
    readonly name: string;
    readonly processed: number;
    readonly forwarded: number;
    readonly dropped: readonly Omit<StreamsOperator["dropped"][number], "rate">[];
  }[];
  readonly lags: { readonly topic: string; readonly lag: number | null }[];
}

export interface SqlQuery {
  readonly id: string;
  readonly sql: string;
  readonly state: "RUNNING" | "PAUSED" | "ERROR";
  readonly error: string | null;
  /** Null for a push query. */
  readonly application_id: string | null;
  readonly sources: readonly string[];
  readonly sink: string | null;
  readonly may_control: boolean;
  readonly notices: readonly SqlNotice[];
  readonly metrics: QueryMetrics | null;
}

export interface SqlCatalog {
  readonly sources: readonly SqlSource[];
  readonly functions: readonly SqlFunction[];
  readonly queries: readonly SqlQuery[];
}

export interface TopicColumns {
  readonly columns: readonly SqlColumn[];
  readonly create_statement: string;
}

export interface ScriptError {
  readonly message: string;
  readonly line: number;
  readonly column: number;
  readonly offset: number;
}
