/** Registers a schema as a new version of a subject, or finds its existing version. */
import { stableJson } from "@vitrine/formats/json";
import type { SchemaReference } from "@vitrine/formats/schema";
import { checkSubject, contextOf, DEFAULT_CONTEXT, subjectIn } from "../qualified-subject.ts";
import { RegistryError, registryErrors } from "../registry-error.ts";
import type { SchemaContent } from "../types.ts";
import { incompatibilities } from "./compatibility.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import type { InspectedSchema } from "./inspected-schema.ts";
import { formatSchema } from "./record-value.ts";
import type { Registry } from "./registry.ts";
import type { SchemaVersion } from "./registry-state.ts";

export interface Registration {
  readonly subject: string;
  /** As sent by the client. A reference's version may be -1 for the latest. */
  readonly content: SchemaContent;
  /** Defaults to the subject's setting. */
  readonly normalize: boolean | undefined;
  /** Skips the compatibility check. */
  readonly isForced?: boolean;
  /** Only in mode IMPORT. */
  readonly id: number | null;
  readonly version: number | null;
}

export interface Registered {
  readonly id: number;
  readonly subject: string;
  readonly version: number;
  readonly content: SchemaContent;
}

interface SentSchema {
  readonly schema: InspectedSchema;
  /** As it would be stored. */
  readonly content: SchemaContent;
  readonly isNormal: boolean;
}

export function register(registry: Registry, request: Registration): Decision<Registered> | RegistryError {
  const { subject } = request;
  const wrong = checkSubject(subject);
  if (wrong !== null) return registryErrors.invalidSubject(subject, wrong);
  const mode = registry.modeFor(subject);
  const isImport = request.id !== null;
  if (isImport && mode !== "IMPORT")
    return registryErrors.notPermitted(
      `Subject ${subject} is not in import mode, but in ${mode}; a schema with an explicit id requires IMPORT mode`,
    );
  if (!isImport && mode !== "READWRITE")
    return mode === "IMPORT"
      ? registryErrors.notPermitted(`Subject ${subject} is not in read-write mode; IMPORT mode requires a schema id`)
      : registryErrors.isReadOnly(subject, mode);
  const read = readSchema(registry, subject, request);
  if (read instanceof RegistryError) return read;
  const { schema, content } = read;
  const context = contextOf(subject);
  if (isImport) return importAs(registry, subject, read, { id: request.id, version: request.version });

  const same = findVersion(registry, registry.liveVersions(subject), read, "registration");
  if (same !== undefined) {
    const { id, version } = same;
    return { records: [], reply: { id, subject, version, content: registry.contentOf(same) } };
  }
  if (schema.violation !== null) return registryErrors.invalidSchema(schema.violation);
  const settings = registry.settingsFor(subject);
  const group = settings.compatibilityGroup;
  const comparable = registry
    .liveVersions(subject)
    .filter((row) => group === undefined || groupOf(registry.contentOf(row), group) === groupOf(content, group));
  const reasons = request.isForced === true ? [] : incompatibilities(registry, schema, comparable, settings);
  if (reasons.length > 0) return registryErrors.incompatible(subject, reasons);
  const id = registry.state.idOf(context, content) ?? registry.retiredIds.idFor(registry, context, content);
  return write(registry, { subject, version: nextVersion(registry, subject), id, content });
}

/** Parses a request's schema and converts it to its stored form. */
export function readSchema(
  registry: Registry,
  subject: string,
  { content: sent, normalize }: Pick<Registration, "content" | "normalize">,
): SentSchema | RegistryError {
  const context = contextOf(subject);
  const references: SchemaReference[] = [];
  for (const reference of sent.references) {
    const at = subjectIn(context, reference.subject);
    const version = reference.version === -1 ? registry.liveVersions(at).at(-1)?.version : reference.version;
    if (version === undefined)
      return registryErrors.invalidSchema(`the schema refers to the latest version of ${at}, which has no versions`);
    references.push({ ...reference, version });
  }
  const schema = registry.parse(context, { ...sent, references });
  if (typeof schema === "string") return registryErrors.invalidSchema(schema);
  const isNormal = normalize ?? registry.settingsFor(subject).normalize ?? false;
  return { schema, isNormal, content: { ...sent, references, text: isNormal ? schema.normalized() : schema.text } };
}

/** The version that has this schema. Another registry or an earlier release may have stored another text (SR57). */
export function findVersion(
  registry: Registry,
  versions: readonly SchemaVersion[],
  sent: SentSchema,
  purpose: "lookup" | "registration",
): SchemaVersion | undefined {
  const newestFirst = versions.toReversed();
  const [first] = newestFirst;
  if (first === undefined) return undefined;
  const context = contextOf(first.subject);
  const id = registry.state.idOf(context, sent.content);
  const byId = newestFirst.find((row) => row.id === id);
  if (byId !== undefined) return byId;
  const candidates = newestFirst.flatMap((row) => {
    const stored = comparableTo(registry, context, registry.contentOf(row), sent.content);
    return stored === null ? [] : [{ row, stored }];
  });
  const match = { isNormal: sent.isNormal, isLookup: purpose === "lookup" };
  const found =
    candidates.find(({ stored }) => hasSameText(stored, sent)) ??
    candidates.find(({ stored }) => sent.schema.matches(stored, match));
  return found?.row;
}

/** The stored schema, if it differs from the sent one in nothing but its text. */
function comparableTo(registry: Registry, context: string, stored: SchemaContent, sent: SchemaContent) {
  const rest = ({ type, references, metadata, ruleSet }: SchemaContent) =>
    stableJson([type, references.map((reference) => stableJson(reference)).toSorted(), metadata, ruleSet]);
  const parsed = rest(stored) === rest(sent) ? registry.parsed(context, stored) : null;
  return typeof parsed === "string" ? null : parsed;
}

function hasSameText({ text }: InspectedSchema, { schema, content }: SentSchema): boolean {
  return text === schema.text || text === content.text;
}

function importAs(
  registry: Registry,
  subject: string,
  sent: SentSchema,
  { id, version }: { readonly id: number; readonly version: number | null },
): Decision<Registered> | RegistryError {
  const context = contextOf(subject);
  const known = registry.state.schema(context, id)?.content;
  if (known !== undefined && (known.text !== sent.content.text || known.type !== sent.content.type)) {
    const stored = comparableTo(registry, context, known, sent.content);
    if (stored === null || !hasSameText(stored, sent)) return registryErrors.idDiffers(id);
  }
  const content = { ...sent.content, text: (known ?? sent.content).text };
  return write(registry, { subject, version: version ?? nextVersion(registry, subject), id, content });
}

function write(registry: Registry, reply: Registered): Decision<Registered> {
  const { subject, version, id, content } = reply;
  const context = contextOf(subject);
  const records: RegistryRecord[] = [];
  const isNewContext = context !== DEFAULT_CONTEXT && ![...registry.state.contexts()].includes(context);
  if (isNewContext) records.push({ key: { keytype: "CONTEXT", context }, value: { tenant: "default", context } });
  const value = formatSchema(subject, version, { id, content, isDeleted: false });
  records.push({ key: { keytype: "SCHEMA", subject, version }, value });
  return { records, reply };
}

/** Soft-deleted versions retain their numbers. */
function nextVersion(registry: Registry, subject: string): number {
  return (registry.state.versions(subject).at(-1)?.version ?? 0) + 1;
}

function groupOf({ metadata }: SchemaContent, name: string): unknown {
  const properties = metadata?.["properties"];
  return typeof properties === "object" && properties !== null ? Reflect.get(properties, name) : undefined;
}
