/** Writes a page's practice records over HTTP, one at a time or as a steady flow, and keeps count of the outcomes. */
import { type HttpClient, ProblemError } from "@vitrine/live-client";
import { partitionOfKey } from "@vitrine/protocol/murmur2";
import { createStore } from "zustand/vanilla";
import { serverNow } from "../../live/clock.ts";
import { explain } from "../../rest/problem-error.ts";
import { traceRecord, type TraceStage } from "../../rest/trace-record.ts";

export type Acks = "0" | "1" | "all";

/** Chosen so that they spread evenly over two, three or six partitions. */
export const SAMPLE_KEYS: readonly string[] = ["alice", "frank", "carol", "bob", "dave", "ivan"];
export const FLOW_PER_SECOND = 6;
/** A browser opens six connections to a server, and the pictures and the dialogs need some of them. */
const WAITING_MAX = 3;
/** Long enough for an election, and short enough to show a rejection while the user is still looking. */
const WRITE_TIMEOUT = "10s";
/** A write is sent without its trace if the leader has not started one by then. */
const TRACE_START_MS = 400;
/** How long a trace waits, after the acknowledgement, for followers that are still copying the record. */
const TRACE_LINGER_MS = 5_000;

export type Outcome =
  | { readonly kind: "waiting" }
  /** With acks=0 there is no acknowledgement, and no offset. */
  | { readonly kind: "sent" }
  | { readonly kind: "acknowledged"; readonly partition: number; readonly offset: number; readonly tookMs: number }
  /** failed: the record was not stored. unknown: it may have been, as after a timeout. */
  | (Failure & { readonly kind: "failed" | "unknown"; readonly isRetriable: boolean });

export interface Failure {
  readonly text: string;
  readonly atMs: number;
}

export interface Write {
  readonly number: number;
  readonly key: string;
  readonly acks: Acks;
  readonly outcome: Outcome;
  /** What the leader reported about the next record of the partition, which another producer may have written. */
  readonly trace: {
    readonly partition: number;
    readonly offset: number;
    readonly stages: readonly TraceStage[];
  } | null;
}

export interface ProducerState {
  /** Empty for the sample keys. */
  readonly key: string;
  readonly acks: Acks;
  /** The latest single write. */
  readonly write: Write | null;
  readonly isFlowing: boolean;
  /** The outcomes of the latest flow. Its error is that of its newest write, or else the one that ended it. */
  readonly flow: (Readonly<Record<Outcome["kind"], number>> & { readonly error: Failure | null }) | null;
}

export class PracticeProducer {
  readonly store = createStore<ProducerState>(() => ({
    key: "",
    acks: "all",
    write: null,
    isFlowing: false,
    flow: null,
  }));
  readonly #topic: string;
  #written = 0;
  #newestEnded = 0;
  #typedKey: { readonly key: string; readonly partition: number } | undefined;
  #flowTimer: ReturnType<typeof setInterval> | undefined;
  #tracing: AbortController | undefined;

  constructor(topic: string) {
    this.#topic = topic;
  }

  /** `partitionCount` is null where records cannot be traced. */
  async writeOne(http: HttpClient, partitionCount: number | null): Promise<void> {
    const write = this.#nextWrite("in-turn");
    const update = (change: Partial<Write>) =>
      this.store.setState(({ write: shown }) =>
        shown?.number === write.number ? { write: { ...shown, ...change } } : {},
      );
    this.store.setState(({ isFlowing, flow }) => ({ write, flow: isFlowing ? flow : null }));
    this.#tracing?.abort();
    const tracing = (this.#tracing = new AbortController());
    if (partitionCount !== null && write.acks !== "0") {
      const hashed = partitionOfKey(new TextEncoder().encode(write.key), partitionCount);
      const { partition = hashed } = this.#placementOf(write.key);
      await this.#startTrace(partition, (trace) => update({ trace }), tracing.signal);
    }
    update({ outcome: await this.#send(http, write) });
    setTimeout(() => tracing.abort(), TRACE_LINGER_MS);
  }

  startFlow(http: HttpClient): void {
    if (this.store.getState().isFlowing) return;
    // Writes of an earlier flow may still be waiting, and will be counted when they end.
    const waiting = this.store.getState().flow?.waiting ?? 0;
    const flow = { waiting, sent: 0, acknowledged: 0, failed: 0, unknown: 0, error: null };
    this.store.setState({ isFlowing: true, write: null, flow });
    this.#flowTimer = setInterval(() => void this.#writeInFlow(http), 1_000 / FLOW_PER_SECOND);
  }

  /** Any other error is dropped, because no later write would show that it has ended. */
  stopFlow(error: Failure | null = null): void {
    clearInterval(this.#flowTimer);
    this.store.setState(({ flow }) => ({ isFlowing: false, flow: flow && { ...flow, error } }));
  }

  async #writeInFlow(http: HttpClient): Promise<void> {
    const before = this.store.getState().flow;
    // Like any producer with a full buffer, the flow pauses while the cluster does not acknowledge.
    if (before === null || before.waiting >= WAITING_MAX) return;
    this.store.setState({ flow: { ...before, waiting: before.waiting + 1 } });
    const write = this.#nextWrite("random");
    const outcome = await this.#send(http, write);
    const { flow, isFlowing } = this.store.getState();
    if (flow === null) return;
    // A write from the time of an outage can time out after later ones have succeeded.
    const isCurrent = isFlowing && write.number > this.#newestEnded;
    this.#newestEnded = Math.max(this.#newestEnded, write.number);
    const error = !isCurrent ? flow.error : "text" in outcome ? outcome : null;
    this.store.setState({
      flow: { ...flow, waiting: flow.waiting - 1, [outcome.kind]: flow[outcome.kind] + 1, error },
    });
    if (isFlowing && "text" in outcome && !outcome.isRetriable) this.stopFlow(outcome);
  }

  #nextWrite(order: "in-turn" | "random"): Write {
    const { key, acks } = this.store.getState();
    // A flow picks its keys at random. In a fixed order, a new leader would put the same keys at the same offsets as
    // the former one did, and the lost records would look like copies of the surviving ones.
    const turn = order === "in-turn" ? this.#written : Math.floor(Math.random() * SAMPLE_KEYS.length);
    const sampleKey = SAMPLE_KEYS[turn % SAMPLE_KEYS.length]!;
    return { number: ++this.#written, key: key || sampleKey, acks, outcome: { kind: "waiting" }, trace: null };
  }

  async #send(http: HttpClient, { number, key, acks }: Write): Promise<Outcome> {
    const startMs = performance.now();
    try {
      // A flow that is running while its topic is deleted must not create it again.
      const query = { acks, timeout: WRITE_TIMEOUT, auto_create: false, ...this.#placementOf(key) };
      const reply = await http.produce(this.#topic, JSON.stringify({ key, value: { practice: number } }), query);
      if (acks === "0") return { kind: "sent" };
      const { partition, first_offset: offset } = reply.offsets[0]!;
      if (!SAMPLE_KEYS.includes(key)) this.#typedKey = { key, partition };
      return { kind: "acknowledged", partition, offset, tookMs: performance.now() - startMs };
    } catch (error) {
      const problem = error instanceof ProblemError ? error.problem : null;
      const kind = problem?.side_effects === "none" ? "failed" : "unknown";
      // A flow outlasts the cluster's failures. Without its gateway it ends, so that it does not start writing later.
      const isRetriable = problem !== null && problem.status !== 0 && (problem.retriable || kind === "unknown");
      return { kind, text: explain(error).text, atMs: serverNow(), isRetriable };
    }
  }

  /**
   * A key that the user typed may be an application's, and must go to the partition that its producers use for it. The
   * server finds that by reading every partition, which is too slow for each record of a flow, so the result is kept.
   */
  #placementOf(key: string): { readonly partition?: number; readonly follow_keys?: 1 } {
    if (SAMPLE_KEYS.includes(key)) return {};
    return this.#typedKey?.key === key ? { partition: this.#typedKey.partition } : { follow_keys: 1 };
  }

  /** Resolves once the leader waits for the next record. The write does not depend on the trace, which may fail. */
  #startTrace(partition: number, onTrace: (trace: Write["trace"]) => void, signal: AbortSignal): Promise<void> {
    const { promise: isReady, resolve } = Promise.withResolvers<void>();
    setTimeout(resolve, TRACE_START_MS);
    let offset = -1;
    const stages: TraceStage[] = [];
    const listener: Parameters<typeof traceRecord>[1] = {
      state(state) {
        if (state.state === "waiting") offset = state.offset;
        resolve();
      },
      stage(stage) {
        stages.push(stage);
        onTrace({ partition, offset, stages: [...stages] });
      },
    };
    traceRecord({ topic: this.#topic, partition }, listener, signal).catch(() => resolve());
    return isReady;
  }
}
