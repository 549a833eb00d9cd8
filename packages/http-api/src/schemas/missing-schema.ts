/** `?check_schema=1`: notices plain values in a topic whose consumers expect a schema, and would fail on them. */
import { schemaIdHeader, SCHEMAS_TOPIC } from "@vitrine/core";
import type { NewRecord } from "@vitrine/kafka-client";
import { waitAtMost } from "@vitrine/operations";
import type { RequestContext } from "../options.ts";

/** The write must not wait for a registry whose broker a test has stopped. */
const LOOKUP_MS = 2_000;

/** Null if the topic has no value schema, if all values name one, or if that is not known in time. */
export async function missingSchemaWarning(
  { engine, schemas }: RequestContext,
  topic: string,
  records: readonly NewRecord[],
): Promise<string | null> {
  const isPlain = ({ value, headers }: NewRecord) =>
    value !== null && value[0] !== 0 && value[0] !== 1 && schemaIdHeader(headers, "value") === null;
  if (schemas === null || !engine.topic(SCHEMAS_TOPIC) || !records.some(isPlain)) return null;
  const subjects = await waitAtMost(LOOKUP_MS, (await schemas()).subjects());
  if (subjects === null || "message" in subjects || !subjects.includes(`${topic}-value`)) return null;
  return (
    `A value without a schema was written to ${topic}, although the subject ${topic}-value has one, so a ` +
    'deserializer will reject it. Write it with the format "schema", or with "text" if that is intended.'
  );
}
