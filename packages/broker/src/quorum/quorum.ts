/**
 * Drives raft: delivers its incoming messages, and sends its outgoing ones once the writes they depend on are durable.
 */
import type { LogEvent, PartitionLog } from "@vitrine/storage/log";
import type { NodeId, Offset } from "@vitrine/core";
import {
  DEFAULT_RAFT_LIMITS,
  DEFAULT_RAFT_TIMINGS,
  Raft,
  type RaftConfig,
  type RaftEffect,
  type RaftEvent,
  type RaftResponse,
} from "@vitrine/raft";
import { buildLeaderChange, checkSnapshotBytes } from "./metadata-batches.ts";
import type { LineageGuard } from "./lineage-guard.ts";
import { OTHER_CLUSTER } from "./lineage.ts";
import { METADATA_DESCRIPTOR } from "./metadata-topic.ts";
import type { PeerEvent } from "../ports.ts";
import { raftRequestFromWire, raftRequestToWire } from "./raft-wire/requests.ts";
import { raftResponseFromWire, raftResponseToWire } from "./raft-wire/responses.ts";
import type { Runtime } from "../runtime/runtime.ts";

export interface QuorumListener {
  onLeaderChanged(leaderId: NodeId, epoch: number): void;
  /** All records of earlier epochs are committed. The controller may start once `epochStartOffset` is applied. */
  onLeaderReady(epoch: number, epochStartOffset: Offset): void;
  onLostLeadership(epoch: number): void;
  onHighWatermark(offset: Offset): void;
  onSnapshotInstalled(): void;
}

export class Quorum {
  readonly raft: Raft;
  readonly log: PartitionLog;
  readonly #runtime: Runtime;
  readonly #listener: QuorumListener;
  readonly #guard: LineageGuard;
  #draining = false;
  /** Stays set until the next `committed` event, because the store advances before that event is handled. */
  #awaitsDisk = true;
  #revision = 0;

  constructor(runtime: Runtime, guard: LineageGuard, limits: Partial<RaftConfig["limits"]>, listener: QuorumListener) {
    this.#guard = guard;
    this.#runtime = runtime;
    this.#listener = listener;
    const { config, settings, store } = runtime;
    this.log = store.create(METADATA_DESCRIPTOR);
    const raftConfig: RaftConfig = {
      nodeId: config.nodeId,
      directoryId: store.directoryId,
      clusterId: config.clusterId,
      voters: config.voters.map((voter) => voter.nodeId),
      isEstablished: config.isEstablished === true,
      timings: {
        ...DEFAULT_RAFT_TIMINGS,
        clockOriginMs: runtime.clock.originMs,
        electionTimeoutMs: settings.quorumElectionTimeoutMs,
        fetchTimeoutMs: settings.quorumFetchTimeoutMs,
        backoffMaxMs: settings.quorumElectionBackoffMaxMs,
        requestTimeoutMs: settings.quorumRequestTimeoutMs,
      },
      limits: { ...DEFAULT_RAFT_LIMITS, ...limits },
      random: runtime.random,
      makeLeaderChangeBatch: (change) => buildLeaderChange(change, runtime.clock.wallMs()),
      nextReadId: () => runtime.nextReadId(),
      checkSnapshot: (snapshot) => checkSnapshotBytes(snapshot.bytes),
    };
    this.raft = new Raft(raftConfig, store, this.log, runtime.nowMs);
  }

  /** Changes whenever the state machine may have changed. */
  get revision(): number {
    return this.#revision;
  }

  step(event: RaftEvent): void {
    this.raft.step(event, this.#runtime.nowMs);
    this.drain();
  }

  tick(): void {
    const deadlineMs = this.nextDeadlineMs();
    if (deadlineMs !== null && deadlineMs <= this.#runtime.nowMs) this.step({ type: "tick" });
  }

  nextDeadlineMs(): number | null {
    return this.raft.nextDeadlineMs();
  }

  /** Handles a peer's request. Returns false if it is not a valid raft request. */
  onRequest(apiKey: number, body: unknown, reply: (body: unknown) => void): boolean {
    const request = raftRequestFromWire(apiKey, body);
    if (!request) return false;
    this.#guard.whenReady(() => {
      const isAccepted = this.#guard.accepts(body);
      const replyTo = (response: RaftResponse) => {
        // An empty node would carry this epoch into the other history, and depose its leader.
        const visible = isAccepted ? response : { ...response, leaderEpoch: -1, leaderId: -1 };
        reply(this.#guard.tag(raftResponseToWire(visible)));
      };
      this.step({ type: "request", replyTo, request: isAccepted ? request : { ...request, ...OTHER_CLUSTER } });
    });
    return true;
  }

  onLogEvent(event: Exclude<LogEvent, { type: "damaged" }>): void {
    switch (event.type) {
      case "committed":
        if (!this.#awaitsDisk) return;
        this.#awaitsDisk = false;
        this.step({ type: "committed" });
        return;
      case "failed":
        this.step({ type: "storeFailed" });
        return;
      case "read":
        this.step({ type: "read", id: event.id, batches: event.batches });
        return;
      case "read-failed":
        this.step({ type: "readFailed", id: event.id, error: event.error });
        return;
      case "found":
      case "kept":
      case "key-found":
      case "surveyed":
      case "cleaned":
      case "clean-failed":
        return;
    }
  }

  onPeerEvent(event: PeerEvent): void {
    if (event.type === "refused") this.step({ type: "peerRefused", nodeId: event.nodeId });
    else if (event.type === "connected") this.step({ type: "peerConnected", nodeId: event.nodeId });
  }

  /** Executes raft's effects in order, including those that they cause. */
  drain(): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      for (let effects = this.raft.drainEffects(); effects.length > 0; effects = this.raft.drainEffects())
        for (const effect of effects) this.#execute(effect);
    } finally {
      this.#draining = false;
      this.#awaitsDisk ||= this.raft.awaitsDisk;
      this.#revision += 1;
    }
  }

  #execute(effect: RaftEffect): void {
    const runtime = this.#runtime;
    switch (effect.type) {
      case "send": {
        const { to, requestId, request, timeoutMs } = effect;
        const send = () => {
          const isProbe = this.#guard.isWaiting || (this.#guard.isAdopting && request.type === "vote");
          const wire = raftRequestToWire(isProbe ? { ...request, ...OTHER_CLUSTER } : request);
          const connectionKind = request.type === "fetch" || request.type === "fetchSnapshot" ? "raft" : "vote";
          const apiRequest = {
            apiKey: wire.apiKey,
            apiVersion: -1,
            clientId: `node-${runtime.config.nodeId}`,
            body: this.#guard.tag(wire.body),
          };
          runtime.network.request(to, connectionKind, apiRequest, timeoutMs, (result) => {
            runtime.enqueue(() => {
              const isAccepted = result.ok && this.#guard.acceptsResponse(to, result.body) && !isProbe;
              const response = isAccepted ? raftResponseFromWire(wire.apiKey, result.body) : null;
              if (response) this.step({ type: "response", from: to, requestId, response });
              else
                this.step({ type: "requestFailed", to, requestId, reason: result.ok ? "disconnected" : result.reason });
            });
          });
        };
        runtime.afterTicket(effect.gate, () => this.#guard.whenReady(send));
        return;
      }
      case "reply": {
        const reply = effect.replyTo as (response: RaftResponse) => void;
        runtime.afterTicket(effect.gate, () => reply(effect.response));
        return;
      }
      case "leaderChanged":
        this.#listener.onLeaderChanged(effect.leaderId, effect.epoch);
        return;
      case "becameLeader":
        runtime.logger("info", `node ${runtime.config.nodeId} leads the metadata quorum in epoch ${effect.epoch}`);
        return;
      case "leaderReady":
        this.#listener.onLeaderReady(effect.epoch, effect.epochStartOffset);
        return;
      case "lostLeadership":
        this.#listener.onLostLeadership(effect.epoch);
        return;
      case "highWatermarkAdvanced":
        this.#listener.onHighWatermark(effect.offset);
        return;
      case "snapshotInstalled":
        this.#listener.onSnapshotInstalled();
        return;
      case "comparisonSkipped":
        runtime.logger(
          "warn",
          `could not compare the metadata before offset ${effect.endOffset} with the leader's. This is harmless ` +
            "unless most voters run on older copies of their directories; then see Recovery in the manual",
        );
        return;
      case "truncated":
        runtime.logger(
          "warn",
          `truncated uncommitted metadata from offset ${effect.offset}: another leader wrote different records there`,
        );
        return;
    }
  }
}
