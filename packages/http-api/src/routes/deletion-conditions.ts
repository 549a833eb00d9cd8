/** The dry run and the conditions of the routes that delete records, so that they delete no more than was previewed. */
import { rejectRequest, type WouldDelete, type WouldDeleteRecords } from "@vitrine/api";
import { counted } from "@vitrine/core";
import type { Admin } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { logBounds } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { checkIfMatch, tagOf } from "../http/if-match.ts";

const OFFSETS_MS = 2_000;

export const MaxRecordsQuery = {
  max_records: Type.Integer({
    minimum: 0,
    description: "fail with 412 if more offsets would be deleted, or if they cannot be counted",
  }),
};

/** What deleting all records of the topic would delete now. */
export async function wouldDeleteAll(admin: Admin, topic: TopicInfo): Promise<WouldDeleteRecords> {
  const all = topic.partitions.map(({ partition }) => partition);
  const bounds = [...(await logBounds(admin, topic, all, OFFSETS_MS))];
  const partitions = bounds.flatMap(([partition, { logStart, end }]) =>
    logStart === null || end === null ? [] : { partition, log_start: logStart, end },
  );
  const listed = new Set(partitions.map(({ partition }) => partition));
  return {
    topic: topic.name,
    etag: tagOf(topic.topicId),
    records: partitions.reduce((sum, { log_start: start, end }) => sum + end - start, 0),
    partitions,
    unavailable: all.filter((partition) => !listed.has(partition)),
  };
}

/** Fails with 412 if If-Match has the tag of an earlier topic with this name. */
export function checkSameTopic(request: FastifyRequest, topic: TopicInfo): void {
  checkIfMatch(request, tagOf(topic.topicId), `the records of topic ${topic.name}`);
}

export function checkMaxRecords(topic: string, loss: Pick<WouldDelete, "records" | "unavailable">, max: number): void {
  const { records, unavailable } = loss;
  if (records <= max && unavailable.length === 0) return;
  rejectRequest(
    "precondition-failed",
    records > max
      ? `up to ${counted(records, "record")} of ${topic} would be deleted, but max_records is ${max}`
      : `the records of ${topic} cannot be counted in ${counted(unavailable.length, "unavailable partition")}`,
    { hint: "preview the change again with dry_run=1" },
  );
}
