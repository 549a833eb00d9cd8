/**
 * Routes that list schemas and look them up by id. An id's schema never changes, so a known id needs no fetch from the
 * topic.
 */
import { SCHEMA_TYPES } from "@vitrine/formats/schema";
import { contextOf, hasPrefix, subjectIn } from "../qualified-subject.ts";
import { RegistryError, registryErrors } from "../registry-error.ts";
import type { Registry } from "../state/registry.ts";
import type { IdentifiedSchema, SchemaVersion } from "../state/registry-state.ts";
import { contentBody, versionBody } from "./entities.ts";
import { type Call, flag, page, PlainText, type Route } from "./exchange.ts";
import { isWanted, prefixOf, bodyOptionsOf } from "./subject-routes.ts";

export const listTypes: Route = () => SCHEMA_TYPES;

export const readById: Route = (call) =>
  byId(call, (registry, context, { content }) => ({
    ...contentBody(registry, context, content, bodyOptionsOf(call)),
    ...(flag(call.query, "fetchMaxId") ? { maxId: registry.state.idMax(context) } : {}),
  }));

export const readTextById: Route = (call) =>
  byId(
    call,
    (registry, context, { content }) =>
      new PlainText(String(contentBody(registry, context, content, bodyOptionsOf(call))["schema"])),
  );

export const subjectsOfId: Route = (call) => usesOfId(call, (rows) => [...new Set(rows.map(({ subject }) => subject))]);

export const versionsOfId: Route = (call) =>
  usesOfId(call, (rows) => rows.map(({ subject, version }) => ({ subject, version })));

export const readByGuid: Route = (call) =>
  byGuid(call, (registry, context, { content }) => contentBody(registry, context, content, bodyOptionsOf(call)));

/** In every context that has the schema. */
export const idsOfGuid: Route = (call) =>
  byGuid(call, (registry, _context, schema) =>
    readableCopies(registry, call, schema).map(({ context, schema: { id } }) => ({ context, id })),
  );

export const listSchemas: Route = (call) =>
  call.registry.read((registry) => {
    const prefix = prefixOf(call);
    const ruleType = call.query.get("ruleType");
    const latestOnly = flag(call.query, "latestOnly");
    const aliases = flag(call.query, "aliases") ? registry.aliases() : null;
    const isVisible = (subject: string) => call.access.allows("DESCRIBE", subject);
    const namesOf = (subject: string) => (aliases?.get(subject) ?? []).filter(isVisible);
    const rows = [...registry.state.subjects()]
      .filter(isVisible)
      .filter((subject) => [subject, ...namesOf(subject)].some((name) => hasPrefix(name, prefix)))
      .toSorted()
      .flatMap((subject) =>
        registry.state
          .versions(subject)
          .filter(isWanted(call))
          .slice(latestOnly ? -1 : 0),
      )
      .filter((row) => ruleType === null || hasRule(registry, row, ruleType));
    return page(rows, call.query).map((row) => {
      const names = namesOf(row.subject);
      return { ...versionBody(registry, row, bodyOptionsOf(call)), ...(names.length === 0 ? {} : { aliases: names }) };
    });
  });

type Render = (registry: Registry, context: string, schema: IdentifiedSchema) => unknown;

async function byId(call: Call, render: Render): Promise<unknown> {
  const requested = call.part("id");
  if (!/^\d{1,10}$/.test(requested)) return registryErrors.unknownSchema(requested);
  const find = (registry: Registry, isCurrent: boolean) => {
    const context = contextOfId(registry, call);
    const schema = registry.state.schema(context, Number(requested));
    if (schema === undefined) return registryErrors.unknownSchema(requested);
    if (call.access.readsAny(registry, schema.versions)) return render(registry, context, schema);
    // The cached state may lack the subject that allows it.
    return isCurrent ? call.access.rejectSchema(schema, `with the id ${requested}`) : null;
  };
  const { known } = call.registry;
  const subject = subjectOfId(known, call);
  // An unknown subject may be a new alias into another context, which has different ids.
  const mayBeStale = subject !== null && known.state.versions(subject).length === 0;
  const found = flag(call.query, "fetchMaxId") || mayBeStale ? null : find(known, false);
  return found === null || found instanceof RegistryError
    ? call.registry.read((registry) => find(registry, true))
    : found;
}

/** An id's subjects can change, so this always reads the current state. */
function usesOfId(call: Call, render: (rows: readonly SchemaVersion[]) => unknown) {
  return call.registry.read((registry) => {
    const schema = registry.state.schema(contextOfId(registry, call), Number(call.part("id")));
    if (schema === undefined) return registryErrors.unknownSchema(call.part("id"));
    const { access } = call;
    if (!access.readsAny(registry, schema.versions)) return access.rejectSchema(schema, `with the id ${schema.id}`);
    const only = subjectOfId(registry, call);
    const rows = [...schema.versions]
      .filter(isWanted(call))
      .filter(({ subject }) => (only === null || subject === only) && access.allows("DESCRIBE", subject));
    return render(page(rows, call.query));
  });
}

function byGuid(call: Call, render: Render) {
  const guid = call.part("guid").toLowerCase();
  return call.registry.read((registry) => {
    const found = registry.withGuid(guid);
    if (found === null) return registryErrors.unknownSchema(guid);
    const isReadable = call.access.readsAny(registry, found.schema.versions);
    const [readable] = isReadable ? [found] : readableCopies(registry, call, found.schema);
    if (readable === undefined) return call.access.rejectSchema(found.schema, `with the guid ${guid}`);
    return render(registry, readable.context, readable.schema);
  });
}

/** The schema in each context where the caller may read it. */
function readableCopies(registry: Registry, { access }: Call, { content }: IdentifiedSchema) {
  const { state } = registry;
  return [...state.contexts()].flatMap((context) => {
    const id = state.idOf(context, content);
    const schema = id === undefined ? undefined : state.schema(context, id);
    return schema !== undefined && access.readsAny(registry, schema.versions) ? [{ context, schema }] : [];
  });
}

/** Ids belong to a context, which a subject may name. */
function contextOfId(registry: Registry, call: Call): string {
  const subject = subjectOfId(registry, call);
  return subject === null ? call.context : contextOf(subject);
}

/** `?subject=`; null: none is named. */
function subjectOfId(registry: Registry, { query, context }: Call): string | null {
  const subject = query.get("subject") ?? "";
  return subject === "" ? null : registry.resolveAlias(subjectIn(context, subject));
}

function hasRule(registry: Registry, row: SchemaVersion, type: string): boolean {
  const kinds = Object.values(registry.contentOf(row).ruleSet ?? {});
  return kinds.some(
    (rules) =>
      Array.isArray(rules) &&
      rules.some((rule: unknown) => typeof rule === "object" && rule !== null && Reflect.get(rule, "type") === type),
  );
}
