import { prettyJson } from "../../format/pretty-json.ts";
import type { SchemaBody, SchemaType } from "../../rest/schemas.ts";

export const typeLabels: Readonly<Record<SchemaType, string>> = {
  AVRO: "Avro",
  JSON: "JSON Schema",
  PROTOBUF: "Protobuf",
};

/** A schema formatted for display. */
export function schemaText({ schema, schemaType = "AVRO" }: SchemaBody): string {
  return (schemaType === "PROTOBUF" ? schema : prettyJson(schema)).trimEnd();
}

/** The topic of a subject named `TOPIC-key` or `TOPIC-value`; otherwise null. */
export function topicOf(subject: string): string | null {
  return /^([\w.-]+)-(?:key|value)$/.exec(subject)?.[1] ?? null;
}
