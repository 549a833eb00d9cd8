/**
 * Runs the cluster's controller while this node leads the metadata quorum. It decides commands, appends the resulting
 * records through raft, and sends each reply once its records are committed and applied on this node.
 *
 * The controller starts only after all records of earlier epochs are committed and applied (KAFKA-15345). When
 * leadership ends it is discarded, never rolled back: the outcome of its uncommitted decisions is unknown, and their
 * callers receive NOT_CONTROLLER.
 */
import { counted, invariant, isFit, type NodeId, type Offset, describeDiskFault } from "@vitrine/core";
import {
  Controller,
  controllerSettings,
  type Command,
  type CommandType,
  type ControllerEvent,
  type ControllerSettings,
  type MetadataImage,
  type ReplyOf,
} from "@vitrine/metadata";
import { LateTurns } from "../runtime/late-turns.ts";
import { buildMetadataBatch } from "../quorum/metadata-batches.ts";
import type { MetadataLog } from "../quorum/metadata-log.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { Runtime } from "../runtime/runtime.ts";

interface ParkedReply {
  readonly endOffset: Offset;
  readonly respond: (committed: boolean) => void;
}

/** Maximum number of replies that wait for a commit. Further commands get NOT_CONTROLLER, which callers retry. */
const PARKED_MAX = 20_000;
/** A node that has run for longer was not started together with the cluster. */
const START_MS_MAX = 60_000;

export class ActiveController {
  readonly #runtime: Runtime;
  readonly #quorum: Quorum;
  readonly #metadata: MetadataLog;
  readonly #settings: ControllerSettings;
  readonly #onProbe: (nodes: readonly NodeId[]) => void;
  readonly #startedMs: number;
  /** How long this node took to catch up; null while it has not. */
  #startupMs: number | null = null;
  #controller: Controller | null = null;
  #epoch = -1;
  readonly #parked: ParkedReply[] = [];
  /**
   * The end offset that each broker's latest heartbeat response waits for. The broker sends no heartbeat meanwhile
   * (DH12).
   */
  readonly #heartbeatWaits = new Map<NodeId, Offset>();
  /** The last other node that led the metadata quorum; -1 = none yet. */
  #predecessor: NodeId = -1;
  /** Set from the election until the records of earlier epochs are applied and the controller is activated. */
  #ready: { readonly epoch: number; readonly epochStartOffset: Offset } | null = null;
  #hasRetired = false;
  #suspect: { readonly brokerId: NodeId; readonly activeSinceMs: number; readonly deadlineMs: number } | null = null;

  readonly #sessionGrace: LateTurns;
  readonly #suspectGrace: LateTurns;

  constructor(runtime: Runtime, quorum: Quorum, metadata: MetadataLog, onProbe: (nodes: readonly NodeId[]) => void) {
    this.#runtime = runtime;
    this.#quorum = quorum;
    this.#metadata = metadata;
    this.#settings = controllerSettings(runtime.config.properties);
    this.#onProbe = onProbe;
    this.#startedMs = runtime.nowMs;
    this.#sessionGrace = new LateTurns(runtime.settings.heartbeatIntervalMs);
    this.#suspectGrace = new LateTurns(runtime.settings.heartbeatIntervalMs);
  }

  get isActive(): boolean {
    return this.#controller !== null;
  }

  /** The controller's working image, which includes uncommitted records; null if it is not active. */
  get image(): MetadataImage | null {
    return this.#controller?.image ?? null;
  }

  onLeaderChanged(leaderId: NodeId): void {
    if (leaderId >= 0 && leaderId !== this.#runtime.config.nodeId) this.#predecessor = leaderId;
  }

  /** All records of earlier epochs, which end at `epochStartOffset`, are committed. They may not be applied yet. */
  onLeaderReady(epoch: number, epochStartOffset: Offset): void {
    this.#ready = { epoch, epochStartOffset };
    this.onApplied();
  }

  /** Deactivates the controller permanently, even if this node is elected again. */
  retire(): void {
    this.#hasRetired = true;
    this.onLostLeadership();
  }

  onLostLeadership(): void {
    this.#ready = null;
    this.#deactivate();
  }

  /** Called when the applied position of the metadata log advances. */
  onApplied(): void {
    this.#releaseReplies();
    const ready = this.#hasRetired ? null : this.#ready;
    if (!ready || this.isActive || this.#metadata.position <= ready.epochStartOffset) return;
    this.#ready = null;
    this.#activate(this.#metadata.image, ready.epoch);
  }

  /**
   * If the previous quorum leader is also a broker, it gets a shorter first session, because the voters have already
   * waited `controller.quorum.fetch.timeout.ms` for it.
   */
  #activate(image: MetadataImage, epoch: number): void {
    const runtime = this.#runtime;
    const predecessor = this.#predecessor;
    this.#controller = new Controller({ settings: this.#settings, image, epoch, random: runtime.random });
    this.#epoch = epoch;
    runtime.logger("info", `node ${runtime.config.nodeId} is the active controller in epoch ${epoch}`);
    const { nowMs, settings } = runtime;
    const isBroker = predecessor !== runtime.config.nodeId && image.brokers.get(predecessor)?.fenced === false;
    const gracePeriodMs = this.#gracePeriodMs();
    const deadlineMs = nowMs + gracePeriodMs + Math.max(0, settings.sessionTimeoutMs - settings.quorumFetchTimeoutMs);
    this.#suspect = isBroker ? { brokerId: predecessor, activeSinceMs: nowMs, deadlineMs } : null;
    // This must come last, because a failed append deactivates the controller and resets the fields above.
    this.execute<"becameActive">({ type: "becameActive", gracePeriodMs }, (reply) => {
      if (reply) this.#onProbe(reply.probe);
    });
  }

  /** This node has caught up with the cluster metadata for the first time (B101). */
  onCaughtUp(): void {
    this.#startupMs = this.#runtime.nowMs - this.#startedMs;
  }

  /**
   * When the whole cluster starts, the other brokers have as much to load as this node had, and may need twice as long.
   * They are not fenced during that time, because fencing and unfencing would each rewrite every partition.
   */
  #gracePeriodMs(): number {
    const upMs = this.#runtime.nowMs - this.#startedMs;
    return upMs <= START_MS_MAX ? Math.max(0, 2 * (this.#startupMs ?? upMs) - upMs) : 0;
  }

  #deactivate(): void {
    if (!this.#controller) return;
    this.#controller = null;
    this.#heartbeatWaits.clear();
    this.#suspect = null;
    this.#runtime.logger("info", `node ${this.#runtime.config.nodeId} is no longer the active controller`);
    for (const parked of this.#parked.splice(0)) parked.respond(false);
  }

  /**
   * Executes a command and replies once its records are committed and applied. The reply is null if this node is not
   * the active controller, or loses that role first.
   */
  execute<Type extends CommandType>(command: Command<Type>, onReply: (reply: ReplyOf<Type> | null) => void): void {
    const controller = this.#controller;
    if (!controller || this.#parked.length >= PARKED_MAX) {
      onReply(null);
      return;
    }
    const nextOffset = this.#quorum.log.logEndOffset;
    const wallMs = this.#runtime.clock.wallMs();
    const decision = controller.decide(command, { nowMs: this.#runtime.nowMs, wallMs, nextOffset });
    for (const event of decision.events) this.#logEvent(event);
    if (decision.records.length > 0) {
      const batch = buildMetadataBatch(decision.records, {
        baseOffset: nextOffset,
        epoch: this.#epoch,
        nowMs: wallMs,
      });
      const proposed = this.#quorum.raft.propose([batch], this.#runtime.nowMs);
      if (!proposed.ok) {
        // The working image is now ahead of the log, so this controller must resign.
        this.#runtime.logger("error", `the metadata log rejected the controller's records: ${proposed.error}`);
        this.#deactivate();
        this.#quorum.raft.resign(this.#runtime.nowMs);
        this.#quorum.drain();
        onReply(null);
        return;
      }
      invariant(proposed.firstOffset === nextOffset, "the controller's records were appended at an unexpected offset");
    }
    const reply = decision.reply as ReplyOf<Type>;
    const decided = command as Command;
    if (decided.type === "brokerHeartbeat" && decision.endOffset > this.#metadata.position)
      this.#heartbeatWaits.set(decided.request.brokerId, decision.endOffset);
    this.#parked.push({ endOffset: decision.endOffset, respond: (committed) => onReply(committed ? reply : null) });
    this.#quorum.drain();
    this.#releaseReplies();
  }

  /** Only committed records are applied. Parked replies are in order of their end offset. */
  #releaseReplies(): void {
    while (this.#parked.length > 0 && this.#parked[0]!.endOffset <= this.#metadata.position)
      this.#parked.shift()!.respond(true);
  }

  tick(): void {
    this.#checkSuspect();
    for (const [brokerId, endOffset] of this.#heartbeatWaits) {
      this.#controller?.recordContact(brokerId, this.#runtime.nowMs);
      if (endOffset <= this.#metadata.position) this.#heartbeatWaits.delete(brokerId);
    }
    this.#controller?.recordContact(this.#runtime.config.nodeId, this.#runtime.nowMs);
    const deadline = this.#controller?.nextDeadlineMs() ?? null;
    if (this.#sessionGrace.isExpired(deadline, this.#runtime.nowMs)) this.execute({ type: "tick" }, () => {});
  }

  nextDeadlineMs(): number | null {
    const deadline = this.#controller?.nextDeadlineMs() ?? null;
    const own = deadline === null ? null : this.#sessionGrace.nextMs(deadline);
    if (!this.#suspect) return own;
    const checkAtMs = this.#suspectGrace.nextMs(this.#suspect.deadlineMs);
    return own === null ? checkAtMs : Math.min(own, checkAtMs);
  }

  #checkSuspect(): void {
    const suspect = this.#suspect;
    const isExpired = this.#suspectGrace.isExpired(suspect?.deadlineMs ?? null, this.#runtime.nowMs);
    if (!suspect || !isExpired || !this.#controller) return;
    this.#suspect = null;
    const broker = this.#controller.image.brokers.get(suspect.brokerId);
    const lastContactMs = this.#controller.lastContactMs(suspect.brokerId) ?? -Infinity;
    if (!broker || broker.fenced || lastContactMs > suspect.activeSinceMs) return;
    const reason = "it stopped responding as leader of the metadata quorum and has sent no heartbeat since";
    this.execute({ type: "fenceBroker", brokerId: broker.id, brokerEpoch: broker.epoch, reason }, () => {});
  }

  #logEvent(event: ControllerEvent): void {
    const { logger } = this.#runtime;
    switch (event.type) {
      case "broker-registered":
        logger("info", `broker ${event.brokerId} registered with epoch ${event.brokerEpoch}`, {
          cleanShutdown: event.cleanShutdown,
        });
        return;
      case "directory-incomplete":
        logger("warn", `broker ${event.brokerId} has returned without all its data, and must fetch it before it leads`);
        return;
      case "replicas-behind":
        logger(
          "warn",
          `broker ${event.brokerId} has fewer records than its peers in ${counted(event.partitions, "partition")}, ` +
            `and must fetch them before it leads; for example, broker ${event.peerId} has more of ${event.example}`,
        );
        return;
      case "broker-fenced":
        logger("warn", `broker ${event.brokerId} is fenced: ${event.reason}`);
        return;
      case "broker-unfenced":
        logger("info", `broker ${event.brokerId} is unfenced`);
        return;
      case "broker-disk":
        if (event.fault === null) logger("info", `the disk of broker ${event.brokerId} has recovered`);
        else logger("warn", `the disk of broker ${event.brokerId} is ${describeDiskFault(event.fault)}`);
        return;
      case "broker-fitness": {
        const reasons = event.faults.map(({ reason }) => reason).join(", ");
        if (isFit(event.faults)) logger("info", `broker ${event.brokerId} is fit to lead${reasons && ` (${reasons})`}`);
        else logger("warn", `broker ${event.brokerId} is not fit to lead (${reasons}); its log has the remedy`);
        return;
      }
      case "broker-shutting-down":
        logger("info", `broker ${event.brokerId} is shutting down`);
        return;
      case "unclean-election":
        logger(
          "error",
          `broker ${event.leader} became leader of ${event.topicName}-${event.partition} in an unclean election: ` +
            "records may be lost",
        );
        return;
      case "records-lost": {
        const { cause, brokerId, fromOffset, toOffset, isCertain } = event.loss;
        const offsets = toOffset === null ? `from offset ${fromOffset}` : `at offsets ${fromOffset} to ${toOffset - 1}`;
        const message = `${event.topicName}-${event.partition} ${isCertain ? "has" : "may have"} lost records ${offsets}`;
        logger("error", message, { cause, brokerId });
        return;
      }
      case "leaders-rebalanced":
        logger("info", `${event.partitions} partitions moved back to their preferred leaders`);
        return;
    }
  }
}
