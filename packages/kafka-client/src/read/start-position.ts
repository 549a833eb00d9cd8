/**
 * Resolves "earliest", "the last ten", "since 15m" or a cursor to one offset per partition, querying leaders if needed.
 */
import { errorInfo, isInTopic, type Position } from "@vitrine/core";
import type { ErrorName } from "@vitrine/core";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/engine";
import { fail, type Failure, failureOf } from "../failure.ts";
import { partitionFacts, partitionState } from "../produce/write-failures.ts";
import { lastStarts } from "./last-start.ts";
import { DECOMPRESSION_ERRORS } from "./decompression-errors.ts";
import { EARLIEST, LATEST, listOffsets } from "./list-offsets.ts";
import type { ListedOffset } from "./offsets-of-leader.ts";
import { sleep } from "../backoff.ts";

export type TailStart =
  | { readonly from: "earliest" }
  | { readonly from: "latest" }
  /** The last n records of each partition. */
  | { readonly from: "last"; readonly count: number }
  /** The first record at or after a wall-clock time, milliseconds since 1970. */
  | { readonly from: "timestamp"; readonly timestampMs: number }
  /** Partitions without an entry start at `otherwise`. */
  | {
      readonly from: "cursor";
      readonly positions: ReadonlyMap<number, Position>;
      readonly otherwise: "earliest" | "latest";
    };

/** A cursor's positions in a deleted topic of the same name. Their offsets do not apply to the current topic. */
export function earlierPositions(topic: Pick<TopicInfo, "topicId">, start: TailStart): ReadonlyMap<number, Position> {
  if (start.from !== "cursor") return new Map();
  return new Map([...start.positions].filter(([, position]) => !isInTopic(position, topic.topicId)));
}

export interface StartQuestion {
  readonly topic: TopicInfo;
  readonly partitions: readonly number[];
  readonly start: TailStart;
  readonly isolation: "committed" | "uncommitted";
  /** performance.now() at which to give up on leaders that do not answer. */
  readonly deadline: number;
}

/** One position per partition asked for; the first record where a cursor is of an earlier topic. Fails and names the partition whose leader does not answer. */
export async function startPositions(engine: Engine, question: StartQuestion): Promise<Map<number, Position>> {
  const { start, partitions } = question;
  switch (start.from) {
    case "earliest":
      return known(engine, question, await ask(engine, question, partitions, EARLIEST));
    case "latest":
      return known(engine, question, await ask(engine, question, partitions, LATEST));
    case "last": {
      const [first, last] = await Promise.all([
        ask(engine, question, partitions, EARLIEST),
        ask(engine, question, partitions, LATEST),
      ]);
      const starts = known(engine, question, first);
      const ends = known(engine, question, last);
      const logs = new Map(
        partitions.map((partition) => [
          partition,
          { logStart: starts.get(partition)!.offset, end: ends.get(partition)!.offset },
        ]),
      );
      const topic = engine.topicById(question.topic.topicId) ?? question.topic;
      const found = await lastStarts(engine, { ...question, topic, logs, count: start.count });
      return new Map(Array.from(found, ([partition, offset]) => [partition, { offset, epoch: -1 }]));
    }
    case "timestamp": {
      const found = await ask(engine, question, partitions, Math.max(0, start.timestampMs));
      const none = partitions.filter(
        (partition) => found.get(partition)?.error === "NONE" && found.get(partition)?.offset === -1,
      );
      const ends = none.length === 0 ? new Map<number, ListedOffset>() : await ask(engine, question, none, LATEST);
      return known(engine, question, new Map([...found, ...ends]));
    }
    case "cursor": {
      const earlier = earlierPositions(question.topic, start);
      const missing = partitions.filter((partition) => !start.positions.has(partition));
      const special = start.otherwise === "earliest" ? EARLIEST : LATEST;
      const asked = new Map([
        ...(await ask(engine, question, missing, special)),
        ...(await ask(
          engine,
          question,
          partitions.filter((partition) => earlier.has(partition)),
          EARLIEST,
        )),
      ]);
      const found = known(engine, question, asked);
      return new Map(
        partitions.map((partition) => {
          const { offset, epoch } = found.get(partition) ?? start.positions.get(partition)!;
          return [partition, { offset, epoch }];
        }),
      );
    }
  }
}

const MAY_PASS: ReadonlySet<ErrorName | CallFailure> = new Set<ErrorName | CallFailure>([
  "LEADER_NOT_AVAILABLE",
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
  "OFFSET_NOT_AVAILABLE",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "refused",
  "not-sent",
  "disconnected",
]);

const UNKNOWN: ReadonlySet<ErrorName | CallFailure> = new Set(["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"]);

/** Reads have no effect, so every failure that may pass is tried again until the deadline. */
async function ask(
  engine: Engine,
  question: StartQuestion,
  partitions: readonly number[],
  timestamp: number,
): Promise<Map<number, ListedOffset>> {
  const found = new Map<number, ListedOffset>();
  for (let open = partitions; open.length > 0;) {
    const leftMs = question.deadline - performance.now();
    const topic = engine.topicById(question.topic.topicId) ?? question.topic;
    const asked = open;
    const abandon = new AbortController();
    const stop = engine.onMetadata(() => {
      if (asked.some((partition) => hasOtherLeader(engine, topic, partition))) abandon.abort();
    });
    const answers = await listOffsets(engine, topic, {
      partitions: asked,
      timestamp,
      isolation: question.isolation,
      timeoutMs: Math.max(50, Math.ceil(leftMs)),
      signal: abandon.signal,
    });
    stop();
    for (const [partition, answer] of answers) found.set(partition, answer);
    open = asked.filter((partition) => {
      const { error } = found.get(partition)!;
      return MAY_PASS.has(error) || (error === "timeout" && abandon.signal.aborted);
    });
    if (performance.now() >= question.deadline || open.length === 0) break;
    engine.refreshMetadata?.([topic.name], "retry");
    await sleep(Math.min(100, question.deadline - performance.now()), undefined, engine);
  }
  return found;
}

/** The one that was asked may be silent for good. */
function hasOtherLeader(engine: Engine, topic: TopicInfo, partition: number): boolean {
  const leader = engine.topicById(topic.topicId)?.partitions[partition]?.leader ?? -1;
  return leader !== -1 && leader !== topic.partitions[partition]?.leader;
}

function known(
  engine: Engine,
  question: StartQuestion,
  found: ReadonlyMap<number, ListedOffset>,
): Map<number, Position> {
  const positions = new Map<number, Position>();
  for (const [partition, answer] of found) {
    if (answer.error !== "NONE") fail(unreadable(engine, question.topic.name, partition, answer.error));
    positions.set(partition, { offset: Math.max(0, answer.offset), epoch: -1 });
  }
  return positions;
}

/** One batch cannot be read, and that stays so: other offsets can. */
export function isFaultOfBatch(error: ErrorName | CallFailure): boolean {
  return error === "CORRUPT_MESSAGE" || DECOMPRESSION_ERRORS.has(error);
}

/** Waiting does not mend it: who reads has to be told. */
export function isForGood(error: ErrorName | CallFailure): boolean {
  return isFaultOfBatch(error) || error === "TOPIC_AUTHORIZATION_FAILED";
}

/** Why a partition cannot be read now; `offset`: where reading was to begin, for words about one batch. */
export function unreadable(
  engine: Engine,
  topic: string,
  partition: number,
  error: ErrorName | CallFailure,
  offset?: number,
): Failure {
  const isKnown = engine.topic(topic)?.partitions[partition] !== undefined;
  // A leader that is starting does not know its partitions yet.
  const name = isKnown && UNKNOWN.has(error) ? "LEADER_NOT_AVAILABLE" : kafkaName(error);
  if (name === "CORRUPT_MESSAGE") return damaged(engine, topic, partition, offset ?? -1);
  if (isFaultOfBatch(name)) return decompressionError(engine, topic, partition, name, offset ?? -1);
  if (name === "TOPIC_AUTHORIZATION_FAILED")
    return failureOf(name, `this server's Kafka user is not authorized to read ${topic}`, { topic, partition });
  return failureOf(name, `${topic}-${partition} cannot be read now: ${partitionState(engine, topic, partition)}`, {
    ...partitionFacts(engine, topic, partition),
    sideEffects: "none",
    retriable: errorInfo(name).retriable,
  });
}

/** A stored batch whose checksum is wrong: no fault of the request, and only that batch is lost, if it is. */
function damaged(engine: Engine, topic: string, partition: number, offset: number) {
  const info = engine.topic(topic)?.partitions[partition];
  const leader = info?.leader ?? -1;
  const others = (info?.isr ?? []).filter((id) => id !== leader);
  const where = offset < 0 ? "a batch" : `the batch at offset ${offset}`;
  return failureOf(
    "CORRUPT_MESSAGE",
    `${where} of ${topic}-${partition} on broker ${leader} is damaged: its CRC32C does not match, so it is not served. Other offsets can be read`,
    {
      ...partitionFacts(engine, topic, partition),
      ...(offset < 0 ? {} : { offset }),
      retriable: others.length > 0,
      reason: { kind: "damaged-batch" },
    },
  );
}

/** A batch that is as its producer wrote it, and was let in by an earlier version. Nothing is wrong with any broker. */
function decompressionError(engine: Engine, topic: string, partition: number, error: ErrorName, offset: number) {
  const where = offset < 0 ? "a batch" : `the batch at offset ${offset}`;
  return failureOf(error, `${where} of ${topic}-${partition} ${DECOMPRESSION_ERRORS.get(error)}`, {
    ...partitionFacts(engine, topic, partition),
    ...(offset < 0 ? {} : { offset }),
    retriable: false,
    reason: { kind: "unreadable-batch" },
  });
}

function kafkaName(error: ErrorName | CallFailure): ErrorName {
  switch (error) {
    case "refused":
    case "disconnected":
    case "not-sent":
    case "no-controller":
    case "unserved":
      return "LEADER_NOT_AVAILABLE";
    case "timeout":
      return "REQUEST_TIMED_OUT";
    default:
      return error;
  }
}
