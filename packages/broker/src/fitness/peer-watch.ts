/**
 * What this node knows about one other node, from the probes in both directions (HF1 to HF5). It is a state machine
 * without I/O.
 *
 * Two things are kept apart: the process that *responds* at the node's address, and the *callers*, which are the
 * processes that send probes under the node's id. Normally they are one and the same.
 *
 *   no caller, no response          the node is down, paused or cut off; sessions deal with that
 *   a caller, but no response       it runs, and its peer port is closed or its address has changed
 *   a caller, and another responds  the caller runs on a copy of the node's directory
 */
import type { Probe } from "@vitrine/protocol/types";
import { alignedDeadlineMs, type NodeId, type Uuid } from "@vitrine/core";
import type { Instant, ProbeResponse, Sighting } from "./probe.ts";

/** How many probes a running node must miss. A single one may be lost with its connection. */
const MISSES_TO_BE_UNREACHABLE = 3;
/** One late probe may come from a process that has exited since. A second one proves that it still runs. */
const PROBES_TO_BE_A_DUPLICATE = 2;
/** A caller is forgotten after this many intervals without a probe. */
const SILENT_INTERVALS = 3;
/** Enough for a process, its predecessors in a crash loop, and copies. */
const CALLERS_MAX = 8;
/** A round trip that took longer, or that spans a suspend or a clock change, says too little about the offset. */
const ROUND_TRIP_MAX_MS = 30_000;

export interface ProbeTimings {
  /** The time between probes while all is well. */
  readonly intervalMs: number;
  /** The time between probes while something is in doubt. */
  readonly retryMs: number;
  /** Aligns the probes of all nodes, so that an idle node wakes once for them (B112). */
  readonly clockOriginMs: number | undefined;
}

export type ProbeResult = { readonly type: "failed" } | { readonly type: "response"; readonly response: ProbeResponse };

interface Caller {
  readonly address: string;
  readonly firstHeardMs: number;
  lastHeardMs: number;
  /** When it was first heard after the last miss; null until then. Only a probe that is sent later can be a miss. */
  runningSinceMs: number | null;
  /** The consecutive probes that it missed while it was known to run. */
  misses: number;
  /** The misses after which it was heard again. The others may have been caused by its exit. */
  provenMisses: number;
  /** Its probes since another process responded at its address; null if none has. */
  probesAsCopy: number | null;
}

export class PeerWatch {
  /** The incarnation that is registered under this id; null for a node that is not a broker. */
  registeredIncarnation: Uuid | null = null;
  readonly #id: NodeId;
  readonly #timings: ProbeTimings;
  readonly #callers = new Map<Uuid, Caller>();
  #nextProbeMs = -Infinity;
  #lastProbeMs = -Infinity;
  #inFlight: Instant | null = null;
  #lastResult: ProbeResult = { type: "failed" };
  #clockAheadMs: number | null = null;
  #clockOriginMs: number | null = null;

  constructor(id: NodeId, timings: ProbeTimings) {
    this.#id = id;
    this.#timings = timings;
  }

  /** When the next probe is due, in monotonic milliseconds. */
  get nextProbeMs(): number {
    return this.#inFlight === null ? this.#nextProbeMs : Infinity;
  }

  get isReached(): boolean {
    return this.#lastResult.type !== "failed";
  }

  /** How far its wall clock was ahead of this node's in the latest probe; null if that probe has not measured it. */
  get clockAheadMs(): number | null {
    return this.#clockAheadMs;
  }

  /**
   * Its wall clock minus this node's monotonic clock; null until it has been heard. A message is older than its
   * arrival, so the node's clock has reached at least `nowMs` plus this value, even if it has stopped responding since.
   */
  get clockOriginMs(): number | null {
    return this.#clockOriginMs;
  }

  /** What the node found at this node's address, according to its latest response. */
  get foundAtOwnAddress(): Sighting {
    return this.#lastResult.type === "response" ? this.#lastResult.response.atSenderAddress : "no-response";
  }

  isUnreachable(nowMs: number): boolean {
    const caller = this.registeredIncarnation === null ? undefined : this.#callers.get(this.registeredIncarnation);
    return caller !== undefined && caller.provenMisses >= MISSES_TO_BE_UNREACHABLE && this.#isRecent(caller, nowMs);
  }

  /** The address from which a second process with this node's id connects, if there is one. */
  duplicateAddress(nowMs: number): string | null {
    const isDuplicate = (caller: Caller) =>
      (caller.probesAsCopy ?? 0) >= PROBES_TO_BE_A_DUPLICATE && this.#isRecent(caller, nowMs);
    return this.#callers.values().find(isDuplicate)?.address ?? null;
  }

  /** Brings the next probe forward, as far as the retry interval allows. */
  probeSoon(): void {
    this.#nextProbeMs = Math.min(this.#nextProbeMs, this.#lastProbeMs + this.#timings.retryMs);
  }

  onProbeSent(at: Instant): void {
    this.#inFlight = at;
    this.#lastProbeMs = at.nowMs;
    this.#nextProbeMs = Infinity;
  }

  onProbeResult(given: ProbeResult, at: Instant): void {
    const sent = this.#inFlight!;
    // Another node at this address is no better than a closed port.
    const isMisdirected = given.type === "response" && given.response.nodeId !== this.#id;
    const result: ProbeResult = isMisdirected ? { type: "failed" } : given;
    this.#inFlight = null;
    this.#lastResult = result;
    this.#clockAheadMs = null;
    if (result.type === "failed") this.#countMiss(sent);
    else this.#onResponse(result.response, sent, at);

    const { intervalMs, clockOriginMs } = this.#timings;
    this.#nextProbeMs = Math.min(this.#nextProbeMs, alignedDeadlineMs(at.nowMs, intervalMs, clockOriginMs));
    // The other node can settle its doubts about this one only if it keeps hearing from it.
    const found = result.type === "response" ? result.response.atSenderAddress : null;
    if (found === "no-response" || found === "another-process") this.probeSoon();
  }

  /** Handles a probe from a process that has this node's id, and returns what the response should tell it. */
  onProbeReceived({ incarnationId, wallMs }: Probe, address: string, nowMs: number): Sighting {
    const caller = this.#callerOf(incarnationId, address, nowMs);
    caller.lastHeardMs = nowMs;
    caller.runningSinceMs ??= nowMs;
    caller.provenMisses = caller.misses;
    if (caller.probesAsCopy !== null) {
      caller.probesAsCopy += 1;
      return "another-process";
    }
    this.#clockOriginMs = wallMs - nowMs;
    const last = this.#lastResult;
    if (last.type === "response" && last.response.incarnationId === incarnationId) return "this-process";
    this.probeSoon();
    return "no-response";
  }

  #onResponse({ incarnationId, wallMs }: ProbeResponse, sent: Instant, at: Instant): void {
    this.#clockOriginMs = wallMs - at.nowMs;
    const roundTripMs = Math.max(at.nowMs - sent.nowMs, Math.abs(at.wallMs - sent.wallMs));
    if (roundTripMs <= ROUND_TRIP_MAX_MS) this.#clockAheadMs = wallMs - at.wallMs;
    for (const [id, caller] of this.#callers)
      if (id === incarnationId) Object.assign(caller, { misses: 0, provenMisses: 0, probesAsCopy: null });
      // A caller that appeared after this probe was sent may be the successor of the process that responded.
      else if (caller.firstHeardMs <= sent.nowMs) caller.probesAsCopy ??= 0;
  }

  /**
   * A probe counts as missed only if the registered process ran both before and after it. A node that is paused for a
   * minute therefore misses one probe, not twenty, and one that has exited misses none.
   */
  #countMiss(sent: Instant): void {
    const caller = this.registeredIncarnation === null ? undefined : this.#callers.get(this.registeredIncarnation);
    if (caller === undefined || caller.runningSinceMs === null || caller.runningSinceMs > sent.nowMs) return;
    caller.misses += 1;
    caller.runningSinceMs = null;
  }

  #callerOf(incarnationId: Uuid, address: string, nowMs: number): Caller {
    const known = this.#callers.get(incarnationId);
    if (known) return known;
    if (this.#callers.size >= CALLERS_MAX) {
      const [oldest] = [...this.#callers].toSorted(([, a], [, b]) => a.lastHeardMs - b.lastHeardMs);
      this.#callers.delete(oldest![0]);
    }
    const times = { firstHeardMs: nowMs, lastHeardMs: nowMs, runningSinceMs: nowMs };
    const caller: Caller = { address, ...times, misses: 0, provenMisses: 0, probesAsCopy: null };
    this.#callers.set(incarnationId, caller);
    return caller;
  }

  #isRecent({ lastHeardMs }: Caller, nowMs: number): boolean {
    return nowMs - lastHeardMs < SILENT_INTERVALS * this.#timings.intervalMs;
  }
}
