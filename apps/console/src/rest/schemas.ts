/** Client for the Schema Registry's Confluent-compatible REST API, through the gateway. */
import type { DecodeBody, DecodeReply, EncodeBody, EncodeReply, ReadRecord } from "@vitrine/api";
import { memberSlices, storedJson } from "@vitrine/live-client";
import { http } from "./http.ts";

const registry = "/services/schema_registry";

export type SchemaType = "AVRO" | "JSON" | "PROTOBUF";

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** The body of a compatibility check or a registration. */
export interface SchemaBody {
  readonly schema: string;
  /** Absent: Avro. */
  readonly schemaType?: SchemaType;
  readonly references?: readonly SchemaReference[];
}

export interface SchemaVersion extends SchemaBody {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
}

/** The newest version of every subject. */
export function readSubjects(signal: AbortSignal): Promise<readonly SchemaVersion[]> {
  return http.json("GET", `${registry}/schemas`, { query: { latestOnly: "true" }, signal });
}

/** Every version of one subject, the oldest first. */
export async function readVersions(subject: string, signal: AbortSignal): Promise<readonly SchemaVersion[]> {
  const query = { subjectPrefix: subject };
  const found = await http.json<readonly SchemaVersion[]>("GET", `${registry}/schemas`, { query, signal });
  return found.filter((version) => version.subject === subject);
}

export async function readLevel(subject: string, signal: AbortSignal): Promise<string> {
  const path = `${registry}/config/${encodeURIComponent(subject)}`;
  const { compatibilityLevel } = await http.json<{ compatibilityLevel: string }>("GET", path, {
    query: { defaultToGlobal: "true" },
    signal,
  });
  return compatibilityLevel;
}

export interface SchemaCheck {
  readonly is_compatible: boolean;
  readonly messages: readonly string[];
}

/** Checks whether a schema is compatible with the subject. Returns one message per incompatibility. */
export function checkSchema(subject: string, body: SchemaBody): Promise<SchemaCheck> {
  const path = `${registry}/compatibility/subjects/${encodeURIComponent(subject)}/versions` as const;
  return http.json("POST", path, { json: body, query: { verbose: "true" } });
}

export function registerPath(subject: string): string {
  return `${registry}/subjects/${encodeURIComponent(subject)}/versions`;
}

export interface DecodedPart {
  /** Null if the part has no schema or could not be decoded. */
  readonly schema: NonNullable<ReadRecord["schema"]> | null;
  /** `text` is JSON, which a record of `__consumer_offsets` can be without a schema. */
  readonly isJson: boolean;
  readonly error: string | null;
  /** JSON text, so that numbers keep their precision. */
  readonly text: string;
}

/** One record's key and value, decoded with the schemas that they name. */
export async function readDecoded(
  { topic, partition, offset }: { readonly topic: string; readonly partition: number; readonly offset: number },
  signal: AbortSignal,
): Promise<{ readonly key: DecodedPart; readonly value: DecodedPart }> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/records/${offset}`;
  const query = { value_format: "schema", isolation: "uncommitted" };
  const members = memberSlices(await http.text("GET", path, { query, accept: "application/json", signal }), 0);
  const part = (json: string, schema: string): DecodedPart => ({
    schema: JSON.parse(members.get(schema) ?? "null") as DecodedPart["schema"],
    isJson: json === "value" ? members.get("encoding") === '"json"' : members.has(json),
    error: JSON.parse(members.get(`${schema}_fault`) ?? "null") as string | null,
    text: json === "value" ? storedJson(members, json) : (members.get(json) ?? ""),
  });
  return { key: part("key_json", "key_schema"), value: part("value", "schema") };
}

export type RecordPart = "key" | "value";

/** The record header in which a serializer may name the schema, instead of in a prefix. */
export function schemaHeaderName(part: RecordPart): string {
  return `__${part}_schema_id`;
}

/** Identifies a schema for `/encode`. An id is unique only within its context. */
export function schemaSelector({ id, subject, version }: Pick<SchemaVersion, "id" | "subject" | "version">): string {
  return subject.startsWith(":.") ? `${subject}:${version}` : String(id);
}

const itemsMax = 1_000; // per request

/** A key or value and its record's schema id header, both in base64. */
export interface StoredBytes {
  readonly base64: string | null;
  readonly header: string | null;
}

/**
 * Decodes keys or values for editing. Only those with a schema id header or magic byte 0 or 1 are sent to the server.
 */
export async function decodeForEdit(
  topic: string,
  part: RecordPart,
  stored: readonly StoredBytes[],
  signal?: AbortSignal,
): Promise<DecodeReply["items"]> {
  const isFramed = ({ base64, header }: StoredBytes) =>
    base64 !== null && (header !== null || /^A[A-Za-f]/.test(base64));
  const bodyOf = (some: readonly StoredBytes[]): DecodeBody => ({
    part,
    items: some.map(({ base64 }) => base64!),
    schema_headers: some.map(({ header }) => header),
  });
  const decoded = (
    await convert<DecodeReply>(topic, "decode", batches(stored.filter(isFramed)).map(bodyOf), signal)
  ).values();
  return stored.map((one) => (isFramed(one) ? (decoded.next().value ?? null) : null));
}

export function encodeEdited(
  topic: string,
  part: RecordPart,
  items: EncodeBody["items"],
  signal?: AbortSignal,
): Promise<EncodeReply["items"]> {
  const bodies = batches(items).map((some) => ({ part, items: some }));
  return convert<EncodeReply>(topic, "encode", bodies, signal);
}

function batches<Item>(items: readonly Item[]): Item[][] {
  return Array.from({ length: Math.ceil(items.length / itemsMax) }, (_, at) =>
    items.slice(at * itemsMax, (at + 1) * itemsMax),
  );
}

async function convert<Reply extends DecodeReply | EncodeReply>(
  topic: string,
  route: "decode" | "encode",
  bodies: readonly (DecodeBody | EncodeBody)[],
  signal: AbortSignal | undefined,
): Promise<Reply["items"][number][]> {
  const results: Reply["items"][number][] = [];
  for (const json of bodies) {
    const options = { json, ...(signal && { signal }) };
    results.push(...(await http.json<Reply>("POST", `/topics/${encodeURIComponent(topic)}/${route}`, options)).items);
  }
  return results;
}
