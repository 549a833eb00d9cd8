/** `load()` of both stores (PW11), and the same wait for a store that joins a running selection (SO7). */
import { clientProblem, parseCursor } from "@vitrine/api";
import { setRunningTimeout } from "@vitrine/core/running-time";
import type { ConsumerRecord, Problem, Subscription } from "../browser-types.ts";
import type { ProblemError } from "../problem-error.ts";
import type { LatestSelection } from "./latest-selection.ts";
import type { RecordStore } from "./record-store.ts";
import type { Store, SubscriptionState } from "./store-types.ts";
import { clientClosed, storeError } from "./write-checks.ts";
import { WAIT_MS } from "./write-model.ts";

/** A large state on a slow line. A download that stops becomes an error much earlier. */
const DOWNLOAD_MAX_MS = 600_000;

type Source = Pick<RecordStore<unknown, object>, "client" | "cursors" | "subscription" | "topics" | "selection">;

/** One call of `load()`, or one store that has joined. */
interface Waiter {
  check(): void;
  fail(problem: Problem): void;
}

/**
 * Listens to a store until it has every record that was acknowledged before the call, and resolves with that snapshot.
 * An open transaction can hide records for many minutes, so it does not wait for those.
 */
export async function awaitLoad<Snapshot extends SubscriptionState>(
  store: Store<Snapshot>,
  sourceOf: () => Source,
): Promise<Snapshot> {
  let stopListening: (() => void) | undefined;
  let cancelTimer: (() => void) | undefined;
  let wait: ReturnType<typeof waitForRemainder> | undefined;
  try {
    return await new Promise<Snapshot>((resolve, reject) => {
      const fail = (problem: Problem) => reject(storeError(problem));
      const check = () => {
        const snapshot = store.getSnapshot();
        const { status, error, staleReason } = snapshot;
        if (status === "error") fail(error!);
        // With a listener, only a closed client is inactive.
        else if (staleReason === "inactive") fail(clientClosed());
        // The store may continue at another position, or in a new topic.
        else if (status !== "caught-up" || (staleReason !== null && staleReason !== "transaction")) wait!.stop();
        else if (wait!.hasArrived(sourceOf())) resolve(snapshot);
      };
      wait = waitForRemainder({ check, fail });
      let waitedMs = 0;
      const onTimeout = () => {
        const snapshot = store.getSnapshot();
        waitedMs += WAIT_MS;
        const isDownloading = snapshot.staleReason === "loading" && snapshot.error === null;
        if (!isDownloading || waitedMs >= DOWNLOAD_MAX_MS) reject(timeoutOf(snapshot, waitedMs));
        else cancelTimer = setRunningTimeout(onTimeout, WAIT_MS);
      };
      cancelTimer = setRunningTimeout(onTimeout, WAIT_MS);
      stopListening = store.subscribe(check);
    });
  } finally {
    cancelTimer?.();
    wait?.stop();
    stopListening?.();
  }
}

/**
 * Calls `onDone` when a selection that is already running has the records that were acknowledged before now, as one
 * that starts now would have when it has caught up. The caller must end it with the returned function.
 */
export function awaitJoin(source: LatestSelection, onDone: () => void): () => void {
  const check = () => {
    // From here on, the selection's own status tells whether it has caught up.
    if (source.state.status !== "caught-up") onDone();
    else if (source.condition !== "current" && source.condition !== "behind") wait.stop();
    else if (wait.hasArrived(source)) onDone();
  };
  // The selection works without the second subscription, and reports its own errors.
  const wait = waitForRemainder({ check, fail: onDone });
  const stopListening = source.store.subscribe(check);
  return () => {
    wait.stop();
    stopListening();
  };
}

/** `hasArrived` joins a `Remainder` if there is none yet, and `stop` leaves it. */
function waitForRemainder(waiter: Waiter) {
  let remainder: Remainder | undefined;
  return {
    hasArrived: (source: Source) => (remainder ??= Remainder.join(source, waiter)).hasArrived,
    stop() {
      remainder?.leave(waiter);
      remainder = undefined;
    },
  };
}

/**
 * The records that a current store has not received yet. It is a few milliseconds behind the log, so a backend that
 * loads right after another client's write would miss that write. A second subscription from the store's position
 * finds them: unlike the store's own, it reports when it has reached the end.
 */
class Remainder {
  /** Those that have started in this turn of the event loop. An older one may miss a write before a new call. */
  static readonly #joinable = new WeakMap<Source, Remainder>();
  readonly #waiters = new Set<Waiter>();
  readonly #source: Source;
  readonly #subscription: Subscription;
  readonly #unreadTopics: Set<string>;
  /** By partition and topic. */
  readonly #lastRecords = new Map<string, ConsumerRecord>();

  /**
   * The calls of one turn share a subscription. After a start or an outage, all waiting requests of a backend get here
   * at once, and a connection can have only 1,000 subscriptions.
   */
  static join(source: Source, waiter: Waiter): Remainder {
    const remainder = Remainder.#joinable.get(source) ?? new Remainder(source);
    Remainder.#joinable.set(source, remainder);
    queueMicrotask(() => Remainder.#joinable.delete(source));
    remainder.#waiters.add(waiter);
    return remainder;
  }

  private constructor(source: Source) {
    const { client, cursors, subscription, topics, selection } = source;
    const from = Object.fromEntries(topics.map((topic) => [topic, subscription?.cursor(topic) ?? cursors.get(topic)!]));
    const onRecords = (records: readonly ConsumerRecord[]) => {
      const last = records.at(-1)!;
      if (this.#unreadTopics.has(last.topic)) this.#lastRecords.set(`${last.partition} ${last.topic}`, last);
    };
    const onCaughtUp = (topic: string) => {
      this.#unreadTopics.delete(topic);
      for (const waiter of this.#waiters) waiter.check();
    };
    const onError = (problem: Problem) => {
      for (const waiter of this.#waiters) waiter.fail(problem);
    };
    this.#source = source;
    this.#unreadTopics = new Set(topics);
    // The store's own subscription reports the gaps.
    this.#subscription = client.subscribe(topics, onRecords, { ...selection, from, onCaughtUp, onGap() {}, onError });
  }

  get hasArrived(): boolean {
    const isInStore = ({ topic, partition, offset }: ConsumerRecord) =>
      (parseCursor(this.#source.cursors.get(topic) ?? "")?.get(partition)?.offset ?? 0) > offset;
    return this.#unreadTopics.size === 0 && [...this.#lastRecords.values()].every(isInStore);
  }

  leave(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    if (this.#waiters.size > 0) return;
    Remainder.#joinable.delete(this.#source);
    this.#subscription.close();
  }
}

function timeoutOf({ staleReason, error }: SubscriptionState, waitedMs: number): ProblemError {
  const cause = error?.detail ?? "check the connection and the cluster";
  const detail = `the store has not caught up after ${waitedMs / 1_000} s (staleReason: ${staleReason}); ${cause}`;
  return storeError(clientProblem("store-timeout", detail));
}
