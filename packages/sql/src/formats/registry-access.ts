/** What statements do with the Schema Registry. Each function throws a `SqlError`. */
import { type Exchange, fetchLatest, fetchSchema, optional } from "@vitrine/formats/registry-client";
import type { TopicLayout } from "../catalog/definitions.ts";
import { ValueError } from "../language/errors.ts";
import type { Field } from "../language/types.ts";
import { usesRegistry } from "./check-format.ts";
import {
  type RegistryAccess,
  type RegistryAddress,
  requireRegistry,
  run,
  send,
  unexpected,
} from "./registry/connection.ts";
import { columnsOfSchema } from "./registry/infer-columns.ts";
import { type SchemaWriter, subjectOf, type TopicPart } from "./registry/schema-format.ts";
import { chooseWriter, registerSchema, schemaWithId } from "./registry/schemas.ts";
import { wrappingOf } from "./wrapping.ts";

export type { RegistryAccess };

function* inferred(part: TopicPart, hasTimes: boolean): Exchange<Field[]> {
  const { schemaId } = part.format;
  const schema = yield* schemaId === undefined ? optional(fetchLatest(subjectOf(part))) : schemaWithId(schemaId);
  if (schema !== null) return columnsOfSchema(schema, part, hasTimes);
  throw new ValueError(
    `the ${part.isKey ? "key" : "value"} columns cannot be inferred, because the Schema Registry has no subject ` +
      `${subjectOf(part)}; declare the columns, or register a schema` +
      (part.isKey ? ", or set KEY_FORMAT='NONE' for a stream without a key" : ""),
  );
}

/** From the schema `format.schemaId`, or else the subject's latest. An unwrapped column is ROWKEY or ROWVAL. */
export async function inferColumns(registry: RegistryAccess, part: TopicPart, hasTimes = false): Promise<Field[]> {
  return run(requireRegistry(registry, `the format ${part.format.name}`), inferred(part, hasTimes));
}

function registryPartsOf({ topic, columns, keyFormat, valueFormat }: TopicLayout) {
  return [
    { topic, isKey: true, format: keyFormat, columns: columns.filter((column) => column.role === "key") },
    { topic, isKey: false, format: valueFormat, columns: columns.filter((column) => column.role === "value") },
  ].filter((part) => usesRegistry(part.format) && (part.columns.length > 0 || !part.isKey));
}

const firstResponses = new WeakMap<RegistryAddress, Promise<unknown>>();

/**
 * The cluster's registry starts at its first request, which can take longer than a record's blocking lookup may wait.
 * This sends that request, once, if a layout needs the registry. It never rejects: the lookup reports an outage.
 */
export async function awaitRegistryStart(registry: RegistryAccess, layouts: readonly TopicLayout[]): Promise<void> {
  if (registry === null || layouts.every((layout) => registryPartsOf(layout).length === 0)) return;
  const { shared = registry } = registry;
  const response = firstResponses.getOrInsertComputed(shared, () => run(shared, fetchSchema(1)).catch(() => null));
  await response;
}

/** An address whose codecs never block (XF17). They can write only `sink`, and reading may throw a `PendingError`. */
export async function withoutBlocking(registry: RegistryAccess, sink: TopicLayout | null): Promise<RegistryAccess> {
  if (registry === null) return null;
  const writers = new Map<string, SchemaWriter>();
  for (const part of sink === null ? [] : registryPartsOf(sink))
    writers.set(subjectOf(part), await run(registry, chooseWriter(part, wrappingOf(part.format, part.columns).type)));
  return { ...registry, shared: registry.shared ?? registry, nonBlocking: { writers } };
}

/**
 * A sink, which a query writes, needs a schema that holds its columns. A declared stream or table may show only a part
 * of its topic, so it adds no version to an existing subject (XF13).
 */
export async function registerSchemas(registry: RegistryAccess, layout: TopicLayout, isSink = false): Promise<void> {
  for (const part of registryPartsOf(layout)) {
    const { type } = wrappingOf(part.format, part.columns);
    await run(requireRegistry(registry, `the format ${part.format.name}`), registerSchema(part, type, isSink));
  }
}

/** Soft-deletes the subjects that the layout's formats use, if they exist. */
export async function deleteSubjects(registry: RegistryAccess, layout: TopicLayout): Promise<void> {
  if (registry === null) return;
  for (const part of registryPartsOf(layout)) {
    const { status, text } = await send(registry, "DELETE", `/subjects/${encodeURIComponent(subjectOf(part))}`);
    if (status !== 200 && status !== 404) throw unexpected(registry, status, text);
  }
}

/** For ASSERT SCHEMA. With both a subject and an id, the schema must be a version of that subject. */
export async function schemaExists(
  access: RegistryAccess,
  { subject, id }: { readonly subject?: string | null | undefined; readonly id?: number | null | undefined },
): Promise<boolean> {
  const registry = requireRegistry(access, "ASSERT SCHEMA");
  if (typeof id !== "number") return (await run(registry, optional(fetchLatest(subject ?? "")))) !== null;
  if (typeof subject !== "string") return (await run(registry, optional(fetchSchema(id)))) !== null;
  const { status, text } = await send(registry, "GET", `/schemas/ids/${id}/subjects`);
  if (status !== 200 && status !== 404) throw unexpected(registry, status, text);
  return status === 200 && (JSON.parse(text) as string[]).includes(subject);
}
