import type { Problem } from "@vitrine/api";
import type { LiveSocket } from "./live-socket.ts";
import type { RecordsEvent, RecordsHandle, RecordsHandlers, RecordsRequest } from "./live-types.ts";
import { ONE_TOPIC } from "./sse-transport.ts";
import { watchRows } from "./watch-rows.ts";

/** The minimum interval between retries for a topic that exists but is still rejected. */
const RETRY_MS = 1_000;
/**
 * SSE needs one stream per topic. Browsers allow six connections per server, of which views and writes need one each.
 */
const STREAMS_MAX = 4;

/**
 * Subscribes to topics that need not exist yet, or may be recreated, as a Kafka consumer does. A missing topic is read
 * once it appears, from its beginning or its last cursor. The other topics continue meanwhile.
 */
export function subscribeWaiting(
  socket: LiveSocket,
  request: RecordsRequest & { readonly from?: string },
  handlers: RecordsHandlers,
): Pick<RecordsHandle, "pause" | "resume" | "close" | "cursors"> {
  /** The start positions of topics without an open subscription. */
  const starts = new Map(request.topics.map((topic) => [topic, request.from ?? "latest"]));
  /** The last cursors of ended subscriptions. */
  const cursors = new Map<string, string>();
  const subscriptions = new Set<RecordsHandle>();
  const waiting = new Set<string>();
  const timers = new Set<ReturnType<typeof setTimeout>>();
  let stopWatching: (() => void) | null = null;
  let turn: Promise<void> = Promise.resolve();
  let isPaused = false;
  let isClosed = false;
  let openedAt = 0;

  /** Serializes the handler calls, because topics that appear later have separate subscriptions. */
  const inTurn = (event: RecordsEvent): Promise<void> => {
    const done = turn.then(() => (isClosed ? undefined : handlers.records(event)));
    turn = done.catch(() => undefined);
    return done;
  };

  const open = (topics: readonly string[]): void => {
    openedAt = performance.now();
    const from = topics.length === 1 ? starts.get(topics[0]!)! : Object.fromEntries(starts);
    const handle = socket.records(
      { ...request, topics, from },
      { ...handlers, records: inTurn, failed: (problem) => failed(handle, topics, problem) },
    );
    subscriptions.add(handle);
    if (isPaused) handle.pause();
  };

  const failed = (handle: RecordsHandle, topics: readonly string[], problem: Problem): void => {
    subscriptions.delete(handle);
    for (const [topic, cursor] of handle.cursors()) {
      cursors.set(topic, cursor);
      starts.set(topic, cursor);
    }
    if (problem.type === ONE_TOPIC && topics.length <= STREAMS_MAX) {
      for (const topic of topics) open([topic]);
      return;
    }
    const isMissing = problem.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION" && problem["partition"] === undefined;
    if (!isMissing && !problem.retriable) {
      close();
      handlers.failed?.(problem);
      return;
    }
    const missing = String(problem["topic"]);
    if (isMissing && !handle.cursors().has(missing)) starts.set(missing, "earliest");
    const others = isMissing ? topics.filter((topic) => topic !== missing) : [];
    for (const topic of topics) if (!others.includes(topic)) waiting.add(topic);
    if (others.length > 0) open(others);
    stopWatching ??= watchRows(socket, "topics", (cell) => String(cell("name")), openAvailable);
  };

  const openAvailable = (names: readonly string[]): void => {
    const available = [...waiting].filter((topic) => names.includes(topic));
    if (available.length === 0) return;
    for (const topic of available) waiting.delete(topic);
    const timer = setTimeout(
      () => {
        timers.delete(timer);
        open(available);
      },
      Math.max(0, openedAt + RETRY_MS - performance.now()),
    );
    timers.add(timer);
    if (waiting.size === 0) unwatch();
  };

  const unwatch = (): void => {
    stopWatching?.();
    stopWatching = null;
  };

  const close = (): void => {
    isClosed = true;
    unwatch();
    for (const timer of timers) clearTimeout(timer);
    for (const handle of subscriptions) handle.close();
  };

  open([...starts.keys()]);
  return {
    pause() {
      isPaused = true;
      for (const handle of subscriptions) handle.pause();
    },
    resume() {
      isPaused = false;
      for (const handle of subscriptions) handle.resume();
    },
    close,
    cursors: () => new Map([...cursors, ...Array.from(subscriptions, (handle) => [...handle.cursors()]).flat()]),
  };
}
