/**
 * What the server knows about services, connectors, SQL queries, Streams applications and queues. These types are
 * internal: no route returns them. Counters restart with their process, so they can decrease.
 */
import type { ErrorCount } from "@vitrine/core";
import type { QueueDetail } from "./rest/queues.ts";
import type { StreamsSummary } from "./rest/streams.ts";

export interface PipelineSnapshot {
  /** Milliseconds since 1970; 0 before the first poll has finished. */
  readonly atMs: number;
  /** A service that is not configured is absent. */
  readonly services: readonly ObservedService[];
  readonly connectors: readonly ObservedConnector[];
  readonly queries: readonly ObservedQuery[];
  /** Without those that run SQL queries. */
  readonly applications: readonly ObservedApplication[];
  readonly queues: readonly ObservedQueue[];
  /** The lists that may be incomplete. A reason names no user resource. */
  readonly gaps: readonly { readonly list: PipelineList; readonly reason: string }[];
}

export type PipelineList = "connectors" | "queries" | "applications" | "queues";

export interface ObservedService {
  readonly name: "schema_registry" | "connect" | "ksql";
  /** Such as "Kafka Connect". */
  readonly title: string;
  /**
   * idle: it has no work and starts on demand. stopped: it crashed, cannot start or has no worker, until it runs again.
   * unreachable: it does not respond. unavailable: its port was in use at start-up.
   */
  readonly state: "idle" | "starting" | "running" | "stopped" | "unreachable" | "unavailable";
  /** It never quotes the service's log. */
  readonly reason: string | null;
}

export interface RecordLocation {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

interface Observed {
  /** Its service is down or it cannot be read, so its state is unknown. The other fields are the last known. */
  readonly isStale: boolean;
}

export type ConnectorRunState = "RUNNING" | "PAUSED" | "STOPPED" | "UNASSIGNED" | "FAILED" | "RESTARTING";

export interface ObservedTask {
  readonly id: number;
  readonly state: ConnectorRunState;
  /** The first line of the failure, without secrets. It may quote a record. */
  readonly error: string | null;
  /** Why it cannot reach its source or target now, while it retries. */
  readonly retryError: string | null;
}

export interface ObservedConnector extends Observed {
  readonly name: string;
  readonly type: "source" | "sink" | "unknown";
  /** Of the connector itself, which stays RUNNING when its tasks fail. */
  readonly state: ConnectorRunState;
  readonly error: string | null;
  readonly tasks: readonly ObservedTask[];
  /** Sums over the tasks; null if none reports them. `skipped` includes dead letters. */
  readonly counts: { readonly read: number; readonly written: number; readonly skipped: number } | null;
  /** What its tasks report for an operator to fix, each line with the fix. */
  readonly problems?: readonly string[];
  /** Of the last record that was skipped or retried. */
  readonly lastError: string | null;
  /** The last record that a sink skipped or failed on. */
  readonly lastFailedRecord: RecordLocation | null;
  /** Written by a source, or read by a sink. */
  readonly topics: readonly string[];
  readonly deadLetterTopic: string | null;
  /** A sink's consumer group. */
  readonly group: string | null;
}

export interface SkippedRecords {
  /** unreadable, invalid_timestamp, error, null_key, null_value, late or no_join_match. */
  readonly reason: string;
  readonly count: number;
  readonly last: RecordLocation | null;
  /** It may quote the record. */
  readonly message: string | null;
}

interface ObservedTopology extends Observed {
  /** The application id, which is also the consumer group. */
  readonly group: string;
  /** One line. It may quote a record. */
  readonly error: string | null;
  readonly sourceTopics: readonly string[];
  readonly sinkTopics: readonly string[];
  /** Repartition, changelog and status topics. */
  readonly internalTopics: readonly string[];
  /** Records read from the source topics, including skipped ones. */
  readonly processed: number;
  readonly skipped: readonly SkippedRecords[];
  /** One instance's messages about source topics with keys in the wrong partition. They quote no keys. */
  readonly misplacedKeys?: readonly string[];
}

export interface ObservedQuery extends ObservedTopology {
  readonly id: string;
  readonly state: "RUNNING" | "PAUSED" | "ERROR";
}

export interface ObservedApplication extends ObservedTopology {
  readonly state: StreamsSummary["state"];
  readonly liveInstances: number;
  readonly lag: number | null;
}

export interface ObservedQueue extends Observed {
  readonly detail: QueueDetail;
  /** Share consumers and HTTP workers; null: unknown. */
  readonly workers: number | null;
}

/** What a running service reports about its work. */
export interface ServiceWork {
  /** What its HTTP server has returned to clients. */
  readonly errors?: readonly ErrorCount[];
  readonly connectors?: readonly ObservedConnector[];
  /** Absent until the catalog has loaded. */
  readonly sql?: {
    /** The start of the application ids of this service's queries. */
    readonly groupPrefix: string;
    readonly queries: readonly QueryReport[];
  };
}

/** The counters are in the query's status topic, which covers all servers. */
export interface QueryReport extends Pick<
  ObservedQuery,
  "id" | "state" | "group" | "error" | "sourceTopics" | "sinkTopics"
> {
  /** The latest error for each reason. */
  readonly notices: readonly { readonly reason: string; readonly message: string }[];
}

/** From the process that holds the service's port. Unless the service is running, its work is the last known. */
export interface ServiceReport extends ObservedService, ServiceWork {
  /** The cluster is starting, and has not checked yet whether the service has work to resume. */
  readonly mayResume?: boolean;
}
