/** Subjects and their versions. */
import { hasPrefix } from "../qualified-subject.ts";
import { RegistryError, registryErrors } from "../registry-error.ts";
import { guidOf } from "../state/guid.ts";
import type { Registry } from "../state/registry.ts";
import type { SchemaVersion } from "../state/registry-state.ts";
import { findVersion, readSchema, register } from "../state/register.ts";
import { deleteSubject, deleteVersion } from "../state/remove.ts";
import { contentIn, numberIn, versionBody } from "./entities.ts";
import { type Call, flag, optionalFlag, page, PlainText, type Route, resolvedSubject, versionOf } from "./exchange.ts";

/** Defaults to all contexts, unless the path names one. */
export function prefixOf({ query, context }: Call): string {
  return query.get("subjectPrefix") ?? (context === "." ? ":*:" : `:${context}:`);
}

/** Selects live versions by default, all with `deleted`, and soft-deleted ones with `deletedOnly`. */
export function isWanted({ query }: Call): (row: SchemaVersion) => boolean {
  const onlyDeleted = flag(query, "deletedOnly");
  const withDeleted = flag(query, "deleted");
  return ({ isDeleted }) => (onlyDeleted ? isDeleted : withDeleted || !isDeleted);
}

export const listSubjects: Route = (call) =>
  call.registry.read(({ state }) => {
    const prefix = prefixOf(call);
    const wanted = isWanted(call);
    const subjects = [...state.subjects()].filter(
      (subject) =>
        hasPrefix(subject, prefix) && call.access.allows("DESCRIBE", subject) && state.versions(subject).some(wanted),
    );
    return page(subjects.toSorted(), call.query);
  });

export const findSchema: Route = (call) => {
  const body = call.body();
  const sent = body instanceof RegistryError ? body : contentIn(body);
  if (sent instanceof RegistryError) return sent;
  return call.registry.read((registry) => {
    const subject = resolvedSubject(registry, call);
    const rows = registry.state.versions(subject).filter(isWanted(call));
    if (rows.length === 0) return registryErrors.unknownSubject(subject);
    const denial = call.access.requireReferences(registry, subject, sent);
    if (denial !== null) return denial;
    const read = readSchema(registry, subject, { content: sent, normalize: optionalFlag(call.query, "normalize") });
    if (read instanceof RegistryError) return read;
    const row = findVersion(registry, rows, read, "lookup");
    return row === undefined
      ? registryErrors.noMatchingSchema(subject)
      : versionBody(registry, row, bodyOptionsOf(call));
  });
};

export const registerSchema: Route = async (call) => {
  const body = call.body();
  const sent = body instanceof RegistryError ? body : contentIn(body);
  if (body instanceof RegistryError || sent instanceof RegistryError) return sent;
  const [id, version] = [numberIn(body, "id"), numberIn(body, "version")];
  if (id instanceof RegistryError) return id;
  if (version instanceof RegistryError) return version;
  const registered = await call.registry.change(
    (registry) =>
      call.access.requireReferences(registry, resolvedSubject(registry, call), sent) ??
      register(registry, {
        subject: resolvedSubject(registry, call),
        content: sent,
        normalize: optionalFlag(call.query, "normalize"),
        isForced: flag(call.query, "force"),
        id,
        version,
      }),
  );
  if (registered instanceof RegistryError) return registered;
  const { content } = registered;
  if (!call.acceptsUnknownProperties) return { id: registered.id };
  const { type, text, references, metadata, ruleSet } = content;
  return {
    id: registered.id,
    version: registered.version,
    guid: guidOf(content),
    schemaType: type,
    schema: text,
    ...(references.length === 0 ? {} : { references }),
    ...(metadata === null ? {} : { metadata }),
    ...(ruleSet === null ? {} : { ruleSet }),
  };
};

export const listVersions: Route = (call) =>
  call.registry.read((registry) => {
    const subject = resolvedSubject(registry, call);
    const rows = registry.state.versions(subject).filter(isWanted(call));
    if (rows.length === 0) return registryErrors.unknownSubject(subject);
    const asNegative = flag(call.query, "deletedAsNegative");
    const numbers = rows.map(({ version, isDeleted }) => (asNegative && isDeleted ? -version : version));
    return page(numbers, call.query);
  });

export const readVersion: Route = (call) =>
  withVersion(call, (registry, row) => versionBody(registry, row, bodyOptionsOf(call)));

export const readVersionText: Route = (call) =>
  withVersion(
    call,
    (registry, row) => new PlainText(String(versionBody(registry, row, bodyOptionsOf(call))["schema"])),
  );

export const listUsers: Route = (call) =>
  withVersion(call, ({ state }, { subject, version }) => {
    const withDeleted = flag(call.query, "deleted");
    const isListed = (row: SchemaVersion) =>
      (withDeleted || !row.isDeleted) && call.access.allows("DESCRIBE", row.subject);
    const users = [...state.referrers(subject, version)]
      .filter(({ versions }) => [...versions].some(isListed))
      .map(({ id }) => id);
    return page(
      users.toSorted((a, b) => a - b),
      call.query,
    );
  });

export const findByMetadata: Route = (call) =>
  call.registry.read((registry) => {
    const subject = resolvedSubject(registry, call);
    const names = call.query.getAll("key");
    const values = call.query.getAll("value");
    const row = registry.state
      .versions(subject)
      .filter(isWanted(call))
      .findLast((candidate) => {
        const properties = registry.contentOf(candidate).metadata?.["properties"];
        const known = new Map(Object.entries(typeof properties === "object" && properties !== null ? properties : {}));
        return names.every((name, at) => known.get(name) === values[at]);
      });
    return row === undefined
      ? registryErrors.noMatchingSchema(subject)
      : versionBody(registry, row, bodyOptionsOf(call));
  });

export const removeSubject: Route = (call) =>
  call.registry.change((registry) =>
    deleteSubject(registry, resolvedSubject(registry, call), flag(call.query, "permanent")),
  );

export const removeVersion: Route = (call) => {
  const isPermanent = flag(call.query, "permanent");
  return call.registry.change((registry) => {
    const subject = resolvedSubject(registry, call);
    // `deleteVersion` distinguishes soft-deleted versions from unknown ones.
    const row = versionOf(registry, subject, call.part("version"), /^\d+$/.test(call.part("version")));
    return row instanceof RegistryError ? row : deleteVersion(registry, subject, row.version, isPermanent);
  });
};

function withVersion(call: Call, render: (registry: Registry, row: SchemaVersion) => unknown) {
  return call.registry.read((registry) => {
    const subject = resolvedSubject(registry, call);
    const row = versionOf(registry, subject, call.part("version"), flag(call.query, "deleted"));
    return row instanceof RegistryError ? row : render(registry, row);
  });
}

export function bodyOptionsOf({ query, acceptsUnknownProperties }: Call) {
  return { format: query.get("format"), acceptsUnknownProperties };
}
