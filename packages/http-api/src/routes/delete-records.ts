/** Deletes records from the start of a log, up to an offset or entirely, in one partition or a whole topic. */
import { DeleteRecordsReply, EmptyTopicReply, kafkaProblem } from "@vitrine/api";
import { errorFromCode } from "@vitrine/core";
import type { ActionChange } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { newDeleteRecordsRequest } from "@vitrine/protocol/types";
import type { FastifyInstance } from "fastify";
import Type from "typebox";
import type { Static } from "typebox";
import {
  fail,
  ADMIN_MS,
  Attempts,
  check,
  nextMetadata,
  EARLIEST,
  listOffsets,
  unreadable,
  noPartition,
  findTopic,
} from "@vitrine/kafka-client";
import { PartitionParams, TopicParams, replies } from "./schemas.ts";
import { refuse, withSideEffects } from "../problem-error.ts";

const DELETE_RECORDS = 21;
/** All that is committed. */
const LATEST = -1;
const STARTS_MS = 1_000;
/** Partitions of a topic that are emptied at a time. */
const AT_ONCE = 16;

const BeforeQuery = Type.Object(
  {
    before: Type.String({
      pattern: "^(\\d{1,16}|latest)$",
      errorMessage: "must be an offset or latest",
      description: "delete records below this offset",
    }),
  },
  { additionalProperties: false },
);

export function deleteRecordsRoutes(app: FastifyInstance): void {
  app.delete<{ Params: Static<typeof PartitionParams>; Querystring: Static<typeof BeforeQuery> }>(
    "/topics/:topic/partitions/:partition/records",
    {
      schema: {
        tags: ["records"],
        operationId: "deleteRecords",
        summary: "Delete the records below an offset",
        params: PartitionParams,
        querystring: BeforeQuery,
        response: replies({ 200: DeleteRecordsReply }, [404, 416, 422, 503, 504]),
      },
    },
    async (request) => {
      const { engine } = request;
      const topic = await findTopic(engine, request.params.topic);
      const { partition } = request.params;
      const before = request.query.before === "latest" ? LATEST : Number(request.query.before);
      if (topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
      const startOf = await starts(engine, topic, [partition]);
      const logStart = await deleteRecords(engine, topic, partition, before, new Attempts());
      engine.noteAction("delete-records", startsMoved(topic, startOf, [[partition, logStart]]));
      return { topic: topic.name, partition, log_start: logStart };
    },
  );

  app.delete<{ Params: Static<typeof TopicParams> }>(
    "/topics/:topic/records",
    {
      schema: {
        tags: ["records"],
        operationId: "emptyTopic",
        summary: "Delete all records of a topic; the topic remains and offsets are not reset",
        params: TopicParams,
        response: replies({ 200: EmptyTopicReply }, [404, 422, 503, 504]),
      },
    },
    async (request) => {
      const { engine } = request;
      const topic = await findTopic(engine, request.params.topic);
      const partitions = topic.partitions.map((row) => row.partition);
      const startOf = await starts(engine, topic, partitions);
      const done: [partition: number, logStart: number][] = [];
      const attempts = new Attempts();
      try {
        for (let at = 0; at < partitions.length; at += AT_ONCE) {
          const steps = partitions.slice(at, at + AT_ONCE).map(async (partition) => {
            done.push([partition, await deleteRecords(engine, topic, partition, LATEST, attempts)]);
          });
          // The first failure says nothing about the partitions that are still in progress.
          await Promise.allSettled(steps);
          const others = done.length > 0 ? "applied" : attempts.mayBeApplied ? "possible" : "none";
          await withSideEffects(others, Promise.all(steps));
        }
      } finally {
        engine.noteAction("delete-records", startsMoved(topic, startOf, done));
      }
      return { topic: topic.name, log_start: Object.fromEntries(done) };
    },
  );
}

/** Where the logs begin; a partition whose leader does not answer is not in it. */
async function starts(
  engine: Engine,
  topic: TopicInfo,
  partitions: readonly number[],
): Promise<ReadonlyMap<number, number>> {
  const ask = { partitions, isolation: "uncommitted", timeoutMs: STARTS_MS, timestamp: EARLIEST } as const;
  const found = await listOffsets(engine, topic, ask);
  return new Map([...found].flatMap(([partition, row]) => (row.error === "NONE" ? [[partition, row.offset]] : [])));
}

function startsMoved(
  { name }: TopicInfo,
  before: ReadonlyMap<number, number>,
  after: readonly (readonly [partition: number, logStart: number])[],
): ActionChange[] {
  return after
    .toSorted(([a], [b]) => a - b)
    .filter(([partition, logStart]) => logStart !== before.get(partition))
    .map(([partition, logStart]) => ({
      of: "topic",
      name,
      field: `log start of partition ${partition}`,
      before: String(before.get(partition) ?? "unknown"),
      after: String(logStart),
    }));
}

async function deleteRecords(
  engine: Engine,
  topic: TopicInfo,
  partition: number,
  offset: number,
  attempts: Attempts,
): Promise<number> {
  const deadline = performance.now() + ADMIN_MS;
  for (;;) {
    const leader = engine.topic(topic.name)?.partitions[partition]?.leader ?? -1;
    const body = newDeleteRecordsRequest({
      topics: [{ name: topic.name, partitions: [{ partitionIndex: partition, offset }] }],
      timeoutMs: ADMIN_MS,
    });
    const result =
      leader === -1
        ? ({ ok: false, reason: "not-sent" } as const)
        : await engine.call(DELETE_RECORDS, body, {
            to: { node: leader },
            timeoutMs: Math.max(100, deadline - performance.now()),
          });
    const answer = result.ok ? result.body.topics[0]?.partitions[0] : undefined;
    const error = result.ok ? errorFromCode(answer?.errorCode ?? -1).name : result.reason;
    if (error === "NONE") return answer!.lowWatermark;
    attempts.record(error);
    if (error === "OFFSET_OUT_OF_RANGE")
      refuse(
        kafkaProblem(
          error,
          `cannot delete records before offset ${offset}: ${topic.name}-${partition} ends before that offset`,
          { topic: topic.name, partition, hint: "before=latest deletes all committed records" },
        ),
      );
    // Deleting twice does what deleting once does, so every failure that may pass is tried again.
    const passes = !result.ok || error === "NOT_LEADER_OR_FOLLOWER" || error === "LEADER_NOT_AVAILABLE";
    if (!passes && result.ok) {
      const about = `records of ${topic.name}-${partition} cannot be deleted`;
      attempts.checkResponse(result.body, about);
      check(answer?.errorCode ?? -1, null, about, { topic: topic.name, partition });
    }
    if (performance.now() >= deadline) fail(attempts.failure(unreadable(engine, topic.name, partition, error)));
    await nextMetadata(engine, 100);
  }
}
