/** Tells a subscription with `progress` whether it is behind in one topic, and where its logs start (AV7 to AV10). */
import { formatCursor, type SubRecordsFrame } from "@vitrine/api";
import type { RequestContext } from "../../options.ts";
import type { Positions, Source } from "../reader/reader-state.ts";
import { LastResult } from "../shared-tail/last-result.ts";
import type { TailReader } from "../shared-tail/tail-reader.ts";
import type { ProbedTopic } from "./leader-probes.ts";
import { type Behind, behindOf, mayDropExpired, type ReadPartition } from "./log-samples.ts";

interface Subscription {
  readonly frame: Pick<SubRecordsFrame, "id" | "isolation">;
  readonly context: RequestContext;
  readonly socket: { send(text: string): void; roomBytes(): number };
  readonly isPaused: boolean;
  readerOf(topic: string): TailReader | undefined;
}

interface Assessment {
  /** As `behindOf` returns it. */
  readonly behind: Behind | null | undefined;
  /** The log starts as a cursor, if the reader may drop the records before them now. */
  readonly logStart: string | undefined;
}

const UNKNOWN: Assessment = { behind: undefined, logStart: undefined };
const NO_PARTITIONS: Assessment = { behind: null, logStart: undefined };
/** The caught-up readers of a shared tail have the same positions object, so a round assesses them only once. */
const ASSESSMENTS = new LastResult<Positions, Assessment>();

export class ProgressWatch {
  readonly stop: () => void;
  readonly #subscription: Subscription;
  readonly #topic: string;
  #probed: ProbedTopic | undefined;
  /** Undefined before the first report. */
  #reported: Behind | null | undefined;
  #reportedLogStartChanges = 0;
  /** The reader's source, if it was on time in the last round. Rounds then skip it while the topic is quiet. */
  #idleSource: Source | null | undefined;

  constructor(subscription: Subscription, topic: string) {
    this.#subscription = subscription;
    this.#topic = topic;
    const { tails } = subscription.context;
    this.stop = tails.all.probesOf(tails).watchLogs(topic, (probed) => {
      this.#probed = probed;
      this.#onRound(probed);
    });
  }

  /** Ends a report without waiting for the next round, which a short `/frames` request may not live to see. */
  onCaughtUp(): void {
    if (this.#reported !== null && this.#assess().behind === null) this.#report(null);
  }

  #onRound({ isQuiet, logStartChanges }: ProbedTopic): void {
    const hasNewLogStart = logStartChanges !== this.#reportedLogStartChanges;
    const source = this.#subscription.readerOf(this.#topic)?.source;
    if (isQuiet && source && source === this.#idleSource && !hasNewLogStart) return;
    const { behind, logStart } = this.#assess();
    this.#idleSource = behind === null ? source : undefined;
    if (behind !== undefined && this.#isDue(behind)) this.#report(behind);
    if (!hasNewLogStart || logStart === undefined) return;
    this.#reportedLogStartChanges = logStartChanges;
    this.#send("log_start", { log_start: logStart });
  }

  /** `lagging` is repeated, so that the client can tell a lasting backlog from one that a resume has just left. */
  #isDue(behind: Behind | null): boolean {
    if (behind !== "lagging") return behind !== this.#reported;
    const { isPaused, socket } = this.#subscription;
    return !isPaused && (behind !== this.#reported || socket.roomBytes() > 0);
  }

  #assess(): Assessment {
    const probed = this.#probed!;
    const reader = this.#subscription.readerOf(this.#topic);
    // Only a group member can be without a reader.
    if (reader === undefined) return NO_PARTITIONS;
    // Otherwise a batch that was fetched but not sent would count as read.
    reader.peek();
    // The log start of a deleted topic would drop records of the one that replaced it.
    if (reader.isEnded || reader.topicId !== probed.topicId) return UNKNOWN;
    const readsUncommitted = this.#subscription.frame.isolation === "uncommitted";
    // Each isolation level has its own shared tail, so equal positions objects have the same level.
    return ASSESSMENTS.of(reader.positions(), "", (at) => assess(probed, at, readsUncommitted));
  }

  #report(behind: Behind | null): void {
    this.#reported = behind;
    this.#send("progress", { behind });
  }

  #send(t: string, fields: object): void {
    const { socket, frame } = this.#subscription;
    socket.send(JSON.stringify({ t, id: frame.id, topic: this.#topic, ...fields }));
  }
}

function assess({ partitions }: ProbedTopic, positions: Positions, readsUncommitted: boolean): Assessment {
  const read: ReadPartition[] = [];
  const logStarts = new Map<number, { offset: number; epoch: number }>();
  for (const [partition, { offset: position }] of positions) {
    const probed = partitions[partition];
    // It was added after the last round.
    if (probed === undefined) return UNKNOWN;
    read.push({ samples: probed.samples, position, readableEnd: readsUncommitted ? Infinity : probed.end });
    logStarts.set(partition, { offset: probed.samples.logStart, epoch: -1 });
  }
  return { behind: behindOf(read), logStart: read.every(mayDropExpired) ? formatCursor(logStarts) : undefined };
}
