import type { ReadRecord } from "@vitrine/api";
import type { ConsumerRecord, HistoryOptions, HistoryPage } from "./browser-types.ts";
import type { HttpCalls } from "./http-calls.ts";
import { itemSlices, memberSlices } from "./json-slices.ts";
import type { LiveConnection } from "./live-connection.ts";
import type { ProblemError } from "./problem-error.ts";
import { storedJson } from "./stored-json.ts";
import { wireFilter } from "./subscribe-options.ts";
import { consumerRecordOf } from "./tail-record.ts";

/** Reads one page of a topic's newest records. After a 403, it renews the token and retries once. */
export async function readHistory<Value>(
  http: HttpCalls,
  connection: LiveConnection,
  topic: string,
  options: HistoryOptions,
): Promise<HistoryPage<Value>> {
  const { limit = 50, before, partitions } = options;
  // A caller that passes on `earlier` without checking it must not get the newest page again.
  if (before === null) return { records: [], earlier: null };
  const query = { ...wireFilter(options), order: "newest", limit, cursor: before, partitions: partitions?.join() };
  const read = () => http.text("GET", `/topics/${encodeURIComponent(topic)}/records`, { query });
  const text = await read().catch(async (error: Partial<ProblemError>) => {
    if (error.problem?.status !== 403 || !connection.canRenew) throw error;
    await connection.renew();
    return read();
  });
  const reply = memberSlices(text, 0);
  const records = itemSlices(reply.get("records")!, 0).map((item) => recordOf(topic, item) as ConsumerRecord<Value>);
  const earlier = reply.get("up_to_date") === "true" ? null : (JSON.parse(reply.get("next")!) as string);
  return { records: records.reverse(), earlier };
}

function recordOf(topic: string, text: string): ConsumerRecord {
  const record = JSON.parse(text) as ReadRecord;
  const { offset, timestamp: timestampMs, key = null, key_b64, encoding = "json", tombstone } = record;
  const value = encoding === "json" ? storedJson(memberSlices(text, 0), "value") : (record.value as string);
  const headers = record.headers as [string, string | null][];
  const keyBase64 = key_b64 !== undefined;
  return consumerRecordOf(topic, record.partition, {
    offset,
    timestampMs,
    key: key_b64 ?? key,
    keyBase64,
    headers,
    value: tombstone ? null : value,
    encoding,
  });
}
