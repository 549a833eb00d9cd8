/** What statements return. Lists contain only what the caller may describe, sorted by name. */
import type { StreamsMetrics } from "@vitrine/streams";
import type { SourceDefinition } from "../catalog/definitions.ts";
import type { SourceKind } from "../language/statement.ts";
import type { Field } from "../language/types.ts";
import type { Notice } from "../queries/query-result.ts";

export interface CommandStatus {
  readonly status: "SUCCESS" | "TERMINATED";
  readonly message: string;
  readonly queryId: string | null;
}

export interface QueryError {
  readonly message: string;
  readonly timestampMs: number;
  /** "USER" if a user must act, for example by granting a permission. */
  readonly type: "USER" | "SYSTEM";
}

export interface QuerySummary {
  readonly id: string;
  readonly sql: string;
  readonly type: "PERSISTENT" | "PUSH" | "PULL";
  /** The user as whom it runs, such as `User:alice`. Null unless the caller is that user or may list the users. */
  readonly creator: string | null;
  /** On this server. A query that is starting or rebalancing is "RUNNING". */
  readonly state: "RUNNING" | "PAUSED" | "ERROR";
  /** Why the state is "ERROR"; otherwise null. */
  readonly error: string | null;
  readonly sources: readonly string[];
  /** Null for a push query. */
  readonly sink: { readonly name: string; readonly topic: string } | null;
  /** Also the consumer group. Null for a push query. */
  readonly applicationId: string | null;
  /** Whether the caller may pause, resume or terminate it. */
  readonly mayControl: boolean;
  /** Skipped records and failed expressions on this server. */
  readonly notices: readonly Notice[];
  readonly metrics: StreamsMetrics | null;
}

/** For EXPLAIN of a statement, the id is empty. */
export interface QueryDescription extends QuerySummary {
  readonly columns: readonly (Field & { readonly isKey: boolean })[];
  readonly windowType: "TUMBLING" | "HOPPING" | "SESSION" | null;
  readonly executionPlan: string;
  /** Empty for a query that has no Streams topology of its own. */
  readonly topology: string;
  readonly overriddenProperties: ReadonlyMap<string, string>;
  /** The most recent failures, oldest first. */
  readonly errors: readonly QueryError[];
}

export interface PartitionOffsets {
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Null if the group has not committed an offset. */
  readonly committedOffset: number | null;
}

export interface GroupOffsets {
  readonly groupId: string;
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly PartitionOffsets[] }[];
}

export interface SourceDescription {
  readonly source: SourceDefinition;
  /** The statement that created it. */
  readonly sql: string;
  readonly readQueries: readonly QuerySummary[];
  readonly writeQueries: readonly QuerySummary[];
  /** Both are 0 if the topic does not exist. */
  readonly partitions: number;
  readonly replicationFactor: number;
  /** The sinks of the queries that read it, which prevent a DROP without CASCADE. */
  readonly dependents: readonly string[];
  /** The offsets of the queries that write to it. Empty without EXTENDED. */
  readonly offsets: readonly GroupOffsets[];
}

export interface TopicSummary {
  readonly name: string;
  /** The number of replicas of each partition. */
  readonly replicaCounts: readonly number[];
  /** Both are 0 without EXTENDED. */
  readonly consumerCount: number;
  readonly groupCount: number;
}

export interface PropertySummary {
  readonly name: string;
  readonly value: string;
  /** Where the value comes from. "system" is ALTER SYSTEM. */
  readonly origin: "default" | "server" | "system" | "session";
  readonly isEditable: boolean;
}

export interface FunctionSummary {
  readonly name: string;
  readonly kind: "scalar" | "aggregate" | "table";
  readonly category: string;
  readonly description: string;
  /** In the notation of `Overload`. */
  readonly signatures: readonly { readonly parameters: string; readonly returns: string }[];
}

export type StatementOutcome =
  /** CREATE, ALTER, DROP, INSERT INTO SELECT, TERMINATE, PAUSE, RESUME and ALTER SYSTEM. */
  | ({ readonly kind: "command"; readonly commandId: string; readonly sequenceNumber: number } & CommandStatus)
  /** IF EXISTS or IF NOT EXISTS left nothing to do. */
  | { readonly kind: "unchanged"; readonly message: string }
  /** ksqlDB returns no entity for these two. "session" is SET, UNSET, DEFINE or UNDEFINE. */
  | { readonly kind: "inserted"; readonly rows: number }
  | { readonly kind: "session" }
  | { readonly kind: "sources"; readonly sourceKind: SourceKind; readonly sources: readonly SourceDefinition[] }
  | { readonly kind: "sourceDescription"; readonly description: SourceDescription; readonly isExtended: boolean }
  | {
      readonly kind: "sourceDescriptions";
      readonly descriptions: readonly SourceDescription[];
      readonly isExtended: boolean;
    }
  | { readonly kind: "topics"; readonly topics: readonly TopicSummary[]; readonly isExtended: boolean }
  | { readonly kind: "queries"; readonly queries: readonly QuerySummary[] }
  | { readonly kind: "queryDescription"; readonly description: QueryDescription }
  | { readonly kind: "queryDescriptions"; readonly descriptions: readonly QueryDescription[] }
  | { readonly kind: "functions"; readonly functions: readonly FunctionSummary[] }
  | { readonly kind: "functionDescription"; readonly description: FunctionSummary }
  | { readonly kind: "types"; readonly types: readonly Field[] }
  | { readonly kind: "properties"; readonly properties: readonly PropertySummary[] }
  | { readonly kind: "variables"; readonly variables: ReadonlyMap<string, string> };

export type StatementResult = StatementOutcome & { readonly warnings: readonly string[] };

export interface CatalogOverview {
  readonly sources: readonly SourceDefinition[];
  readonly types: readonly Field[];
  readonly functions: readonly FunctionSummary[];
  readonly queries: readonly QuerySummary[];
}
