/** Reads and writes the value of one key. The topic's schema applies in both directions. */
import { formatVersion, ProblemError, type RecordVersion, rejectRequest, throwProblem } from "@vitrine/api";
import { type LogRecord, type NewRecord, recordTimeMs } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { keyFilterDenial, keyLimitOf } from "../../access/key-limit.ts";
import type { Envelope } from "../../body/envelope.ts";
import { readState } from "../../reading/latest/read-state.ts";
import type { RequestContext } from "../../options.ts";
import { listedPartitions } from "../../reading/records/read-options.ts";
import { inFormat } from "../../schemas/decoded-records.ts";
import { encodeAll, withSchemaOf } from "../../schemas/write-with-schema.ts";
import { hasSerde } from "../../reading/serdes/decode-part.ts";
import { hasKey, selectKeys } from "../../reading/shared-tail/state/key-index.ts";
import { storedKey } from "./stored-key.ts";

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
  const selection = { key: await storedKey(context, topic.name, key) };
  const keys = selectKeys(limit, selection);
  const wanted = { topic, partitions: listedPartitions(topic, undefined), keys, keepsStored: true };
  const { records } = await readState(context, wanted, selection, signal);
  const found = records.find((one) => hasKey(keys!, one.key))?.stored;
  if (!found) return null;
  const { partition, record: stored } = found;
  const [record] = await inFormat(context, topic.name, "auto", [stored]);
  if (record!.schemaError !== undefined) {
    const detail = `the value of key ${JSON.stringify(key)} in ${topic.name} cannot be decoded: ${record!.schemaError}`;
    rejectRequest("schema-mismatch", detail);
  }
  const version = { topicId: topic.topicId, partition, offset: stored.offset, leaderEpoch: stored.leaderEpoch };
  return { record: record!, value: record!.value!, version, tag: formatVersion(version) };
}

/** The record that gives the key this value, encoded with the topic's schemas. */
export async function recordOfKey(
  context: RequestContext,
  { topic, key }: { readonly topic: string; readonly key: string },
  content: Pick<NewRecord, "value" | "headers">,
  isRawValue: boolean,
): Promise<readonly Envelope[]> {
  const record = { ...content, key: Buffer.from(key), timestampMs: recordTimeMs() };
  return encodeAll([{ record, partition: null, pointer: "", isRawValue }], await withSchemaOf(context, topic, {}));
}

/** A patched value as a read will return it. The topic's schema may add defaults, also for a removed member. */
export async function valueAsStored(
  context: RequestContext,
  address: { readonly topic: string; readonly key: string },
  value: Uint8Array,
): Promise<Uint8Array> {
  if (!(await context.schemasOf(address.topic)).value) return value;
  const [envelope] = await recordOfKey(context, address, { value, headers: [] }, false).catch((error: unknown) => {
    if (!(error instanceof ProblemError) || error.problem.status !== 422) throw error;
    const hint = "the stored members must match the latest schema too; set one to null in the patch to remove it";
    return throwProblem({ ...error.problem, hint });
  });
  const [decoded] = await inFormat(context, address.topic, "auto", [
    { ...envelope!.record, offset: 0, leaderEpoch: 0 },
  ]);
  return decoded!.schemaError === undefined ? decoded!.value! : value;
}

/** The text `1234` would be stored as four bytes, which a SQL table with an INT key reads as 825373492. */
export async function rejectTypedKeys(context: RequestContext, topic: string): Promise<void> {
  if (!hasSerde(await context.declaredSerdes(topic), "key")) return;
  rejectRequest(
    "schema-mismatch",
    `SQL declares the keys of ${topic} as binary numbers or windows, which a key in a URL cannot name`,
    {
      title: "The keys are not text",
      hint: "use SELECT and INSERT, or declare the table with a STRING key or KEY_FORMAT = 'JSON'",
    },
  );
}
