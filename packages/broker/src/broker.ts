/**
 * One node: the state machines combined, without I/O. Inputs queue in the inbox. The next turn steps the state machines
 * in arrival order, sends its writes to the storage thread as one message, and releases the responses that no longer
 * wait for the disk or for replication (T1 to T12).
 *
 * This is the interface that the host process uses: requests, status and shutdown. `NodeAssembly` has the components.
 */
import {
  ANONYMOUS,
  type ContainedErrors,
  type FaultPoint,
  type NodeId,
  type Principal,
  type CompactionReport,
  type PushingClient,
} from "@vitrine/core";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import { ApiKey } from "@vitrine/protocol";
import type { BrokerOptions } from "./broker-options.ts";
import type { BrokerConfig } from "./config/config.ts";
import type { Requester, ChannelResult } from "./controller/controller-channel.ts";
import type { DiskHealth } from "./disk-health/disk-health.ts";
import { isEncodable } from "./requests/encodable.ts";
import type { GroupObserver } from "./groups/groups.ts";
import { DESCRIBES_TOPICS } from "./handlers/index.ts";
import type { CleanerReport } from "./log/log-cleaner.ts";
import type { MetadataHistory } from "./quorum/metadata-history.ts";
import type { Observer } from "./observability/observer.ts";
import type { ApiRequest, Reply, RequestContext } from "./ports.ts";
import type { QuotaName } from "./quotas/client-limits.ts";
import type { ConnectionQuotas } from "./quotas/connection-quotas.ts";
import { quotaUser } from "./quotas/request-meter.ts";
import type { BrokerParts } from "./requests/request.ts";
import type { BrokerSettings } from "./config/settings.ts";
import type { Traffic } from "./observability/traffic.ts";
import type { WriteStages } from "./write-stages/write-stages.ts";
import { NodeAssembly } from "./node-assembly.ts";

/**
 * Maximum number of queued inputs. At the limit, new client requests close their connection; peer and disk inputs are
 * always accepted.
 */
const INBOX_MAX = 200_000;

export class Broker {
  readonly config: BrokerConfig;
  readonly settings: BrokerSettings;
  readonly traffic: Traffic;
  /** Write latency by stage. */
  readonly writeStages: WriteStages;
  /** Errors in code that only reports state. The views of this node record theirs here too (B54). */
  readonly errors: ContainedErrors;
  /** The connection limits of the client listeners. */
  readonly connections: ConnectionQuotas;
  /** The state of this node for the live views. */
  readonly observer: Observer;
  readonly disk: DiskHealth;
  /** The fault rules in force on this node, which also apply to the HTTP API in its process. */
  readonly faults: FaultPoint;
  readonly #options: BrokerOptions;
  readonly #node: NodeAssembly;

  constructor(options: BrokerOptions) {
    this.#options = options;
    const node = new NodeAssembly(options);
    this.#node = node;
    this.config = node.config;
    this.settings = node.settings;
    this.traffic = node.traffic;
    this.writeStages = node.writeStages;
    this.errors = node.errors;
    this.connections = node.connections;
    this.observer = node.observer;
    this.disk = node.disk;
    this.faults = node.faults;
  }

  get image(): MetadataImage {
    return this.#node.metadata.image;
  }

  /** The authorizer and the recent denials. */
  get access(): BrokerParts["access"] {
    return this.#node.parts.access;
  }

  /** The cluster's earlier states. */
  get history(): MetadataHistory {
    return this.#node.metadata.history;
  }

  /** The groups that this node coordinates. */
  get groups(): GroupObserver {
    return this.#node.parts.groups;
  }

  /** This broker's damaged replicas. */
  get repairs(): BrokerParts["repairs"] {
    return this.#node.parts.repairs;
  }

  /** Compaction progress. */
  cleanerReport(): CleanerReport {
    return this.#node.cleaner.report(this.#options.clock.nowMs());
  }

  /** The records that this process has truncated although this broker wrote them as leader. */
  get discarded(): { readonly records: number; readonly acknowledgedRecords: number } {
    return { ...this.#node.discards.totals };
  }

  /** The status of the safeguards against data loss. */
  safeguards() {
    return {
      ...this.#node.partitions.strays.report(),
      producers: this.#node.parts.producerLimits.report(),
      isRecoveringMetadata: this.#node.quorum.raft.isRecovering,
      supersedingVoters: this.#node.guard.supersedingVoters(),
      metadataRepairs: this.#node.metadataRepair.repairs,
      clockJumpMs: this.#node.runtime.clockGuard.jumpMs(),
    };
  }

  /** The compaction backlog and results of the partitions that this broker leads. */
  compactions(): readonly CompactionReport[] {
    return this.#node.cleaner.byTopic();
  }

  /** The clients that push metrics to this broker, with their latest reports. */
  clientMetrics(): readonly PushingClient[] {
    return this.#node.parts.telemetry.pushed.clients(this.#options.clock.nowMs());
  }

  get isActiveController(): boolean {
    return this.#node.active?.isActive ?? false;
  }

  /** Epoch of this broker's registration; -1 before registration and on nodes without the broker role. */
  get brokerEpoch(): number {
    return this.#node.brokerEpoch;
  }

  /** Whether it has caught up with the cluster metadata since it started, and so serves clients (B101). */
  get hasCaughtUp(): boolean {
    return this.#node.startup.isOpen;
  }

  /**
   * Whether the node has joined the cluster. A broker must be unfenced and receive heartbeat responses, because a
   * disconnected broker has stale metadata. Any other node must follow a quorum leader.
   */
  get isReady(): boolean {
    if (!this.hasCaughtUp) return false;
    if (this.#node.lifecycle)
      return (
        this.#node.lifecycle.state === "running" && this.#node.lifecycle.isSessionAlive(this.#options.clock.nowMs())
      );
    return this.quorumLeader.leaderId >= 0;
  }

  /**
   * Whether the listener should stop reading produce requests, because the disk (T12) or batch validation (B67) is
   * behind, or the inbox is full.
   */
  get isOverloaded(): boolean {
    const { uncommittedBytes, uncommittedBytesMax } = this.#options.store.health;
    const awaitsDisk = uncommittedBytes >= uncommittedBytesMax && !this.disk.isStallConfirmed;
    return awaitsDisk || this.#node.parts.arriving.isFull || this.#node.loop.inboxSize >= INBOX_MAX;
  }

  start(): void {
    this.#node.start();
  }

  /** The quota of a client, in its unit per second; null: none. */
  clientQuota(name: QuotaName, clientId: string, principal: Principal = ANONYMOUS): number | null {
    return this.#node.parts.quotas.boundOf(name, { user: quotaUser(principal), clientId });
  }

  /** Submits a request from a client, a peer or this process. The reply is called once, never within this call. */
  submit(request: ApiRequest, from: RequestContext, reply: Reply): void {
    if (this.#node.loop.hasEnded || (from.listener === "client" && this.#node.loop.inboxSize >= INBOX_MAX)) {
      this.#options.scheduler.soon(() => reply("close"));
      return;
    }
    const serve = () => this.#node.faultGate.serve(request, from, reply);
    if (DESCRIBES_TOPICS.has(request.apiKey))
      return this.#node.runtime.enqueue(() => this.#node.metadata.afterReplay(serve));
    const isProduce = request.apiKey === ApiKey.Produce;
    // A fetch of the metadata log steps the quorum, and that ends the data-only turn.
    const isData = (isProduce || request.apiKey === ApiKey.Fetch) && this.#node.startup.isOpen;
    const receivedMs = isProduce ? this.#options.clock.nowMs() : 0;
    const input = isProduce ? () => this.writeStages.handle(receivedMs, serve) : serve;
    if (isData) this.#node.loop.enqueueData(input);
    else this.#node.loop.enqueue(input);
  }

  /** Calls the listener with every metadata change, in the turn that applied it. Returns an unsubscribe function. */
  onDelta(listener: (delta: MetadataDelta) => void): () => void {
    return this.#node.changes.listen(listener);
  }

  /** Like `onDelta`, for when the quorum leader changes or is lost, and when this node has caught up. */
  onQuorumChange(listener: () => void): () => void {
    return this.#node.leaders.listen(listener);
  }

  /** The leader of the metadata quorum as this node knows it, and its epoch. The id is -1 if there is none. */
  get quorumLeader(): { readonly leaderId: NodeId; readonly epoch: number } {
    return this.#node.quorum.raft.view();
  }

  /** Whether a majority of the controllers is reachable, as far as this node knows. */
  hasQuorum(): boolean {
    return this.#node.hasQuorum();
  }

  /**
   * Sends a request from this process to the active controller, wherever it runs, which authorizes it for `principal`.
   * Audit log entries and API token changes are not authorized: the caller must have checked the permission.
   */
  callController(
    apiKey: number,
    body: unknown,
    timeoutMs: number,
    onResult: (result: ChannelResult) => void,
    { principal = this.access.ownPrincipal, actor = null }: Partial<Pick<Requester, "principal" | "actor">> = {},
  ): void {
    const request = { apiKey, apiVersion: -1, clientId: null, body };
    this.#node.runtime.enqueue(() => {
      if (isEncodable(request, this.#node.runtime.logger))
        this.#node.channel.call(apiKey, body, timeoutMs, onResult, { principal, actor });
      else onResult({ ok: false, reason: "not-sent" });
    });
  }

  /**
   * Announces that the process is about to exit without a controlled shutdown, usually with the whole cluster. Its
   * controller then fences no more brokers, which would move every leadership now and move it back at the next start.
   */
  retire(): void {
    this.#node.runtime.enqueue(() => this.#node.active?.retire());
  }

  /**
   * Controlled shutdown: transfers partition and quorum leadership, then calls `onStopped`, at the latest after
   * `timeoutMs`.
   */
  stop(timeoutMs: number, onStopped: () => void): void {
    this.#node.stop(timeoutMs, onStopped);
  }
}
