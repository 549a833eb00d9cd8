/** The Schema Registry, through the gateway: its REST API is Confluent's. */
import type { DecodeReply, EncodeBody, EncodeReply } from "@vitrine/api";
import { http } from "./http.ts";

const registry = "/services/schema_registry";

export type SchemaType = "AVRO" | "JSON" | "PROTOBUF";

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** What is sent to be checked or registered. */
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

/** Whether it may become the next version, with a sentence for each hindrance. */
export function checkSchema(subject: string, body: SchemaBody): Promise<SchemaCheck> {
  const path = `${registry}/compatibility/subjects/${encodeURIComponent(subject)}/versions`;
  return http.json("POST", path, { json: body, query: { verbose: "true" } });
}

export function registerPath(subject: string): string {
  return `${registry}/subjects/${encodeURIComponent(subject)}/versions`;
}

export function registerSchema(subject: string, body: SchemaBody): Promise<{ readonly id: number }> {
  return http.json("POST", registerPath(subject), { json: body });
}

export interface DecodedValue {
  /** By which it was read; null: it names none, or `fault` says why not. */
  readonly schema: {
    readonly id: number;
    readonly subject: string;
    readonly version: number;
    readonly name: string | null;
  } | null;
  readonly fault: string | null;
  /** The value as JSON, with all its digits. */
  readonly text: string;
}

/** One value, read with the schema that it names. */
export async function readDecoded(
  { topic, partition, offset }: { readonly topic: string; readonly partition: number; readonly offset: number },
  signal: AbortSignal,
): Promise<DecodedValue> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}`;
  const query = { value_format: "schema" };
  const record = await http.json<{ schema?: NonNullable<DecodedValue["schema"]>; schema_fault?: string }>(
    "GET",
    `${path}/records/${offset}`,
    { query, signal },
  );
  const { schema = null, schema_fault: fault = null } = record;
  if (schema === null) return { schema, fault, text: "" };
  const text = await http.text("GET", `${path}/values`, {
    query: { ...query, offset, limit: 1 },
    accept: "application/x-ndjson",
    signal,
  });
  return { schema, fault, text: text.trimEnd() };
}

const itemsMax = 1_000; // of one request

/** Keys or values, in base64, as text for editing. Only those that begin with a zero byte can name a schema. */
export async function decodeForEdit(
  topic: string,
  values: readonly (string | null)[],
  signal?: AbortSignal,
): Promise<DecodeReply["items"]> {
  const isFramed = (base64: string | null) => base64 !== null && /^A[A-P]/.test(base64);
  const decoded = (await convert<DecodeReply>(topic, "decode", values.filter(isFramed), signal)).values();
  return values.map((base64) => (isFramed(base64) ? (decoded.next().value ?? null) : null));
}

export function encodeEdited(
  topic: string,
  items: EncodeBody["items"],
  signal?: AbortSignal,
): Promise<EncodeReply["items"]> {
  return convert<EncodeReply>(topic, "encode", items, signal);
}

async function convert<Reply extends DecodeReply | EncodeReply>(
  topic: string,
  route: "decode" | "encode",
  items: readonly unknown[],
  signal: AbortSignal | undefined,
): Promise<Reply["items"][number][]> {
  const results: Reply["items"][number][] = [];
  for (let at = 0; at < items.length; at += itemsMax) {
    const options = { json: { items: items.slice(at, at + itemsMax) }, ...(signal && { signal }) };
    results.push(...(await http.json<Reply>("POST", `/topics/${encodeURIComponent(topic)}/${route}`, options)).items);
  }
  return results;
}
