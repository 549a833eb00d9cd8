/** A schema becomes a version of a subject, or is one already. */
import { checkSubject, contextOf, DEFAULT_CONTEXT, subjectIn } from "../qualified-subject.ts";
import { Refusal, refusals } from "../refusal.ts";
import type { SchemaContent, SchemaReference } from "../words.ts";
import { hindrances } from "./compatibility.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import type { InspectedSchema } from "./inspected-schema.ts";
import { formatSchema } from "./record-value.ts";
import type { Registry } from "./registry.ts";
import type { SchemaVersion } from "./registry-state.ts";

export interface Registration {
  readonly subject: string;
  /** As it was sent; a reference may say -1 for the latest version. */
  readonly content: SchemaContent;
  /** undefined: as the subject's settings say. */
  readonly normalize: boolean | undefined;
  /** It need not fit the versions before it. */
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

export function register(registry: Registry, asked: Registration): Decision<Registered> | Refusal {
  const { subject } = asked;
  const wrong = checkSubject(subject);
  if (wrong !== null) return refusals.invalidSubject(wrong);
  const mode = registry.modeFor(subject);
  const isImport = asked.id !== null;
  if (isImport && mode !== "IMPORT")
    return refusals.notPermitted(`${subject} is in mode ${mode}; only mode IMPORT takes schemas with their ids`);
  if (!isImport && mode !== "READWRITE")
    return refusals.notPermitted(
      mode === "IMPORT"
        ? `${subject} is in mode IMPORT, which takes only schemas with their ids`
        : `${subject} is in mode ${mode}, which takes no new schemas`,
    );
  const read = readSchema(registry, subject, asked);
  if (read instanceof Refusal) return read;
  const { schema, content } = read;
  const context = contextOf(subject);
  if (isImport) return importAs(registry, subject, content, { id: asked.id, version: asked.version });

  const same = findVersion(registry, registry.liveVersions(subject), schema, content);
  if (same !== undefined) {
    const { id, version } = same;
    return { records: [], reply: { id, subject, version, content: registry.contentOf(same) } };
  }
  const settings = registry.settingsFor(subject);
  const group = settings.compatibilityGroup;
  const comparable = registry
    .liveVersions(subject)
    .filter((row) => group === undefined || groupOf(registry.contentOf(row), group) === groupOf(content, group));
  const reasons = asked.isForced === true ? [] : hindrances(registry, schema, comparable, settings);
  if (reasons.length > 0) return refusals.incompatible(reasons);
  const id = registry.state.idOf(context, content) ?? registry.state.idMax(context) + 1;
  return write(registry, { subject, version: nextVersion(registry, subject), id, content });
}

/** The schema of a request, understood, in the form in which it is kept. */
export function readSchema(
  registry: Registry,
  subject: string,
  { content: sent, normalize }: Pick<Registration, "content" | "normalize">,
): { readonly schema: InspectedSchema; readonly content: SchemaContent } | Refusal {
  const context = contextOf(subject);
  const references: SchemaReference[] = [];
  for (const reference of sent.references) {
    const at = subjectIn(context, reference.subject);
    const version = reference.version === -1 ? registry.liveVersions(at).at(-1)?.version : reference.version;
    if (version === undefined)
      return refusals.invalidSchema(`it refers to the latest version of ${at}, which has none`);
    references.push({ ...reference, version });
  }
  const schema = registry.parse(context, { ...sent, references });
  if (typeof schema === "string") return refusals.invalidSchema(schema);
  const isNormal = normalize ?? registry.settingsFor(subject).normalize ?? false;
  return { schema, content: { ...sent, references, text: isNormal ? schema.normalized() : schema.text } };
}

/** The version that has this very schema. Other registries may have written the same one down differently. */
export function findVersion(
  registry: Registry,
  versions: readonly SchemaVersion[],
  schema: InspectedSchema,
  content: SchemaContent,
): SchemaVersion | undefined {
  const newestFirst = versions.toReversed();
  const [first] = newestFirst;
  if (first === undefined) return undefined;
  const id = registry.state.idOf(contextOf(first.subject), content);
  const byId = newestFirst.find((row) => row.id === id);
  if (byId !== undefined) return byId;
  return newestFirst.find((row) => {
    const other = registry.contentOf(row);
    if (other.type !== schema.type || hasMore(other) || hasMore(content) || other.text === content.text) return false;
    const parsed = registry.parsed(contextOf(row.subject), other);
    return typeof parsed !== "string" && (parsed.text === schema.text || parsed.text === content.text);
  });
}

function hasMore({ references, metadata, ruleSet }: SchemaContent): boolean {
  return references.length > 0 || metadata !== null || ruleSet !== null;
}

function importAs(
  registry: Registry,
  subject: string,
  content: SchemaContent,
  { id, version }: { readonly id: number; readonly version: number | null },
): Decision<Registered> | Refusal {
  const known = registry.state.schema(contextOf(subject), id);
  if (known !== undefined && (known.content.text !== content.text || known.content.type !== content.type))
    return refusals.idDiffers(`id ${id} belongs to another schema already`);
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

/** Deleted ones keep their numbers. */
function nextVersion(registry: Registry, subject: string): number {
  return (registry.state.versions(subject).at(-1)?.version ?? 0) + 1;
}

function groupOf({ metadata }: SchemaContent, name: string): unknown {
  const properties = metadata?.["properties"];
  return typeof properties === "object" && properties !== null ? Reflect.get(properties, name) : undefined;
}
