/** Reads and writes the value of one key. The topic's schema applies in both directions. */
import { formatVersion, type RecordVersion } from "@vitrine/api";
import { SCHEMAS_TOPIC } from "@vitrine/core";
import { type LogRecord, type NewRecord, recordTimeMs } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { rejectRequest, throwProblem } from "@vitrine/operations";
import { keyFilterDenial, keyLimitOf } from "../access/key-limit.ts";
import type { Envelope } from "../body/envelope.ts";
import { readState } from "../latest/read-state.ts";
import type { RequestContext } from "../options.ts";
import { listedPartitions } from "../read/read-options.ts";
import { inFormat } from "../schemas/decoded-records.ts";
import { encodeAll, rejectUnavailable, withSchemaOf } from "../schemas/write-with-schema.ts";
import { selectKeys } from "../shared-tail/state/key-index.ts";

export interface KeyValue {
  /** Its value is JSON if it was stored with a schema. */
  readonly record: LogRecord;
  readonly value: Uint8Array;
  readonly version: RecordVersion;
  readonly tag: string;
}

/** Null if the key has no value. It includes every acknowledged write (LV10). */
export async function readKey(
  context: RequestContext,
  topic: TopicInfo,
  key: string,
  signal: AbortSignal,
): Promise<KeyValue | null> {
  const limit = keyLimitOf(context, "READ", topic.name);
  const denial = keyFilterDenial(limit, { key });
  if (denial !== null) throwProblem(denial);
  const keys = selectKeys(limit, { key });
  const wanted = { topic, partitions: listedPartitions(topic, undefined), keys, keepsStored: true };
  const { records } = await readState(context, wanted, { key }, signal);
  const storedKey = Buffer.from(key).toString("latin1");
  const found = records.find((one) => one.key === storedKey)?.stored;
  if (!found) return null;
  const { partition, record: stored } = found;
  const [record] = await inFormat(context, topic.name, "schema", [stored]);
  // Binary data can look like a schema id, so only a topic with a schema makes that an error.
  if (record!.schemaError !== undefined && (await hasValueSchema(context, topic.name))) {
    const detail = `the value of key ${JSON.stringify(key)} in ${topic.name} cannot be decoded: ${record!.schemaError}`;
    rejectRequest({ status: 409, slug: "schema-mismatch", title: "The value does not match its schema", detail });
  }
  const version = { topicId: topic.topicId, partition, offset: stored.offset, leaderEpoch: stored.leaderEpoch };
  return { record: record!, value: record!.value!, version, tag: formatVersion(version) };
}

/** The record that gives the key this value, encoded with the topic's latest schema if `hasSchema`. */
export async function recordOfKey(
  context: RequestContext,
  { topic, key, hasSchema }: { readonly topic: string; readonly key: string; readonly hasSchema: boolean },
  content: Pick<NewRecord, "value" | "headers">,
): Promise<readonly Envelope[]> {
  const record = { ...content, key: Buffer.from(key), timestampMs: recordTimeMs() };
  const withSchema = hasSchema ? await withSchemaOf(context, topic, { schema: "latest" }) : null;
  return encodeAll([{ record, partition: null, pointer: "" }], withSchema);
}

/** Rejects a topic whose keys have a schema, because the text in a URL would be another key than the encoded one. */
export async function hasValueSchema({ engine, schemas }: RequestContext, topic: string): Promise<boolean> {
  if (schemas === null || engine.topic(SCHEMAS_TOPIC) === undefined) return false;
  const subjects = await (await schemas()).subjects();
  if ("message" in subjects) return rejectUnavailable(subjects.message);
  if (subjects.includes(`${topic}-key`))
    rejectRequest({
      status: 409,
      slug: "schema-mismatch",
      title: "The keys have a schema",
      detail: `the keys of ${topic} are encoded with the schema of ${topic}-key, so a URL cannot name one`,
      hint: `read with GET /topics/${topic}/records?key=KEY, and write with POST /topics/${topic}/records?key_schema=latest`,
    });
  return subjects.includes(`${topic}-value`);
}
