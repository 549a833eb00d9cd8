/** Options of the HTTP API: the cluster it serves, the access guard, and endpoints that other packages add. */
import type { ServiceAddresses } from "./routes/services.ts";
import type { Compaction, ReplicaDamage, ServiceReport, TopicSerdes } from "@vitrine/api";
import type { ContainedErrors, FaultPoint, Principal } from "@vitrine/core";
import type { Cluster, Engine } from "@vitrine/kafka-client/engine";
import type { RecordLimit } from "@vitrine/http-server";
import type { PipelineSource } from "@vitrine/monitoring";
import type { UnsentBytes } from "./live/unsent-bytes.ts";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { OpenMetricsContentType, Registry } from "prom-client";
import type {
  FaultRules,
  Lab,
  OwnReplicaSource,
  ProcessControl,
  LiveLagFacts,
  StartOffsetOf,
} from "@vitrine/operations";
import type { BrokerReading } from "./metrics/broker-reading.ts";
import type { SharedLimit } from "./access/shared-limit.ts";
import type { ServedClusters } from "./clusters/dispatch.ts";
import type { ControlGuard, GuardOptions } from "./access/control-guard.ts";
import { processCapacity } from "./http/capacity.ts";
import type { ApiSecurity } from "./accounts/api-security.ts";
import type { TailGate } from "./http/tail-gate.ts";
import type { SchemaValues } from "./schemas/schema-values.ts";
import type { SchemasOfTopic } from "./schemas/topic-schemas.ts";
import type { CallerTails } from "./reading/shared-tail/tail-member.ts";
import type { ClientHold } from "./access/client-hold.ts";
import type { RecordFollower } from "./trace/record-follower.ts";

/** One line of `/readyz?verbose=1`. */
export interface HealthCheck {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** README.md lists the defaults. */
export interface HttpLimits {
  /** The decompressed size of a buffered body. A larger one gets 413. */
  readonly bufferedBodyBytes: number;
  /** The size of one record in a streamed body. A larger one ends the stream with an error receipt. */
  readonly recordBytes: number;
  /** Unacknowledged bytes of one streamed body, at which reading pauses. */
  readonly streamInFlightBytes: number;
  /**
   * Bytes of unread receipts, at which reading pauses. If the client does not read them, further receipts are
   * summarized.
   */
  readonly streamUnreadBytes: number;
  /** Bytes queued for producing in this process, at which requests wait and streams pause. */
  readonly produceQueueBytes: number;
  /** The idle timeout while reading a buffered body. */
  readonly bufferedBodyIdleMs: number;
  /** The idle timeout of a streamed body, which then ends with an error receipt. */
  readonly streamIdleMs: number;
  /**
   * Concurrent long polls and tails. Further ones get 503. The default depends on the process's file and heap limits.
   */
  readonly tailsMax: number;
  /** Replaces the limits on data that clients have not read yet. */
  readonly unsent?: ConstructorParameters<typeof UnsentBytes>[0];
}

export const DEFAULT_LIMITS: HttpLimits = {
  bufferedBodyBytes: 16 * 1024 * 1024,
  recordBytes: 1024 * 1024,
  streamInFlightBytes: 4 * 1024 * 1024,
  streamUnreadBytes: 16 * 1024 * 1024,
  produceQueueBytes: 256 * 1024 * 1024,
  bufferedBodyIdleMs: 30_000,
  streamIdleMs: 3_600_000,
  get tailsMax() {
    return processCapacity().subscribersMax;
  },
};

/** State shared by all routes and the live endpoints. It gives no access to the cluster. */
export interface HttpContext {
  readonly role: "broker" | "gateway";
  readonly guard: ControlGuard;
  readonly serviceAddresses: () => ServiceAddresses;
  readonly security: ApiSecurity | undefined;
  readonly limits: HttpLimits;
  readonly processControl: ProcessControl | null;
  /** The fault rules that apply to this server's requests. */
  readonly faults: FaultPoint | null;
  /** The fault rules that were added through this server. Null without process control. */
  readonly faultRules: FaultRules | null;
  /** Aborted when shutdown starts. Tails then end, and WebSockets send `goodbye`. */
  readonly closing: AbortSignal;
  readonly compactionOf: (topic: string) => Compaction | null;
  readonly damageOf: (topic: string) => ReplicaDamage[];
  readonly lastWriteOf: (topic: string) => number | null;
  readonly startOffsetOf?: StartOffsetOf | undefined;
  readonly longestWaitS?: LiveLagFacts["longestWaitS"];
  readonly registry: Registry<OpenMetricsContentType>;
  readonly version: string;
  /** A reverse proxy's path prefix, such as `/kafka`, or "". */
  readonly pathPrefix: string;
  /** The limit on group members hosted for HTTP and WebSocket clients. */
  readonly members: SharedLimit;
  /** Logs and counts errors in views, metrics and responses, without affecting anything else. */
  readonly errors: ContainedErrors;
  readonly pipeline: PipelineSource;
  /** True if every caller's engine has the metadata, so that a request need not create its own to find out. */
  readonly isClusterReady: () => boolean;
  readonly hold?: ClientHold | undefined;
  /** Extensions add the expositions that they build for each scraper. */
  readonly callerMetrics: ((request: FastifyRequest) => Promise<string>)[];
  /** The live extension sets `read`. Without a quorum, the metadata still lists dead nodes as active. */
  readonly deadNodes: { read: () => ReadonlySet<number> };
  /** The brokers that cannot serve clients, as the live views count them. The live extension sets `read`. */
  readonly unavailableNodes: { read: () => ReadonlySet<number> };
}

/** The server's context together with the handles of one request's caller. */
export interface RequestContext extends HttpContext {
  readonly engine: Engine;
  readonly tails: CallerTails;
  /** Encodes and decodes values with schemas. Null without a registry. */
  readonly schemas: (() => Promise<SchemaValues>) | null;
  readonly schemasOf: SchemasOfTopic;
  /** The serdes that SQL declares for a topic, which the caller must be allowed to read. */
  readonly declaredSerdes: (topic: string) => Promise<TopicSerdes>;
  /** The only record keys that the caller may read and write. The engine does not enforce it. */
  readonly recordLimit?: RecordLimit | undefined;
}

/** The options that routes may read. */
export type ApiOptions = Omit<HttpApiOptions, "cluster" | "schemas">;

/** Adds the WebSocket and the views. It is called once, with the listening instance. */
export type HttpExtension = (
  app: FastifyInstance,
  context: HttpContext,
  gate: TailGate,
) => {
  /** Prepares each of the two instances. */
  decorate(instance: FastifyInstance): void;
  readonly routes: () => Promise<FastifyPluginAsyncTypebox>;
  /** The part of `routes` that opens sessions. */
  readonly socketRoutes?: () => Promise<FastifyPluginAsyncTypebox>;
};

/** A host's files, for `vitrine backup`. Rejections are messages for its user. */
export interface BackupSource {
  /** Returns the ID of a new snapshot. */
  open(): Promise<string>;
  /** Returns JSON or a stream. */
  run(id: string, step: string): Promise<unknown>;
}

export interface HttpApiOptions {
  readonly cluster: Cluster;
  /** Absent: every caller is `User:ANONYMOUS` and may do everything. */
  readonly security?: ApiSecurity | undefined;
  readonly role: "broker" | "gateway";
  readonly guard: GuardOptions;
  /** Version of Vitrine, for the index and OpenAPI. */
  readonly version?: string;
  readonly processControl?: ProcessControl;
  /** The fault rules of the node in this process. Absent on an attached cluster. */
  readonly faults?: FaultPoint;
  /** Without it, the lab routes respond with 501. */
  readonly lab?: () => Promise<Lab>;
  /** Records produced per second by topic, from the live views. */
  readonly topicRates?: () => ReadonlyMap<string, number>;
  /** A reverse proxy's path prefix, as returned by `readPathPrefix`. */
  readonly pathPrefix?: string;
  /** All clusters on this server, including this one. Omit it for a single cluster. */
  readonly clusters?: ServedClusters;
  /** Services with their own ports, by name. They are also proxied at `/services/NAME`. */
  readonly services?: () => ServiceAddresses;
  /** The state of those services. It must not start one. */
  readonly serviceReports?: (() => Promise<readonly ServiceReport[]>) | undefined;
  /** Encodes and decodes values with schemas for a principal. The registry is loaded on first use. */
  readonly schemas?: (principal: Principal) => Promise<SchemaValues>;
  /** The WebSocket and the live views, from `liveEndpoints`. */
  readonly live?: HttpExtension;
  /** A topic's compaction progress, from the live views. */
  readonly compactionOf?: (topic: string) => Compaction | null;
  readonly damageOf?: (topic: string) => ReplicaDamage[];
  readonly lastWriteOf?: (topic: string) => number | null;
  /** Without it, the lag of a partition without a commit counts from the log start. */
  readonly startOffsetOf?: StartOffsetOf;
  /** Without it, a time lag is the age of a timestamp. */
  readonly longestWaitS?: LiveLagFacts["longestWaitS"];
  /** The console's built files. Without them, `/` always serves the JSON index. */
  readonly consoleDir?: string;
  /** The built client for pages, served at /client.js. The files stores.js and queues.js beside it are served too. */
  readonly clientFile?: string;
  /** Directory of the manual's Markdown files. */
  readonly docsDir?: string;
  /** Why those files may be missing, and the fix; null while the installation is intact. */
  readonly installationFailure?: () => string | null;
  /** The registry that /metrics serves, to which the HTTP metrics are added. Defaults to a new one. */
  readonly metrics?: Registry<OpenMetricsContentType>;
  /** Collects cluster and lag metrics with the caller's engine, because `cluster.internal` has no credentials. */
  readonly hasMetricsPerCaller?: boolean;
  /** Reads the local broker's metrics once per scrape. Absent in the gateway. */
  readonly brokerMetrics?: () => BrokerReading;
  /** A gateway's pooled connections, by broker. */
  readonly pollConnections?: () => ReadonlyMap<number, number>;
  /** Traces individual records through the local broker. Absent in the gateway. */
  readonly followRecords?: RecordFollower;
  /** The local broker's replicas. Absent in the gateway. */
  readonly ownReplicas?: OwnReplicaSource;
  /** Additional /readyz checks, such as replica lag, disks and draining. */
  readonly health?: () => readonly HealthCheck[];
  /** The further checks of `/readyz?sync=`. Absent for an attached cluster. */
  readonly syncChecks?: () => Promise<Record<"broker" | "cluster", readonly HealthCheck[]>>;
  /** Makes requests wait, and `/readyz` fail, until the declared state exists. */
  readonly hold?: ClientHold | undefined;
  readonly limits?: Partial<HttpLimits>;
  /** The process's handler for non-fatal errors. Without it, they are counted but not logged. */
  readonly errors?: ContainedErrors;
  /** The cluster's data is discarded on exit, so it may be reset over HTTP. */
  readonly ephemeral?: boolean;
  /** Runs a reset or clear, and restores the declared state. Resolves with the reason if restoring failed. */
  readonly aroundReset?: (
    reset: () => Promise<void>,
    clear?: { hasTopic(name: string): boolean },
  ) => Promise<string | null>;
  /** Only the brokers of a bundle have it. */
  readonly backups?: BackupSource;
}
