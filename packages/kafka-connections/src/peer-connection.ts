import type { PeerFailure, PeerResult } from "@vitrine/protocol/types";
import type { CallTimeouts, TimedCall } from "./call-timeouts.ts";
import type { RequestChannel } from "./request-channel.ts";

/** A pending request to a peer. `onResult` is called once, and never synchronously. */
export interface PeerCall extends TimedCall {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly frame: Uint8Array;
  readonly expectsResponse: boolean;
  readonly timeoutMs: number;
  state: "queued" | "sent" | "settled";
  timeouts: CallTimeouts | null;
  readonly onResult: (result: PeerResult) => void;
}

/** Starts the call's timeout, or restarts it with another callback. */
export function startTimeout(call: PeerCall, timeouts: CallTimeouts, onTimeout: () => void): void {
  call.timeouts = timeouts;
  call.onTimeout = onTimeout;
  timeouts.start(call, call.timeoutMs);
}

function settle(call: PeerCall, result: PeerResult): void {
  if (call.state === "settled") return;
  call.state = "settled";
  call.timeouts?.cancel(call);
  // Cheaper than `queueMicrotask`, which creates an async resource for each call.
  void Promise.resolve(result).then(call.onResult);
}

export function failCall(call: PeerCall, reason: PeerFailure): void {
  settle(call, { ok: false, reason });
}

/** The limits of one connection; a request that exceeds them fails with "not-sent". */
export interface ConnectionLimits {
  /** Requests queued for the connection, and their bytes. One request of any size is always allowed. */
  readonly queuedMax: number;
  readonly queuedBytesMax: number;
  /** Requests without a response, including those that timed out. */
  readonly inFlightMax: number;
  readonly outputBytesMax: number;
}

/**
 * A request timeout closes a connection that has received nothing for this long. TCP alone would take about 15 minutes.
 */
const SILENCE_MS = 10_000;

/**
 * A logical connection to a peer. It connects on the first request, and replaces its channel when that closes or
 * expires.
 */
export class PeerConnection {
  channel: RequestChannel | null = null;
  /** The previous channel, whose SASL session is expiring. It may still have requests in flight. */
  #expiring: RequestChannel | null = null;
  readonly #limits: ConnectionLimits;
  readonly #open: (connection: PeerConnection) => RequestChannel;
  readonly #onResponse: () => void;
  #queue: PeerCall[] = [];
  /** Consecutive connections that failed before they were usable. */
  failures = 0;
  /** Leaves an expiring channel open until its successor expires too, so that its state can be moved. */
  retainsExpiring = false;

  constructor(
    limits: ConnectionLimits,
    open: (connection: PeerConnection) => RequestChannel,
    onResponse: () => void = () => {},
  ) {
    this.#limits = limits;
    this.#open = open;
    this.#onResponse = onResponse;
  }

  get hasQueued(): boolean {
    return this.#queue.length > 0;
  }

  /** Nothing queued, nothing in flight. */
  get isIdle(): boolean {
    return this.#queue.length === 0 && (this.channel === null || this.channel.inFlight === 0);
  }

  submit(call: PeerCall): void {
    const { channel } = this;
    if (channel?.isOpen && !channel.isExpiring) {
      this.#pass(channel, call);
      return;
    }
    const queuedBytes = this.#queue.reduce((sum, queued) => sum + queued.frame.length, call.frame.length);
    const isTooMuch = this.#queue.length > 0 && queuedBytes > this.#limits.queuedBytesMax;
    if (this.#queue.length >= this.#limits.queuedMax || isTooMuch) {
      failCall(call, "not-sent");
      return;
    }
    this.#queue.push(call);
    this.connect();
  }

  connect(): void {
    const before = this.channel;
    const isExpiring = before?.isOpen === true && before.isExpiring;
    if (before !== null && !before.hasEnded && !isExpiring) return;
    this.channel = this.#open(this);
    if (!isExpiring) return;
    this.#expiring?.end("no response for the duration of another session");
    this.#expiring = before;
    if (!this.retainsExpiring) before.retire();
  }

  /** The connection is ready; sends the queued requests. */
  onOpen(): void {
    this.failures = 0;
    const queue = this.#queue;
    this.#queue = [];
    for (const call of queue) if (call.state === "queued") this.#pass(this.channel!, call);
  }

  /** The connection attempt failed. */
  failQueued(reason: PeerFailure): void {
    const queue = this.#queue;
    this.#queue = [];
    for (const call of queue) failCall(call, reason);
  }

  /** Fails a request that has timed out, and closes the channel if it appears dead. */
  onTimeout(call: PeerCall): void {
    const wasSent = call.state === "sent";
    failCall(call, wasSent ? "timeout" : "not-sent");
    this.#queue = this.#queue.filter((entry) => entry !== call);
    const { channel } = this;
    // While this node is isolated, the peer must not see a connection close.
    if (!wasSent || channel === null || channel.isSilent) return;
    const silentMs = performance.now() - channel.lastActivityMs;
    if (silentMs >= Math.max(SILENCE_MS, call.timeoutMs)) channel.end("timed out waiting for a response");
  }

  silence(): void {
    this.channel?.silence();
    this.#expiring?.silence();
  }

  close(): void {
    this.failQueued("not-sent");
    this.channel?.end();
    this.#expiring?.end();
  }

  #pass(channel: RequestChannel, call: PeerCall): void {
    const { inFlightMax, outputBytesMax } = this.#limits;
    if (channel.inFlight >= inFlightMax || channel.outputBytes > outputBytesMax) failCall(call, "not-sent");
    else this.#send(channel, call);
  }

  #send(channel: RequestChannel, call: PeerCall): void {
    call.state = "sent";
    channel.send({
      apiKey: call.apiKey,
      apiVersion: call.apiVersion,
      frame: call.frame,
      expectsResponse: call.expectsResponse,
      onResponse: (body) => {
        if (body === null) failCall(call, "disconnected");
        else settle(call, { ok: true, body });
        this.#onResponse();
      },
    });
  }
}
