/**
 * Keeps a reader that stays connected informed about the queries before it (XC40). A failed query writes nothing, so
 * without this its table would look like one whose source is quiet.
 */
import type { Notice, QueryEvent } from "../queries/query-result.ts";
import type { ChangeEvent } from "../views/changes/change-feed.ts";
import type { Staleness } from "./staleness.ts";

const CHECK_INTERVAL_MS = 1_000;
/** The counts of skipped records cost a request for each query, so they are read less often. */
const CHECKS_PER_COUNT = 3;
const CHECK = Symbol("check");

export interface Writers {
  staleness(): Staleness | null;
  /** What they have skipped or doubted. Never rejects. */
  upstream(): Promise<Notice | undefined>;
}

/** A push query reports each new cause. `reported` is the one that it had at its start. */
export async function* pushWithWriters(
  events: AsyncIterable<QueryEvent>,
  writers: Pick<Writers, "staleness">,
  reported: string | undefined,
): AsyncGenerator<QueryEvent> {
  for await (const event of withChecks(events)) {
    if (event !== CHECK) {
      yield event;
      continue;
    }
    const notice = writers.staleness()?.notice;
    if (notice !== undefined && notice.message !== reported) yield { type: "notice", notice };
    reported = notice?.message;
  }
}

/**
 * A subscription of a stale table still gets `caught-up` once it has all rows, because clients show nothing before
 * that. `stale` follows at once, and `caught-up` again when the queries run.
 */
export async function* changesWithWriters(
  events: AsyncIterable<ChangeEvent>,
  writers: Writers,
): AsyncGenerator<ChangeEvent> {
  /** The server's copy is at the end of the table's topic, and the subscriber has all of it. */
  let hasAllRows = false;
  let staleMessage: string | undefined;
  let checks = 0;
  const sent = new Map<Notice["reason"], string>();
  function* noticeIfNew(notice: Notice | undefined): Generator<ChangeEvent> {
    if (notice === undefined || sent.get(notice.reason) === notice.message) return;
    sent.set(notice.reason, notice.message);
    yield { event: "notice", cursor: null, data: JSON.stringify(notice) };
  }
  for await (const event of withChecks(events)) {
    if (event !== CHECK) {
      yield event;
      if (event.event === "stale" || event.event === "reset") hasAllRows = false;
      if (event.event !== "caught-up") continue;
      [hasAllRows, staleMessage, checks] = [true, undefined, 0];
    }
    if (!hasAllRows) continue;
    const found = writers.staleness();
    const stale = found?.isOnlyTerminated ? null : found;
    if (stale === null && staleMessage !== undefined) yield { event: "caught-up", cursor: null, data: "{}" };
    if (stale !== null && stale.notice.message !== staleMessage) {
      const data = JSON.stringify({ message: stale.notice.message, since: stale.sinceMs });
      yield { event: "stale", cursor: null, data };
    }
    staleMessage = stale?.notice.message;
    if (found?.isOnlyTerminated) yield* noticeIfNew(found.notice);
    if (checks++ % CHECKS_PER_COUNT === 0) yield* noticeIfNew(await writers.upstream());
  }
}

/** The events, and `CHECK` once a second, however many events there are. It reads no event ahead of its own reader. */
async function* withChecks<Event>(events: AsyncIterable<Event>): AsyncGenerator<Event | typeof CHECK> {
  const iterator = events[Symbol.asyncIterator]();
  const due = { isCheck: false, isEvent: false, wake: () => {} };
  const timer = setInterval(() => {
    due.isCheck = true;
    due.wake();
  }, CHECK_INTERVAL_MS).unref();
  const onEvent = () => {
    due.isEvent = true;
    due.wake();
  };
  try {
    for (;;) {
      due.isEvent = false;
      const next = iterator.next();
      // `Promise.race` would add a reaction to `next` for every second in which the table is quiet.
      next.then(onEvent, onEvent);
      while (!due.isEvent || due.isCheck) {
        if (!due.isCheck) await new Promise<void>((resolve) => (due.wake = resolve));
        if (!due.isCheck) continue;
        due.isCheck = false;
        yield CHECK;
      }
      const { done, value } = await next;
      if (done) return;
      yield value;
    }
  } finally {
    clearInterval(timer);
    // It waits for a pending event, which only the end of the reader's lease interrupts.
    iterator.return?.().catch(() => undefined);
  }
}
