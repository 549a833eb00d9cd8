import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import type { ReactNode } from "react";
import { prettyJson } from "../../../format/pretty-json.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import { explain } from "../../../rest/problem-error.ts";
import { type DecodedPart, readDecoded, type RecordPart, schemaHeaderName } from "../../../rest/schemas.ts";
import { JsonView } from "../../../ui/json-view.tsx";
import { ValueText } from "./value-text.tsx";
import { useTopicId } from "../use-log-starts.ts";

/** Whether the part has a schema id header or starts with magic byte 0 or 1. A prefix with a small id is valid text. */
export function mayHaveSchema({ key, keyBase64, value, encoding, headers }: TailRecord, part: RecordPart): boolean {
  const [text, isBase64] = part === "key" ? [key, keyBase64] : [value, encoding === "base64"];
  if (text === null) return false;
  if (headers.some(([name]) => name === schemaHeaderName(part))) return true;
  return isBase64 ? /^A[AQ-Za-f]/.test(text) : text.charCodeAt(0) <= 1;
}

/** One request for the key and the value. */
export function useDecodedRecord(topic: string, record: TailRecord, part: RecordPart, isEnabled = true) {
  const { partition, offset } = record;
  return useQuery({
    queryKey: ["decoded", topic, useTopicId(topic), partition, offset, record.timestampMs],
    queryFn: ({ signal }) => readDecoded({ topic, partition, offset }, signal),
    select: ({ key, value }) => (part === "key" ? key : value),
    enabled: isEnabled && (topic === CONSUMER_OFFSETS_TOPIC || mayHaveSchema(record, part)),
    retry: false,
  });
}

/** Whether `SchemaValue` shows the part decoded. */
export function isDecoded(topic: string, part: DecodedPart | undefined): part is DecodedPart {
  return part !== undefined && (part.schema !== null || (topic === CONSUMER_OFFSETS_TOPIC && part.isJson));
}

/** A decoded value with its schema's name, or else the decoding error and the raw value. */
export function SchemaValue({ topic, record, children }: { topic: string; record: TailRecord; children: ReactNode }) {
  const read = useDecodedRecord(topic, record, "value");
  if (read.isPending) return <p className="text-sm text-ink-2">Loading the schema.</p>;
  const isGroupRecord = topic === CONSUMER_OFFSETS_TOPIC;
  const error = read.isError ? explain(read.error).text : read.data.error;
  const { schema = null, text = "" } = read.data ?? {};
  if (!isDecoded(topic, read.data))
    return (
      <>
        {error !== null && (
          <p className="mb-2 text-xs text-warn" role="status" data-testid="record-schema-fault">
            Schema decoding failed: {error}
          </p>
        )}
        {isGroupRecord && error === null && (
          <p className="mb-2 text-xs text-ink-2">
            Not decoded: the record has an unknown type or version, or is malformed.
          </p>
        )}
        {children}
      </>
    );
  return (
    <>
      <p className="mb-2 text-xs text-ink-2" data-testid="record-schema">
        {schema === null ? "Decoded as a group coordinator record" : <SchemaName schema={schema} />}
      </p>
      <ValueText>
        <JsonView text={prettyJson(text)} />
      </ValueText>
    </>
  );
}

export function SchemaName({ schema }: { schema: NonNullable<DecodedPart["schema"]> }) {
  return (
    <>
      Decoded as{" "}
      <Link
        from="/c/$id"
        to="/c/$id/schemas/$subject"
        params={{ subject: schema.subject }}
        search={{ version: String(schema.version) }}
        className="text-accent hover:underline"
      >
        {schema.name ?? schema.subject}
      </Link>
      {`: ${schema.subject}, version ${schema.version}, ID ${schema.id}`}
    </>
  );
}
