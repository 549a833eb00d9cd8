/** The SQL service as the HTTP routes see it. Methods reject with a `SqlError` for every expected failure. */
import type { ServiceWork } from "@vitrine/api";
import type { Principal } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Permissions } from "@vitrine/security";
import type { LogLevel } from "@vitrine/streams";
import type { TopicLayout } from "../catalog/definitions.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import type { SqlError } from "../language/errors.ts";
import type { Statement, StatementOf, StatementText } from "../language/statement.ts";
import type { QueryResult } from "../queries/query-result.ts";
import type { ChangeEvent } from "../views/changes/change-feed.ts";
import type { Caller, Session } from "./caller.ts";
import type { CatalogOverview, CommandStatus, StatementResult } from "./results.ts";

export interface SqlServiceOptions {
  /** The service's own connections. It does not close them. */
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  /** Servers with the same id share streams, tables and queries. Default: `default_`. */
  readonly serviceId?: string | undefined;
  /** For query state and table copies. Each server needs its own. */
  readonly stateDir: string;
  /** Server defaults of query properties, by their ksqlDB names. */
  readonly properties?: ReadonlyMap<string, string> | undefined;
  /** Null if the user no longer exists. Rejects if the authorizer is unreachable. */
  readonly permissionsOf: (principal: Principal) => Promise<Permissions | null>;
  /** Set it if callers are authenticated. Otherwise the brokers apply the quotas. */
  readonly appliesUserQuotas?: boolean | undefined;
  /** Whether the cluster is ephemeral. Only then are the steps of a clear allowed. */
  readonly isEphemeral?: boolean | undefined;
  /** How often running queries are authorized again, and quotas are read. Default: 2,000. */
  readonly permissionCheckIntervalMs?: number | undefined;
  /** Whether persistent queries exist. Called once the command topic has been read, and after each change. */
  readonly onWork?: ((hasWork: boolean) => void) | undefined;
  /** Receives the function that starts to follow the command topic, and so runs the queries. Default: call it. */
  readonly deferWork?: ((begin: () => Promise<void>) => void) | undefined;
  readonly log?: ((level: LogLevel, message: string) => void) | undefined;
}

export interface ParsedStatement<Parsed extends Statement = Statement> {
  readonly statement: Parsed;
  readonly text: string;
}

/** Counts as a push query until it is released. */
export interface ReadLease {
  readonly id: string;
  /** Aborted when the client disconnects, or with a `SqlError` after TERMINATE, a lost permission or shutdown. */
  readonly signal: AbortSignal;
  readonly release: () => void;
}

/** The caller must release it. */
export interface TableSubscription extends ReadLease {
  /** Throws a `SqlError` if the subscription cannot start or continue. */
  readonly events: AsyncIterable<ChangeEvent>;
}

export interface ServiceHealth {
  readonly state: "STARTING" | "RUNNING" | "DEGRADED" | "TERMINATED";
  /** Why the command topic cannot be read or changed; null if it can. */
  readonly problem: string | null;
}

export interface SqlService {
  readonly serviceId: string;
  health(): ServiceHealth;
  /** Every persistent query, for the gateway, which filters them for its callers. */
  report(): ServiceWork;
  /** Parses one statement of `splitScript`, with the session's variables and the catalog's types. */
  parse(text: StatementText, session: Session): Promise<ParsedStatement>;
  /**
   * Runs any statement except ASSERT and the connector statements, which the HTTP layer runs. SELECT and PRINT are
   * rejected with the code `wrongEndpoint`. SET, UNSET, DEFINE and UNDEFINE change the session.
   */
  execute(parsed: ParsedStatement, session: Session): Promise<StatementResult>;
  /** Starts a push or pull query. It is closed when the session's signal is aborted. */
  query(parsed: ParsedStatement<StatementOf<"select">>, session: Session): Promise<QueryResult>;
  /** A table's rows and then its changes, from the cursor if there is one. */
  subscribe(table: string, cursor: string | null, session: Session): Promise<TableSubscription>;
  /** Authorizes a long read of a topic, such as PRINT, and applies the limit on push queries. */
  leaseTopic(topic: string, text: string, session: Session): ReadLease & { readonly engine: Engine };
  /** Closes a push query of this server. */
  closeQuery(id: string, caller: Caller): void;
  /**
   * For `/inserts-stream`. The returned function writes one row, given as the text of a JSON object, and resolves
   * when Kafka has acknowledged it. Rows are written in the order of the calls, and concurrent calls share batches.
   */
  openInserts(target: string, session: Session): Promise<(json: string) => Promise<void>>;
  /** Plans each statement against the effects of the earlier ones, and changes nothing. */
  check(script: string, session: Session): Promise<readonly SqlError[]>;
  /** Throws for an unknown or prohibited name, or an invalid value. Returns warnings for ignored properties. */
  checkProperties(properties: ReadonlyMap<string, string | null>): readonly string[];
  /** Waits until the command with this `commandSequenceNumber` has been applied. */
  awaitCommand(sequenceNumber: number, signal: AbortSignal): Promise<void>;
  /** By command id, such as `stream/PAGEVIEWS/create`. */
  commandStatuses(caller: Caller): Promise<ReadonlyMap<string, CommandStatus>>;
  /** What the caller may describe. */
  overview(caller: Caller): Promise<CatalogOverview>;
  /** The columns and formats of a topic, from its schemas or a sample of its records. */
  inferTopic(topic: string, session: Session): Promise<TopicLayout>;
  /** The ids of a user's persistent queries, which are transferred if `to` names a user. For administrators. */
  ownedQueries(user: string, to: string | null, session: Session): Promise<string[]>;
  /** For administrators. The caller empties the topics between the two steps, and no state remains (XC28). */
  clear(step: "begin" | "end", session: Session): Promise<void>;
  /** Ends all queries and deletes the command topic, and the sink topics that match one of the patterns. */
  terminateCluster(deleteTopicPatterns: readonly string[], session: Session): Promise<void>;
  close(): Promise<void>;
}
