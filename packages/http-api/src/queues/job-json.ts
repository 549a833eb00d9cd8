/** Writes jobs as JSON. Their records are written as the read routes write them, so values are never parsed. */
import type { DeadLetter, ReceivedJob } from "@vitrine/queues";
import type { RequestContext } from "../options.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { readRecord } from "../reading/records/record-json.ts";
import { inFormatEach } from "../schemas/decoded-records.ts";

/** One JSON text for each job, in the form of the API's `Job`. */
export async function jobsJson(
  context: RequestContext,
  format: ValueFormat,
  jobs: readonly ReceivedJob[],
): Promise<string[]> {
  const decoded = await inFormatEach(context, "", format, jobs);
  return decoded.map(({ receipt, topic, partition, record, deliveryCount, lockMs, isAlone }) => {
    const head = JSON.stringify({ receipt, topic }).slice(0, -1);
    const fields = readRecord(record, partition, format).slice(1, -1);
    return `${head},${fields},"delivery_count":${deliveryCount},"lock_ms":${lockMs}${isAlone === true ? ',"alone":true' : ""}}`;
  });
}

/** The same for the API's `DeadJob`. Schemas are those of the source topic. */
export async function deadJobsJson(
  context: RequestContext,
  format: ValueFormat,
  letters: readonly DeadLetter[],
): Promise<string[]> {
  const withTopics = letters.map((letter) => ({ ...letter, topic: letter.source.topic }));
  const decoded = await inFormatEach(context, "", format, withTopics);
  return decoded.map(({ record, partition, source, deliveryCount, reason }) => {
    const tail = JSON.stringify({ source, delivery_count: deliveryCount, reason }).slice(1);
    return `${readRecord(record, partition, format).slice(0, -1)},${tail}`;
  });
}
