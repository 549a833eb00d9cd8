/** Options of the HTTP API: the cluster it serves, the access guard, and endpoints that other packages add. */
import type { ServiceAddresses } from "./services/service-routes.ts";
import type { Compaction, ReplicaDamage } from "@vitrine/api";
import type { ContainedErrors, Principal } from "@vitrine/core";
import type { Cluster, Engine } from "@vitrine/engine";
import type { FastifyInstance } from "fastify";
import type { OpenMetricsContentType, Registry } from "prom-client";
import type { Lab, ProcessControl } from "@vitrine/operations";
import type { BrokerReading } from "./metrics/broker-metrics.ts";
import type { KeyLimit } from "./access/key-limit.ts";
import type { SharedLimit } from "./access/shared-limit.ts";
import type { ServedClusters } from "./clusters/pass-on.ts";
import type { ControlGuard, GuardOptions } from "./access/control-guard.ts";
import { processCapacity } from "./http/capacity.ts";
import type { ApiSecurity } from "./security/api-security.ts";
import type { TailGate } from "./read/tail-gate.ts";
import type { SchemaValues } from "./schemas/schema-values.ts";
import type { CallerTails } from "./shared-tail/tail-member.ts";
import type { RecordFollower } from "./trace/record-follower.ts";

/** One line of `/readyz?verbose=1`. */
export interface HealthCheck {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** Bounds; what happens at each is said where it is enforced and in README.md. */
export interface HttpLimits {
  /** A body read whole, decompressed: beyond it 413. */
  readonly closedBodyBytes: number;
  /** One record of a streamed body: beyond it the stream ends with a receipt that says so. */
  readonly recordBytes: number;
  /** Bytes of one streamed body that are not acknowledged yet: at it the socket is not read. */
  readonly streamInFlightBytes: number;
  /** Receipts of a streamed body that its caller has not read: at it the socket is not read while the caller reads, and else receipts are summed up. */
  readonly streamUnreadBytes: number;
  /** Bytes queued to be produced by this process: at it requests wait, streams are not read. */
  readonly produceQueueBytes: number;
  /** Silence in the middle of a closed body: beyond it 408. */
  readonly closedBodyIdleMs: number;
  /** Silence in the middle of a streamed body: beyond it the stream ends with a receipt that says so. */
  readonly streamIdleMs: number;
  /** Long polls and tails at once: beyond it 503. The default depends on the process's file and heap limits. */
  readonly tailsMax: number;
}

export const DEFAULT_LIMITS: HttpLimits = {
  closedBodyBytes: 16 * 1024 * 1024,
  recordBytes: 1024 * 1024,
  streamInFlightBytes: 4 * 1024 * 1024,
  streamUnreadBytes: 16 * 1024 * 1024,
  produceQueueBytes: 256 * 1024 * 1024,
  closedBodyIdleMs: 30_000,
  streamIdleMs: 3_600_000,
  get tailsMax() {
    return processCapacity().subscribersMax;
  },
};

/** State shared by all routes and the live endpoints. It gives no access to the cluster. */
export interface HttpContext {
  readonly role: "broker" | "gateway";
  readonly guard: ControlGuard;
  readonly security: ApiSecurity | undefined;
  readonly limits: HttpLimits;
  readonly processControl: ProcessControl | null;
  /** Aborted when the server begins to close: tails end, sockets say goodbye. */
  readonly closing: AbortSignal;
  readonly compactionOf: (topic: string) => Compaction | null;
  readonly damageOf: (topic: string) => ReplicaDamage[];
  readonly registry: Registry<OpenMetricsContentType>;
  readonly version: string;
  /** Path below which a proxy serves all this, `/kafka`; empty without one. */
  readonly pathPrefix: string;
  /** Group members that this process is for its callers, over HTTP and WebSocket together. */
  readonly members: SharedLimit;
  /** Where a view, a number or an answer fails, it is told and counted, and nothing else ends. */
  readonly errors: ContainedErrors;
}

/** The server's context together with the handles of one request's caller. */
export interface RequestContext extends HttpContext {
  readonly engine: Engine;
  readonly tails: CallerTails;
  /** Values with schemas; null: there is no registry. */
  readonly schemas: (() => Promise<SchemaValues>) | null;
  /** The only record keys that the caller may read and write. The engine does not enforce it. */
  readonly keyLimit?: KeyLimit | undefined;
}

/** The options that routes may read. */
export type RouteOptions = Omit<HttpApiOptions, "cluster" | "schemas">;

/** Adds routes that this package's core does not know (the WebSocket, the views). Called once, on the encapsulated instance. */
export type HttpExtension = (app: FastifyInstance, context: HttpContext, gate: TailGate) => void | Promise<void>;

export interface HttpApiOptions {
  readonly cluster: Cluster;
  /** Absent: every caller is `User:ANONYMOUS` and may do everything. */
  readonly security?: ApiSecurity | undefined;
  readonly role: "broker" | "gateway";
  readonly guard: GuardOptions;
  /** Version of Vitrine, for the index and OpenAPI. */
  readonly version?: string;
  readonly processControl?: ProcessControl;
  /** Scenarios to learn from; without it the routes of the lab say where it is. */
  readonly lab?: Lab;
  /** What is written to each topic now, in records per second, as the live views have it. */
  readonly topicRates?: () => ReadonlyMap<string, number>;
  /** Path below which a proxy serves all this, as `readPathPrefix` gives it: `/kafka`. */
  readonly pathPrefix?: string;
  /** Those that the same server serves, this one among them; without it this is the only one. */
  readonly clusters?: ServedClusters;
  /** Services beside the cluster with ports of their own, by name; also behind `/services/NAME`. */
  readonly services?: () => ServiceAddresses;
  /** Encodes and decodes values with schemas for a principal. The registry is loaded on first use. */
  readonly schemas?: (principal: Principal) => Promise<SchemaValues>;
  /** The WebSocket and the live views; `liveEndpoints(...)` makes it. */
  readonly live?: HttpExtension;
  /** Compaction of a topic, as the live views have it; without it nobody is told. */
  readonly compactionOf?: (topic: string) => Compaction | null;
  readonly damageOf?: (topic: string) => ReplicaDamage[];
  /** The console's built files; without it `/` is the JSON index for everybody. */
  readonly consoleDir?: string;
  /** The built client for pages, served at /client.js. The file queues.js beside it is served too. */
  readonly clientFile?: string;
  /** Directory of the manual's Markdown files. */
  readonly docsDir?: string;
  /** Registry to which the metrics of HTTP are added and from which /metrics is served; a new one without it. */
  readonly metrics?: Registry<OpenMetricsContentType>;
  /** Collects cluster and lag metrics with the caller's engine, because `cluster.internal` has no credentials. */
  readonly hasMetricsPerCaller?: boolean;
  /** Numbers of the broker in this process for /metrics; absent in the gateway. Called once per scrape. */
  readonly brokerMetrics?: () => BrokerReading;
  /** Follows single records through the broker in this process; absent in the gateway. */
  readonly followRecords?: RecordFollower;
  /** More lines for /readyz: lag of own replicas, disks, draining. */
  readonly health?: () => readonly HealthCheck[];
  readonly limits?: Partial<HttpLimits>;
  /** The process's boundary for errors of what only shows or tells; without it they are counted, and told nowhere. */
  readonly errors?: ContainedErrors;
  /** The cluster keeps nothing beyond its end, so it may be reset over HTTP. */
  readonly ephemeral?: boolean;
  /** Runs a reset and restores the state declared at start-up. Resolves with the reason if restoring failed. */
  readonly aroundReset?: (reset: () => Promise<void>) => Promise<string | null>;
  /** AsyncAPI document of the live endpoints, served at /asyncapi.json. */
  readonly asyncapi?: () => unknown;
}
