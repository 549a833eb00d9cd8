/**
 * Probes the other nodes, and passes the findings to the heartbeats, to the clock guard and to the quorum. The
 * controller judges them, and this node learns its verdict from the metadata like every other.
 */
import { describeHostFault, isFit, type NodeId } from "@vitrine/core";
import { type MetadataDelta, type MetadataImage, NO_FAULTS, peerAddressOf } from "@vitrine/metadata";
import {
  ApiKey,
  type ClockVerdict,
  FITNESS_TAG,
  type FitnessReport,
  jsonTag,
  newDescribeClusterRequest,
  type Probe,
  tagJson,
} from "@vitrine/protocol/types";
import type { PeerResult } from "../ports.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { CLOCK_ERROR_MIN_MS, SKEW_IGNORED_MS } from "../safeguards/clock-guard.ts";
import {
  confirmedOriginMs,
  furthestBehind,
  majorityOpinion,
  type PeerClock,
  stampOriginMs,
} from "./clock-comparison.ts";
import { PeerWatch, type ProbeResult, type ProbeTimings } from "./peer-watch.ts";
import type { Instant, ProbeResponse } from "./probe.ts";
import type { Standby } from "./standby.ts";

const PROBES_PER_SESSION = 2;
const RETRIES_PER_INTERVAL = 12;

interface HostFitnessParts {
  readonly quorum: Quorum;
  readonly standby: Standby;
  readonly image: () => MetadataImage;
  readonly canLoadCode: () => boolean;
  /** The controller should hear the new report without waiting for the next heartbeat. */
  readonly onNews: () => void;
}

export class HostFitness implements BrokerPart {
  readonly #runtime: Runtime;
  readonly #parts: HostFitnessParts;
  readonly #timings: ProbeTimings;
  readonly #peers = new Map<NodeId, PeerWatch>();
  /** The wall clock minus the monotonic clock at the last tick. It changes when the clock is set, or in a suspend. */
  #ownOriginMs: number;
  /** Since when expiry has been far behind this node's clock; null if it is not. */
  #heldBackSinceMs: number | null = null;
  #lastNews = "";
  #faults = NO_FAULTS;

  constructor(runtime: Runtime, parts: HostFitnessParts) {
    this.#runtime = runtime;
    this.#parts = parts;
    const intervalMs = runtime.settings.sessionTimeoutMs / PROBES_PER_SESSION;
    this.#timings = { intervalMs, retryMs: intervalMs / RETRIES_PER_INTERVAL, clockOriginMs: runtime.clock.originMs };
    this.#ownOriginMs = runtime.clock.wallMs() - runtime.clock.nowMs();
    this.#watchPeers(parts.image());
  }

  report(): FitnessReport {
    const { nowMs } = this.#runtime;
    const peers = [...this.#peers];
    return {
      clock: this.#clockVerdict(),
      canLoadCode: this.#parts.canLoadCode(),
      reached: peers.flatMap(([id, peer]) => (peer.isReached ? [id] : [])),
      unreachable: peers.flatMap(([id, peer]) => (peer.isUnreachable(nowMs) ? [id] : [])),
      duplicates: peers.flatMap(([id, peer]) => {
        const address = peer.duplicateAddress(nowMs);
        return address === null ? [] : [{ id, address }];
      }),
    };
  }

  /** Handles another node's probe. `remote` is the address and port from which it connects. */
  onProbe(probe: Probe, remote: string): ProbeResponse {
    const address = remote.replace(/:\d+$/, "");
    const sighting = this.#peers.get(probe.nodeId)?.onProbeReceived(probe, address, this.#runtime.clock.nowMs());
    this.#onFinding();
    return { ...this.#ownProbe(), atSenderAddress: sighting ?? "unknown-node" };
  }

  tick(): void {
    const now = this.#now();
    // After a suspend, the last readings of the other clocks are far in the past, and would hold expiry back.
    const hasClockChanged = Math.abs(now.wallMs - now.nowMs - this.#ownOriginMs) > SKEW_IGNORED_MS;
    this.#ownOriginMs = now.wallMs - now.nowMs;
    for (const [id, peer] of this.#peers) {
      if (hasClockChanged) peer.probeSoon();
      if (peer.nextProbeMs <= now.nowMs) this.#probe(id, peer, now);
    }
  }

  nextDeadlineMs(): number {
    let deadlineMs = Infinity;
    for (const peer of this.#peers.values()) deadlineMs = Math.min(deadlineMs, peer.nextProbeMs);
    return Math.max(deadlineMs, this.#runtime.nowMs);
  }

  applyDelta({ brokers, after }: MetadataDelta): void {
    if (brokers.length === 0) return;
    this.#watchPeers(after);
    this.#followVerdict();
  }

  /** The peers are the voters and the registered brokers. A gateway stores no data, and takes no part. */
  #watchPeers({ brokers }: MetadataImage): void {
    const { nodeId, voters, roles } = this.#runtime.config;
    if (!roles.broker && !roles.controller) return;
    const ids = new Set([...voters.map((voter) => voter.nodeId), ...brokers.keys()]);
    ids.delete(nodeId);
    for (const id of this.#peers.keys()) if (!ids.has(id)) this.#peers.delete(id);
    for (const id of ids) {
      const peer = this.#peers.getOrInsertComputed(id, () => new PeerWatch(id, this.#timings));
      peer.registeredIncarnation = brokers.get(id)?.incarnationId ?? null;
    }
    this.#runtime.clockGuard.confirmedOriginMs = confirmedOriginMs(this.#clocks());
  }

  #probe(id: NodeId, peer: PeerWatch, now: Instant): void {
    const runtime = this.#runtime;
    const body = newDescribeClusterRequest({ unknownTags: [jsonTag(FITNESS_TAG, this.#ownProbe())] });
    const request = { apiKey: ApiKey.DescribeCluster, apiVersion: -1, clientId: `node-${runtime.config.nodeId}`, body };
    peer.onProbeSent(now);
    // A node that is merely slow must not miss its probes. One that needs a whole session is fenced anyway.
    runtime.network.request(id, "fitness", request, runtime.settings.sessionTimeoutMs, (result) =>
      runtime.enqueue(() => {
        peer.onProbeResult(probeResultOf(result), this.#now());
        this.#parts.standby.update([...this.#peers].map(([peerId, one]) => [peerId, one.foundAtOwnAddress]));
        this.#onFinding();
      }),
    );
  }

  #onFinding(): void {
    const { clockGuard } = this.#runtime;
    const { nowMs, wallMs } = this.#now();
    clockGuard.confirmedOriginMs = confirmedOriginMs(this.#clocks());
    const { brokers } = this.#parts.image();
    // The last reading of a node that has stopped may be wrong, and could never be corrected.
    const isTrusted = ({ id, clockAheadMs }: PeerClock) =>
      clockAheadMs !== null && brokers.get(id)?.faults.some(({ reason }) => reason === "clock") !== true;
    clockGuard.stampOriginMs = stampOriginMs(this.#clocks().filter(isTrusted), wallMs - nowMs);
    const isHeldBack = wallMs - (nowMs + clockGuard.confirmedOriginMs) > CLOCK_ERROR_MIN_MS;
    this.#heldBackSinceMs = isHeldBack ? (this.#heldBackSinceMs ?? nowMs) : null;
    // Only a fault is urgent. Its end, and which peers respond, can wait for the next heartbeat.
    const { clock, unreachable, duplicates } = this.report();
    const hasFault = clock.type === "fault" || unreachable.length > 0 || duplicates.length > 0;
    const news = hasFault ? JSON.stringify([clock.type, unreachable, duplicates]) : "";
    if (hasFault && news !== this.#lastNews) this.#parts.onNews();
    this.#lastNews = news;
  }

  #clockVerdict(): ClockVerdict {
    const clocks = this.#clocks();
    // A clock that drifts slowly would otherwise cross the limit many times.
    const wasWrong = this.#faults.some(({ reason }) => reason === "clock");
    const opinion = majorityOpinion(clocks, wasWrong ? CLOCK_ERROR_MIN_MS / 2 : CLOCK_ERROR_MIN_MS);
    if (opinion.type === "agrees") return opinion;
    if (opinion.type === "differs") return { type: "fault", fault: { reason: "clock", aheadMs: opinion.aheadMs } };
    // Expiry is held back for a moment in every start and after every suspend, which is not worth a report.
    const { nowMs, settings } = this.#runtime;
    if (this.#heldBackSinceMs === null) return wasWrong ? { type: "unknown" } : { type: "agrees" };
    if (nowMs - this.#heldBackSinceMs < settings.sessionTimeoutMs) return { type: "unknown" };
    const behind = furthestBehind(clocks, CLOCK_ERROR_MIN_MS);
    return { type: "fault", fault: { reason: "clock-unconfirmed", behind } };
  }

  /** Acts on the faults in this broker's registration. */
  #followVerdict(): void {
    const { config, clockGuard, logger } = this.#runtime;
    const registration = this.#parts.image().brokers.get(config.nodeId);
    const isOwn = registration?.incarnationId === config.incarnationId;
    const before = this.#faults;
    const faults = isOwn ? registration.faults : NO_FAULTS;
    if (faults === before || faults.length + before.length === 0) return;
    this.#faults = faults;
    clockGuard.isSuspended = !isFit(faults);
    this.#parts.quorum.step({ type: "fitness", isFit: isFit(faults) });
    for (const fault of faults) {
      if (before.some(({ reason }) => reason === fault.reason)) continue;
      const { cause, remedy } = describeHostFault(fault, peerAddressOf(registration!));
      const effect = isFit([fault]) ? "keeps leading, but" : "is not fit to lead, and expires nothing by time:";
      logger(isFit([fault]) ? "warn" : "error", `this broker ${effect} ${cause}. ${remedy}`);
    }
    if (faults.length === 0) logger("info", "this broker no longer has a fault, and is fit to lead");
  }

  #clocks(): PeerClock[] {
    return Array.from(this.#peers, ([id, { clockAheadMs, clockOriginMs }]) => ({ id, clockAheadMs, clockOriginMs }));
  }

  #ownProbe(): Probe {
    const { config, clock } = this.#runtime;
    return { nodeId: config.nodeId, incarnationId: config.incarnationId, wallMs: clock.wallMs() };
  }

  #now(): Instant {
    const { clock } = this.#runtime;
    return { nowMs: clock.nowMs(), wallMs: clock.wallMs() };
  }
}

function probeResultOf(result: PeerResult): ProbeResult {
  if (!result.ok) return { type: "failed" };
  const response = tagJson(result.body as object, FITNESS_TAG) as ProbeResponse | null;
  return response === null ? { type: "failed" } : { type: "response", response };
}
