/** Finds the registered schema that a topic's key or value refers to. Ids are unique only within a context (SR28). */
import { contextOf, DEFAULT_CONTEXT, nameOf, subjectIn } from "./qualified-subject.ts";
import { type RegistryError, registryErrors } from "./registry-error.ts";
import { versionOf } from "./rest/exchange.ts";
import { guidOf } from "./state/guid.ts";
import type { Registry } from "./state/registry.ts";
import type { IdentifiedSchema, SchemaVersion } from "./state/registry-state.ts";
import type { SchemaContent } from "./types.ts";

export interface Candidate {
  readonly row: SchemaVersion;
  /** Whether the row is in the topic's own subject, in whichever context. */
  readonly isOwn: boolean;
  /** Whether all its subjects end in `-value`. */
  readonly isForValues: boolean;
}

/**
 * The schemas with this id that the topic's `subject` has; if it has none, those of any subject. Equal schemas count
 * once, and the default context comes first. An alias on the subject selects its context.
 */
export function candidatesOf(registry: Registry, subject: string, id: number): readonly Candidate[] {
  const isAliased = registry.state.settings(subject)?.alias !== undefined;
  const all = [...registry.state.contexts()].flatMap((context) => {
    const schema = registry.state.schema(context, id);
    return schema === undefined ? [] : [candidateIn(registry, context, schema, subject)];
  });
  const selected = isAliased ? contextOf(registry.resolveAlias(subject)) : null;
  const inSelected = all.filter(({ row }) => contextOf(row.subject) === selected);
  const own = all.filter(({ isOwn }) => isOwn);
  const found = [inSelected, own].find((some) => some.length > 0) ?? all;
  if (found.length < 2) return found;
  // References of the same name may differ between contexts.
  const digests = found.map(({ row }) => {
    const source = registry.sourceOf(contextOf(row.subject), registry.contentOf(row));
    return typeof source === "string" ? row.subject : source.digest;
  });
  return found.filter((_, at) => digests.indexOf(digests[at]!) === at);
}

/** A GUID is the same in every context. */
export function candidatesOfGuids(
  registry: Registry,
  subject: string,
  guids: readonly string[],
): ReadonlyMap<string, readonly Candidate[]> {
  const found = registry.withGuids(guids);
  return new Map(
    Array.from(found, ([guid, { context, schema }]) => [guid, [candidateIn(registry, context, schema, subject)]]),
  );
}

function candidateIn(registry: Registry, context: string, schema: IdentifiedSchema, subject: string): Candidate {
  const own = registry.resolveAlias(subjectIn(context, subject));
  const rows = [...schema.versions];
  const row = rows.find((one) => one.subject === own);
  return {
    row: row ?? rows[0]!,
    isOwn: row !== undefined,
    isForValues: rows.every((one) => one.subject.endsWith("-value")),
  };
}

/**
 * SR28a: whether a key of the topic whose key subject is `subject` may decode to `text`. No schema is parsed, so the
 * result is true where a schema's text does not rule it out.
 */
export function mayDecodeToKey(registry: Registry, subject: string, text: string): boolean {
  const members = memberNames(text);
  const aliased = registry.resolveAlias(subject);
  for (const other of registry.state.subjects()) {
    const isOwn = other === aliased || nameOf(other) === subject;
    // A record may be registered under its own name, or under that of the topic that it was copied from.
    if (!isOwn && (members === null || other.endsWith("-value"))) continue;
    if (registry.state.versions(other).some((row) => mayDecodeTo(registry.contentOf(row), members, isOwn))) return true;
  }
  return false;
}

/** `members`: of a JSON object; null: any other text. */
function mayDecodeTo({ type, text }: SchemaContent, members: readonly string[] | null, isOwn: boolean): boolean {
  if (type === "JSON" || (type === "PROTOBUF" && (isOneWord(text) || text.includes("package google.protobuf"))))
    return true;
  // The topic's own string key may hold any text, also JSON.
  if (type === "AVRO" && !text.startsWith('{"type":"record"')) return isOwn || !AVRO_SCALAR.test(text);
  return members?.every((name) => !/^\w+$/.test(name) || text.includes(name)) ?? false;
}

const AVRO_SCALAR = /^(?:\{"type":)?"(?:string|int|long|bytes|fixed|enum)"/;

/** A descriptor in base64. */
function isOneWord(text: string): boolean {
  return !text.includes(" ");
}

function memberNames(text: string): readonly string[] | null {
  try {
    return text.startsWith("{") ? Object.keys(JSON.parse(text) as object) : null;
  } catch {
    return null;
  }
}

/** `selector`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. */
export function chooseVersion(registry: Registry, subject: string, selector: string): SchemaVersion | RegistryError {
  if (selector === "latest") return versionOf(registry, registry.resolveAlias(subject), selector, false);
  if (/^\d{1,10}$/.test(selector)) {
    const [first, second] = candidatesOf(registry, subject, Number(selector));
    if (first === undefined) return registryErrors.unknownSchema(selector);
    if (second === undefined || contextOf(first.row.subject) === DEFAULT_CONTEXT) return first.row;
    return registryErrors.unusableSchema(`several contexts have the id ${selector}; specify :.CONTEXT:SUBJECT:VERSION`);
  }
  const colon = selector.lastIndexOf(":");
  const named = subjectIn(DEFAULT_CONTEXT, selector.slice(0, colon));
  return versionOf(registry, registry.resolveAlias(named), selector.slice(colon + 1), false);
}

/** Whether the row's id would be read as another schema in this topic, so that only its GUID can name it. */
export function isShadowed(registry: Registry, subject: string, row: SchemaVersion): boolean {
  const guid = guidOf(registry.contentOf(row));
  return candidatesOf(registry, subject, row.id).every((other) => guidOf(registry.contentOf(other.row)) !== guid);
}
