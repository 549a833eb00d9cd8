import { isProblem, type ReadRecord, type ReadReply } from "@vitrine/api";
import type { ConsumerRecord, HistoryOptions, HistoryPage, LatestOptions, LatestState } from "./browser-types.ts";
import { definedFields } from "./defined-fields.ts";
import type { CallOptions, HttpCalls } from "./http-calls.ts";
import { itemSlices, memberSlices } from "./json-slices.ts";
import type { LiveConnection } from "./live-connection.ts";
import type { ProblemError } from "./problem-error.ts";
import { scopeOf } from "./snapshot-scope.ts";
import { storedJson } from "./stored-json.ts";
import { reject, wireFilter, wireFormat } from "./subscribe-options.ts";
import { consumerRecordOf } from "./tail-record.ts";
import { checkOptions, SELECTION } from "./known-options.ts";
import { warnOnce } from "./warnings.ts";

/** The server reads a long log for 10 s per request. */
const LOADING_REQUESTS_MAX = 30;

/** Reads one page of a topic's newest records. */
export async function readHistory<Value>(
  http: HttpCalls,
  connection: LiveConnection,
  topic: string,
  options: HistoryOptions,
): Promise<HistoryPage<Value>> {
  const { limit = 50, before, partitions, since, allowMissing } = options;
  checkOptions("history", options, { ...SELECTION, limit: 1, before: 1, since: 1, allowMissing: 1 });
  const scope = scopeOf("history", topic, options);
  const empty = { records: [], earlier: null, cursor: "earliest", scope };
  // A caller that passes on `earlier` without checking it must not get the newest page again.
  if (before === null) return empty;
  const query = {
    ...wireFilter(options),
    order: "newest",
    limit,
    since,
    cursor: before,
    value_format: wireFormat(options),
    partitions: partitions?.join(),
  };
  const page = await read<Value>(http, connection, topic, "records", query).catch((error: Partial<ProblemError>) => {
    if (!allowMissing || !isMissingTopic(error)) throw error;
  });
  if (!page) return empty;
  const { records, next, up_to_date, end, key_ids: keyIds } = page;
  return {
    records: records.reverse(),
    earlier: up_to_date ? null : next,
    cursor: end!,
    scope,
    ...(keyIds && { keyIds }),
  };
}

/** Reads the latest record of each key. */
export async function readLatest<Value>(
  http: HttpCalls,
  connection: LiveConnection,
  topic: string,
  options: LatestOptions,
): Promise<LatestState<Value>> {
  const query = { ...wireFilter(options), partitions: options.partitions?.join(), value_format: wireFormat(options) };
  for (const name of ["from", "since", "before", "limit"] as const)
    if (name in options) reject(`latest() has no option ${name}; use history()`);
  checkOptions("latest", options, SELECTION);
  const scope = scopeOf("latest", topic, options);
  for (let requests = 1; ; requests++)
    try {
      const {
        records,
        hidden,
        end,
        warning,
        key_ids: keyIds,
      } = await read<Value>(http, connection, topic, "latest", query);
      warnOnce(warning);
      return { records, cursor: end!, scope, ...(hidden.length > 0 && { hidden }), ...(keyIds && { keyIds }) };
    } catch (error) {
      const { problem } = error as Partial<ProblemError>;
      // A subscription waits for a missing topic, and all of its records will be new.
      if (isMissingTopic(error as ProblemError)) return { records: [], cursor: "earliest", scope };
      if (!isProblem(problem, "state-loading") || requests === LOADING_REQUESTS_MAX) throw error;
    }
}

function isMissingTopic({ problem }: Partial<ProblemError>): boolean {
  return problem?.status === 404 && Boolean(problem.kafka_error) && problem["partition"] === undefined;
}

/** After a 403, it renews the token and retries once. */
async function read<Value>(
  http: HttpCalls,
  connection: LiveConnection,
  topic: string,
  route: string,
  query: NonNullable<CallOptions["query"]>,
) {
  // Next.js ignores the response's Cache-Control, and would otherwise render the page once, at build time.
  const get = () => http.text("GET", `/topics/${encodeURIComponent(topic)}/${route}`, { query, cache: "no-store" });
  const text = await get().catch(async (error: Partial<ProblemError>) => {
    if (error.problem?.status !== 403 || !connection.canRenew) throw error;
    await connection.renew();
    return get();
  });
  const members = memberSlices(text, 0);
  const list = members.get("records")!;
  // This also throws if a proxy has cut the response off.
  const rest = JSON.parse(text.replace(list, "0")) as ReadReply;
  const parse = (items = "[]") => itemSlices(items, 0).map((item) => recordOf(topic, item) as ConsumerRecord<Value>);
  return { ...rest, records: parse(list), hidden: parse(members.get("hidden")) };
}

function recordOf(topic: string, text: string): ConsumerRecord {
  const record = JSON.parse(text) as ReadRecord;
  const { offset, timestamp: timestampMs, key = null, key_b64, encoding = "json", tombstone } = record;
  const members = memberSlices(text, 0);
  const value = encoding === "json" ? storedJson(members, "value") : (record.value as string);
  const headers = record.headers as [string, string | null][];
  const keyBase64 = key_b64 !== undefined;
  const schemaError = record.schema_fault ?? record.key_schema_fault;
  return consumerRecordOf(topic, record.partition, {
    offset,
    timestampMs,
    key: key_b64 ?? key,
    keyBase64,
    headers,
    value: tombstone ? null : value,
    encoding,
    ...definedFields({ keyJson: members.get("key_json"), schemaError, version: record.version }),
  });
}
