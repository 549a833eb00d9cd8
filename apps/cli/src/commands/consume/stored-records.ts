/** Gets the stored bytes of records that were decoded only for the filter. A read returns one form or the other. */
import type { ReadReply } from "@vitrine/api";
import { type ClusterApi, retrying, topicPath } from "@vitrine/app-server/cluster-api";
import { warn } from "../run-command.ts";
import { type ConsumedRecord, parseReply } from "./consumed-record.ts";

interface Source {
  readonly api: ClusterApi;
  readonly topic: string;
  readonly signal: AbortSignal;
  /** With `auto`, a record stays decoded if it has the topic's own schema. */
  readonly format: "auto" | "json";
}

const PAGE_RECORDS_MAX = 5_000;

/** Maps each record to its stored form. One that has been deleted since it was read is reported, and left out. */
export async function storedForms(
  source: Source,
  records: readonly ConsumedRecord[],
): Promise<Map<ConsumedRecord, ConsumedRecord>> {
  const forms = new Map<ConsumedRecord, ConsumedRecord>();
  const decoded: ConsumedRecord[] = [];
  for (const record of records) {
    const { schema_fault: _fault, key_schema_fault: _keyFault, ...plain } = record;
    const isOwn = record.schema?.subject === `${source.topic}-value` && record.key_json === undefined;
    if (record.schema === undefined && record.key_json === undefined) forms.set(record, plain);
    else if (isOwn && source.format === "auto") forms.set(record, record);
    else decoded.push(record);
  }
  for (const [partition, wanted] of Map.groupBy(decoded, (record) => record.partition)) {
    let page = new Map<number, ConsumedRecord>();
    let pageEnd = -1;
    for (const record of wanted) {
      const { offset, timestamp } = record;
      if (offset > pageEnd) {
        const read = await readPage(source, partition, offset, wanted.at(-1)!.offset - offset + 1);
        page = new Map(read.map((one) => [one.offset, one]));
        pageEnd = read.at(-1)?.offset ?? offset;
      }
      // A recreated topic has other records at the same offsets.
      if (page.get(offset)?.timestamp === timestamp) forms.set(record, page.get(offset)!);
      else warn(`Offset ${offset} of partition ${partition} was deleted before it could be printed.`);
    }
  }
  return forms;
}

async function readPage({ api, topic, signal, format }: Source, partition: number, offset: number, count: number) {
  const limit = Math.min(PAGE_RECORDS_MAX, count);
  const query = { partitions: partition, offset, limit, value_format: format, clamp: true };
  const text = await retrying(() => api.text("GET", `${topicPath(topic)}/records`, { query, signal }), { signal });
  return parseReply<ReadReply>(text).records;
}
