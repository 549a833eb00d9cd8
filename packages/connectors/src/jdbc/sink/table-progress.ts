/**
 * Decides whether a record changes its table, from the progress that is stored with the table's rows. It does no I/O.
 *
 * **Repeats (IO41a).** A partition's records are skipped up to the last one that must not be applied twice, such as an
 * insert. Those after it are applied again: whole rows and deletes end in the same state, and restore what an operator
 * has rewound the offsets for. That holds only if the repeat continues to the end, so a task that was replaced and is
 * still writing repeats nothing.
 *
 * **Truncates (IO42b).** The first copy of a truncate empties the table. Each other partition then delivers older rows
 * until its own copy arrives, and these are dropped. So nothing waits, and any task can have any partition:
 *
 *     partition 0:  a  T  b       a is written, T deletes it, b is written
 *     partition 1:        c  T  d       c is dropped, T does nothing, d is written
 *
 * A partition that was added later has no copy, so a row that was sent after the truncate is never dropped. Times
 * decide only this, and the task stops if they contradict the order of the records.
 */
import type { TopicOffset } from "@vitrine/connect/plugin";
import type { FeedShape } from "./feed-shape.ts";
import { StopError } from "./sink-options.ts";

/** Stored as JSON, so later releases must read it. */
export interface TableProgress {
  readonly feeds: Feed[];
}

/** What one connector has written to the table from one topic. */
interface Feed extends FeedShape {
  readonly connector: string;
  readonly topic: string;
  topicId: string | null;
  /** Up to three source tables of its rows; null stands for an unknown one. */
  sources: (string | null)[];
  hasHistory: boolean;
  /** The ids of the last truncates, oldest first. */
  truncateIds: string[];
  /** Of the last truncate. `isEverywhere`: it has an id, and a copy in each partition. */
  truncate: { readonly sentMs: number; readonly isEverywhere: boolean; readonly partition: number } | null;
  partitions: Record<number, PartitionProgress>;
}

/** -1 stands for none. */
interface PartitionProgress {
  appliedOffset: number;
  /** Lower than `appliedOffset` while records are applied again. */
  lastOffset: number;
  /** When the newest task that has written it got its partitions. */
  assignedMs: number;
  /** The last record that must not be applied twice. */
  finalOffset: number;
  /** Whether its last record has left a row that only its source removes. */
  hasRow: boolean;
  /** The records up to here are missing, because the table was emptied by hand. */
  lostOffset: number;
  /** When the newest of its rows was sent. */
  writtenMs: number;
  /** The last truncate that the partition has delivered. */
  truncateOffset: number;
  truncateId: string | null;
}

export interface Arrival {
  readonly connector: string;
  readonly original: TopicOffset;
  readonly source: string | null;
  readonly sentMs: number;
}

export interface RowArrival extends Arrival {
  /** When the task last got partitions. */
  readonly assignedMs: number;
  readonly isDelete: boolean;
  readonly isRepeatable: boolean;
  readonly isHistory: boolean;
  /** It writes a captured row that only a later change removes. */
  readonly isCopy: boolean;
  readonly isSnapshot: boolean;
}

export interface TruncateArrival extends Arrival {
  readonly id: string | null;
  readonly mayDeleteHistory: boolean;
}

/** `again` is applied like `new`. `repeat` is in the table already, and `obsolete` precedes a truncate. */
export type Verdict = "new" | "again" | "repeat" | "obsolete";

const SOURCES_MAX = 3;
const TRUNCATE_IDS_MAX = 20;
const SKIP = "set truncate.enabled=false";
const RECOPY = `${SKIP} until the sink has caught up, then remove that setting and take a new snapshot in the source`;
const EMPTIED =
  "it was dropped or emptied, and would lack the earlier rows; stop the connector, delete its offsets and resume " +
  "it, or, to continue without those rows, delete the table's row in the sink's progress table";
const IN_ONE_PARTITION =
  "a truncate event is in only one partition of the topic, so the sink cannot tell which rows of the others it " +
  `removes; use Vitrine's PostgresConnector or a topic with one partition, or ${SKIP} and delete the rows yourself`;

/** The table was found missing or empty. If it should have rows, its records must start again (IO41b). */
export function noteEmpty(progress: TableProgress): void {
  for (const feed of progress.feeds) {
    const partitions = Object.values(feed.partitions);
    // The rows with the earlier key are not written again (IO49c).
    if (feed.keyChange?.isRebuilt === false) feed.keyChange.isRebuilt = true;
    else if (partitions.some(({ hasRow }) => hasRow))
      for (const at of partitions) at.lostOffset = Math.max(at.lostOffset, at.appliedOffset);
  }
  forgetRows(progress);
}

/** No record can repeat a row of an empty table. The truncates remain: partitions may still be behind them. */
function forgetRows({ feeds }: TableProgress): void {
  for (const feed of feeds) {
    feed.sources = [];
    feed.hasHistory = false;
    delete feed.naming;
    for (const at of Object.values(feed.partitions)) {
      at.appliedOffset = at.lastOffset = at.finalOffset = at.writtenMs = -1;
      at.hasRow = false;
    }
  }
}

/** The source sends all rows again. */
function forgetLoss(feed: Feed): void {
  for (const at of Object.values(feed.partitions)) at.lostOffset = -1;
}

/** Updates the progress as if the verdict were carried out. `isLenient`: it never throws a `StopError`. */
export function admitRow(progress: TableProgress, row: RowArrival, isLenient: boolean): Verdict {
  const { feed, at } = locate(progress, row);
  const { offset, partition } = row.original;
  // Without a topic id, a low offset may be a new record of a recreated topic.
  if (feed.topicId !== null && offset < at.truncateOffset) return "obsolete";
  const isReplaced = row.assignedMs < at.assignedMs;
  if (feed.topicId !== null && offset <= (isReplaced ? at.lastOffset : at.finalOffset)) return "repeat";
  const { truncate } = feed;
  if (truncate !== null && row.sentMs <= truncate.sentMs) {
    if (truncate.isEverywhere && !hasPassed(feed, at)) return "obsolete";
    const mayBeOlder = !truncate.isEverywhere && partition !== truncate.partition && !row.isDelete;
    if (mayBeOlder && !isLenient) throw new StopError(IN_ONE_PARTITION);
  }
  if (at.lostOffset >= 0 && row.isSnapshot) forgetLoss(feed);
  if (at.lostOffset >= 0 && offset > at.lostOffset && feed.topicId !== null && !isLenient) throw new StopError(EMPTIED);
  at.lostOffset = -1;
  at.hasRow = row.isCopy;
  const verdict = feed.topicId !== null && offset <= at.appliedOffset ? "again" : "new";
  at.appliedOffset = Math.max(at.appliedOffset, offset);
  at.lastOffset = offset;
  at.assignedMs = Math.max(at.assignedMs, row.assignedMs);
  if (!row.isRepeatable) at.finalOffset = offset;
  if (row.isDelete) return verdict;
  at.writtenMs = Math.max(at.writtenMs, row.sentMs);
  feed.hasHistory ||= row.isHistory;
  if (feed.sources.length < SOURCES_MAX && !feed.sources.includes(row.source)) feed.sources.push(row.source);
  return verdict;
}

/** Returns whether the table must be emptied now, and updates the progress as if it were. */
export function admitTruncate(progress: TableProgress, truncate: TruncateArrival, isLenient: boolean): boolean {
  const { feed, at } = locate(progress, truncate);
  const { id, sentMs, original } = truncate;
  if (feed.topicId !== null && original.offset <= at.truncateOffset) return false;
  // A partition that has yet to deliver the last truncate delivers the earlier ones first.
  const isBehind = feed.truncate?.isEverywhere === true && !hasPassed(feed, at);
  const isKnown = id !== null && (feed.truncateIds.includes(id) || (isBehind && sentMs <= feed.truncate!.sentMs));
  if (isKnown && isBehind && at.writtenMs >= 0 && !isLenient)
    throw new StopError(`rows that precede a truncate were taken for later ones, and have survived it; ${RECOPY}`);
  const obstacle = isKnown || isLenient ? null : obstacleTo(progress, feed, truncate);
  if (obstacle !== null) throw new StopError(obstacle);
  at.truncateOffset = original.offset;
  at.truncateId = id;
  if (isKnown) return false;
  feed.truncate = { sentMs, isEverywhere: id !== null, partition: original.partition };
  if (id !== null) feed.truncateIds = [...feed.truncateIds, id].slice(-TRUNCATE_IDS_MAX);
  forgetRows(progress);
  forgetLoss(feed);
  return true;
}

const hasPassed = (feed: Feed, at: PartitionProgress) => at.truncateId === feed.truncateIds.at(-1);

/** Why emptying the table would delete rows that the truncate does not remove; null: it would not. */
function obstacleTo({ feeds }: TableProgress, feed: Feed, truncate: TruncateArrival): string | null {
  const { source, original, id, sentMs } = truncate;
  const describe = (table: string | null, topic: string) => `${table ?? "a table"} in the topic ${topic}`;
  for (const { topic, sources } of feeds)
    for (const other of sources)
      if (topic !== feed.topic || (other !== null && source !== null && other !== source))
        return (
          `${describe(source, feed.topic)} was truncated, but there are also rows of ${describe(other, topic)}; ` +
          `give each source table its own table, or ${SKIP} and delete the truncated rows yourself`
        );
  if (feed.hasHistory && !truncate.mayDeleteHistory)
    return `the settings keep rows that the source deletes, so a truncate is not applied by default; ${SKIP} or true`;
  for (const [partition, { writtenMs }] of Object.entries(feed.partitions)) {
    if (Number(partition) === original.partition || writtenMs < 0) continue;
    if (id === null) return IN_ONE_PARTITION;
    if (writtenMs > sentMs) return `a truncate arrived after later rows of partition ${partition}; ${RECOPY}`;
  }
  return null;
}

export function locate(
  { feeds }: TableProgress,
  { connector, original }: Pick<Arrival, "connector" | "original">,
): { feed: Feed; at: PartitionProgress } {
  const { topic, topicId = null, partition } = original;
  const ofTopic = () => ({ topicId, truncateIds: [], truncate: null, partitions: {} });
  let feed = feeds.find((one) => one.topic === topic && one.connector === connector);
  if (feed === undefined) feeds.push((feed = { connector, topic, sources: [], hasHistory: false, ...ofTopic() }));
  // The topic was recreated. Its predecessor's rows are still in the table.
  else if (feed.topicId !== topicId) Object.assign(feed, ofTopic());
  const at = (feed.partitions[partition] ??= {
    appliedOffset: -1,
    lastOffset: -1,
    assignedMs: -1,
    finalOffset: -1,
    hasRow: false,
    lostOffset: -1,
    writtenMs: -1,
    truncateOffset: -1,
    truncateId: null,
  });
  return { feed, at };
}
