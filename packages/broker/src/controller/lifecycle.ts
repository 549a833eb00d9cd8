/**
 * The broker's lifecycle as the controller sees it.
 *
 *   starting --registered--> recovering --unfenced--> running --stop--> draining --granted--> stopped
 *      ^                                                 |
 *      `------ STALE_BROKER_EPOCH, ID_NOT_REGISTERED ----'
 *
 * Registration requests a new broker epoch. Heartbeats keep the session alive and request unfencing or shutdown. The
 * broker registers only after it has applied the metadata that it knew to be committed, so that it can report its
 * previous broker epoch (KIP-966). A killed process whose disk kept everything it had acknowledged is equivalent to one
 * that shut down cleanly. An older copy of a directory looks intact too, so the first registration also reports where
 * the logs end, and the controller may hold it back until it can compare them with the peers'.
 */
import {
  alignedDeadlineMs,
  HTTP_LISTENER,
  INTERNAL_LISTENER,
  PEER_LISTENER,
  counted,
  errorFromCode,
  type Offset,
  VERSION,
} from "@vitrine/core";
import { METADATA_LOG } from "@vitrine/storage/log";
import { type MetadataImage, supportedFeatures, diskReportTag, fitnessReportTag } from "@vitrine/metadata";
import {
  ApiKey,
  type BrokerHeartbeatResponse,
  type BrokerRegistrationResponse,
  DISK_HEALTH_TAG,
  jsonTag,
  newBrokerHeartbeatRequest,
  newBrokerRegistrationRequest,
  START_REPORT_TAG,
  type StartReport,
  type StartVerdict,
  tagJson,
  tagNumber,
} from "@vitrine/protocol/types";
import type { ControllerChannel } from "./controller-channel.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { DiskHealth } from "../disk-health/disk-health.ts";
import type { HostFitness } from "../fitness/host-fitness.ts";
import { startedLogs } from "./start-report.ts";

export type LifecycleState = "starting" | "recovering" | "running" | "draining" | "stopped";

/** The backoff after a failed request, or while there is no controller. */
const RETRY_MS = 15;
const REMOVED_RETRY_MS = 60_000;
/** The heartbeat interval during a controlled shutdown. It is short because leaderships move within milliseconds. */
const DRAIN_HEARTBEAT_MS = 20;
/** The longest heartbeat interval of a broker that has a disk fault or is probing its disk (DH5). */
const DISK_HEARTBEAT_MS = 250;
/** An idle broker's heartbeats are this many intervals apart, if a session is at least four times as long (B112). */
const IDLE_INTERVALS = 3;
/** Peers that start together report within this time, so a shorter wait is not worth a log line. */
const QUIET_WAIT_MS = 1_000;

export interface LifecycleMetadata {
  image(): MetadataImage;
  /** Whether there is a controller, and all metadata that this disk recorded as committed is applied. */
  isCurrent(): boolean;
  /** The metadata offset that all local partitions have applied; null if they are up to date with the image. */
  appliedOffset(): Offset | null;
}

export class Lifecycle {
  readonly #runtime: Runtime;
  readonly #channel: ControllerChannel;
  readonly #metadata: LifecycleMetadata;
  readonly #disk: DiskHealth;
  readonly #fitness: HostFitness;
  readonly #onStopped: () => void;
  /**
   * The end of the metadata log when the store was opened; 0 if the store has lost data. A registration beyond it was
   * fetched from a peer, and proves nothing about this disk.
   */
  readonly #ownMetadataEnd: number;
  /** Since when the controller has had this broker's log ends and waits for those of its peers. */
  #awaitsPeersSinceMs: number | null = null;
  #hasLoggedWait = false;
  /** Registration is retried many times a second, so an error is logged only when it changes. */
  #lastRejection = "";
  #state: LifecycleState = "starting";
  #brokerEpoch = -1;
  #nextMs = 0;
  /** Identifies the current request, so that responses to earlier ones are ignored. */
  #requestId = 0;
  #isInFlight = false;
  #drainDeadlineMs = Infinity;
  #lastHeartbeatMs = -Infinity;
  /** The store's committed ticket at the previous heartbeat. */
  #heartbeatTicket = -1;
  /** The next heartbeat may wait until this time, as long as nothing happens. */
  #idleUntilMs = 0;

  constructor(
    runtime: Runtime,
    channel: ControllerChannel,
    metadata: LifecycleMetadata,
    { disk, fitness }: { readonly disk: DiskHealth; readonly fitness: HostFitness },
    onStopped: () => void,
  ) {
    this.#runtime = runtime;
    this.#channel = channel;
    this.#metadata = metadata;
    this.#disk = disk;
    this.#fitness = fitness;
    this.#onStopped = onStopped;
    const { store } = runtime;
    this.#ownMetadataEnd = store.cleanShutdown ? (store.logs.get(METADATA_LOG)?.logEndOffset ?? 0) : 0;
  }

  get state(): LifecycleState {
    return this.#state;
  }

  /** -1 until registered. */
  get brokerEpoch(): number {
    return this.#brokerEpoch;
  }

  /** Whether a heartbeat has succeeded within the session timeout. */
  isSessionAlive(nowMs: number): boolean {
    return nowMs - this.#lastHeartbeatMs < this.#runtime.settings.sessionTimeoutMs;
  }

  /** Abandons the request in flight and contacts the new controller immediately. */
  onLeaderChanged(): void {
    this.#isInFlight = false;
    this.#requestId += 1;
    this.#nextMs = this.#runtime.nowMs;
    this.#idleUntilMs = 0;
  }

  /** Sends the next heartbeat now, unless one is in flight. */
  heartbeatSoon(): void {
    if (this.#state !== "running") return;
    this.#nextMs = this.#runtime.nowMs;
    this.#idleUntilMs = 0;
  }

  /** Requests a controlled shutdown, which moves the leaderships first. At `deadlineMs` the broker stops regardless. */
  drain(deadlineMs: number): void {
    if (this.#state === "draining" || this.#state === "stopped") return;
    if (this.#state !== "running" && this.#state !== "recovering") {
      this.#stopped();
      return;
    }
    this.#state = "draining";
    this.#drainDeadlineMs = deadlineMs;
    this.#isInFlight = false;
    this.#requestId += 1;
    this.#nextMs = this.#runtime.nowMs;
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    if (this.#state === "stopped" || this.#isWaitingForMetadata()) return;
    if (this.#state === "draining" && nowMs >= this.#drainDeadlineMs) {
      this.#runtime.logger("warn", "the controller did not approve the controlled shutdown in time; stopping anyway");
      this.#stopped();
      return;
    }
    if (this.#isInFlight || nowMs < this.#dueMs()) return;
    if (this.#state === "starting") this.#register();
    else this.#heartbeat();
  }

  /** No timer is needed while waiting for metadata, because raft's events wake the broker. */
  nextDeadlineMs(): number {
    if (this.#state === "stopped" || this.#isWaitingForMetadata()) return Infinity;
    return Math.min(this.#isInFlight ? Infinity : this.#dueMs(), this.#drainDeadlineMs);
  }

  #dueMs(): number {
    const isIdle = this.#state === "running" && this.#disk.fault === null && this.#hasWrittenNothing();
    return isIdle ? Math.max(this.#nextMs, this.#idleUntilMs) : this.#nextMs;
  }

  /** New metadata is written too, and the controller waits to hear that it was applied. */
  #hasWrittenNothing(): boolean {
    return this.#runtime.store.committedTicket === this.#heartbeatTicket;
  }

  /**
   * The broker needs current metadata to report its previous epoch. A controlled shutdown does not wait, because it
   * must meet its deadline even without a controller.
   */
  #isWaitingForMetadata(): boolean {
    if (this.#state === "draining") return false;
    // Registration can make this broker a leader, so its partitions must be open first.
    return !this.#metadata.isCurrent() || (this.#state === "starting" && this.#metadata.appliedOffset() !== null);
  }

  #register(): void {
    const { config, store, settings } = this.#runtime;
    const endpoint = (name: string, at: { host: string; port: number }) => ({
      name,
      host: at.host,
      port: at.port,
      securityProtocol: config.advertised.securityProtocols?.get(name) ?? 0,
    });
    const { clients, peer, http, internal } = config.advertised;
    const listeners = [...clients.map((client) => endpoint(client.name, client)), endpoint(PEER_LISTENER, peer)];
    if (http) listeners.push(endpoint(HTTP_LISTENER, http));
    if (internal) listeners.push(endpoint(INTERNAL_LISTENER, internal));
    const knownEpoch = this.#metadata.image().brokers.get(config.nodeId)?.epoch ?? -1;
    const report: StartReport = {
      earlierIncarnations: store.cleanShutdown ? store.earlierIncarnations : [],
      logs: this.#awaitsPeersSinceMs === null ? startedLogs(store) : null,
    };
    const request = newBrokerRegistrationRequest({
      brokerId: config.nodeId,
      clusterId: config.clusterId,
      incarnationId: config.incarnationId,
      listeners,
      features: supportedFeatures(),
      rack: config.rack,
      logDirs: [store.directoryId],
      previousBrokerEpoch: knownEpoch < this.#ownMetadataEnd ? knownEpoch : -1,
      unknownTags: [
        // After the first registration, the logs have roles and keep changing.
        ...(this.#brokerEpoch < 0 ? [jsonTag(START_REPORT_TAG, report)] : []),
        fitnessReportTag(this.#fitness.report()),
      ],
    });
    this.#send(ApiKey.BrokerRegistration, request, settings.heartbeatIntervalMs * 2, (body) =>
      this.#onRegistration(body as BrokerRegistrationResponse),
    );
  }

  /** Returns the delay before the next request. */
  #onRegistration(reply: BrokerRegistrationResponse): number {
    const { store, logger } = this.#runtime;
    const verdict = tagJson(reply, START_REPORT_TAG) as StartVerdict | null;
    if (verdict !== null && "awaitedPeers" in verdict) return this.#awaitPeers(verdict.awaitedPeers);
    this.#awaitsPeersSinceMs = null;
    const error = errorFromCode(reply.errorCode).name;
    if (error === "BROKER_ID_NOT_REGISTERED") {
      logger("error", "this broker was removed from the cluster; stop it, or start it with an empty data directory");
      return REMOVED_RETRY_MS;
    }
    if (error !== "NONE") {
      const fix =
        error === "UNSUPPORTED_VERSION" ? ` (the cluster's feature levels need a release after ${VERSION})` : "";
      if (error !== "NOT_CONTROLLER" && error !== this.#lastRejection)
        logger("warn", `the controller did not register this broker: ${error}${fix}; retrying`);
      this.#lastRejection = error;
      return RETRY_MS;
    }
    this.#brokerEpoch = reply.brokerEpoch;
    store.acknowledgeLoss("records");
    this.#state = "recovering";
    logger("info", `registered with broker epoch ${reply.brokerEpoch}`);
    if (verdict?.isIntact === false && this.#ownMetadataEnd > 0)
      logger(
        "warn",
        "this directory is an older copy, or not the one that this broker last ran on; it fetches what it lacks",
      );
    else if (verdict && verdict.logsBehind > 0)
      logger(
        "warn",
        `this broker has fewer records than its peers in ${counted(verdict.logsBehind, "partition")}, and fetches ` +
          "them. That is normal after a crash during writes; otherwise, this directory is an older copy",
      );
    return 0;
  }

  #awaitPeers(peers: readonly number[]): number {
    const { nowMs, logger } = this.#runtime;
    this.#awaitsPeersSinceMs ??= nowMs;
    if (!this.#hasLoggedWait && nowMs - this.#awaitsPeersSinceMs >= QUIET_WAIT_MS) {
      this.#hasLoggedWait = true;
      logger("info", `waiting briefly for brokers [${peers.join(", ")}], whose logs may be more complete`);
    }
    return RETRY_MS;
  }

  #heartbeat(): void {
    this.#idleUntilMs = 0;
    const { settings } = this.#runtime;
    const request = newBrokerHeartbeatRequest({
      brokerId: this.#runtime.config.nodeId,
      brokerEpoch: this.#brokerEpoch,
      currentMetadataOffset: this.#metadata.appliedOffset() ?? this.#metadata.image().offset,
      wantFence: false,
      wantShutDown: this.#state === "draining",
      unknownTags: [diskReportTag(this.#disk.report()), fitnessReportTag(this.#fitness.report())],
    });
    this.#send(ApiKey.BrokerHeartbeat, request, settings.sessionTimeoutMs, (body) =>
      this.#onHeartbeat(body as BrokerHeartbeatResponse),
    );
  }

  /** Returns the delay before the next heartbeat. */
  #onHeartbeat(reply: BrokerHeartbeatResponse): number {
    const { settings, logger } = this.#runtime;
    const error = errorFromCode(reply.errorCode).name;
    if (error === "STALE_BROKER_EPOCH" || error === "BROKER_ID_NOT_REGISTERED") {
      if (this.#state === "draining") {
        this.#stopped();
        return 0;
      }
      logger("warn", `the controller no longer recognizes this broker's epoch (${error}); registering again`);
      this.#state = "starting";
      return 0;
    }
    if (error !== "NONE") return RETRY_MS;
    this.#lastHeartbeatMs = this.#runtime.nowMs;
    if (this.#state === "draining") {
      if (reply.shouldShutDown) this.#stopped();
      return DRAIN_HEARTBEAT_MS;
    }
    const wasRunning = this.#state === "running";
    this.#state = reply.isFenced ? "recovering" : "running";
    if (wasRunning !== (this.#state === "running"))
      logger(
        "info",
        reply.isFenced ? "the controller has fenced this broker" : "this broker is unfenced and serving requests",
      );
    // A fenced broker sends frequent heartbeats, so that it is unfenced as soon as it has applied its own registration.
    if (reply.isFenced) return RETRY_MS;
    const needsProbe = tagNumber(reply, DISK_HEALTH_TAG) === 1;
    if (needsProbe) this.#disk.probe();
    const isUrgent = needsProbe || this.#disk.fault !== null;
    const idleMs = IDLE_INTERVALS * settings.heartbeatIntervalMs;
    if (!isUrgent && this.#hasWrittenNothing() && 4 * idleMs <= settings.sessionTimeoutMs)
      this.#idleUntilMs = alignedDeadlineMs(this.#runtime.nowMs, idleMs, this.#runtime.clock.originMs);
    this.#heartbeatTicket = this.#runtime.store.committedTicket;
    return Math.min(settings.heartbeatIntervalMs, isUrgent ? DISK_HEARTBEAT_MS : Infinity);
  }

  #send(apiKey: number, body: unknown, timeoutMs: number, onBody: (body: unknown) => number): void {
    this.#isInFlight = true;
    this.#requestId += 1;
    const requestId = this.#requestId;
    this.#channel.call(apiKey, body, timeoutMs, (result) => {
      if (requestId !== this.#requestId) return;
      this.#isInFlight = false;
      this.#nextMs = this.#runtime.nowMs + (result.ok ? onBody(result.body) : RETRY_MS);
    });
  }

  #stopped(): void {
    if (this.#state === "stopped") return;
    this.#state = "stopped";
    this.#onStopped();
  }
}
