/** The input of the registry's route handlers, and helpers that read it. */
import { subjectIn } from "../qualified-subject.ts";
import { RegistryError, registryErrors } from "../registry-error.ts";
import type { Registry } from "../state/registry.ts";
import type { SchemaVersion } from "../state/registry-state.ts";
import type { Decision } from "../state/decision.ts";
import type { SubjectAccess } from "./subject-access.ts";

/** The registry as the API uses it. */
export interface RegistryAccess {
  /** The cached state. It is sufficient for immutable data, such as the schema of an id. */
  readonly known: Registry;
  /** Computes a result from everything that was committed before the call. */
  read<Result>(respond: (registry: Registry) => Result | RegistryError): Promise<Result | RegistryError>;
  /** Decides and writes; resolves once every registry can read it. */
  change<Reply>(decide: (registry: Registry) => Decision<Reply> | RegistryError): Promise<Reply | RegistryError>;
}

/** A request, as a route handler receives it. */
export interface Call {
  readonly access: SubjectAccess;
  readonly registry: RegistryAccess;
  readonly clusterId: string;
  readonly query: URLSearchParams;
  /** Newer clients declare that they accept response fields that older clients would reject. */
  readonly acceptsUnknownProperties: boolean;
  /** The context of the path, `/contexts/.staging/subjects`, else the default one. */
  readonly context: string;
  /** A decoded path parameter; empty if the route has none of that name. */
  part(name: string): string;
  /** The members of the body, or an error if it is not a JSON object. */
  body(): Readonly<Record<string, unknown>> | RegistryError;
}

export type Route = (call: Call) => unknown;

/** A response body that is not JSON. */
export class PlainText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export function flag(query: URLSearchParams, name: string): boolean {
  return query.get(name)?.toLowerCase() === "true";
}

/** Undefined if the parameter is absent. */
export function optionalFlag(query: URLSearchParams, name: string): boolean | undefined {
  return query.has(name) ? flag(query, name) : undefined;
}

/** Applies the `offset` and `limit` parameters. */
export function page<Item>(items: readonly Item[], query: URLSearchParams): readonly Item[] {
  const offset = Math.max(0, Number(query.get("offset") ?? 0) || 0);
  const limit = Number(query.get("limit") ?? -1);
  return items.slice(offset, limit >= 0 ? offset + limit : undefined);
}

/** The subject in the path, without resolving an alias. Settings and modes belong to this name. */
export function subjectOf(call: Call): string {
  return subjectIn(call.context, call.part("subject"));
}

/** The subject or context whose settings and mode the path names; null: the registry's defaults. */
export function scopeOf(call: Call): string | null {
  const subject = call.part("subject");
  return subject === "" ? (call.context === "." ? null : subjectIn(call.context, "")) : subjectOf(call);
}

/** The subject whose schemas the path refers to, after resolving an alias. */
export function resolvedSubject(registry: Registry, call: Call): string {
  return registry.resolveAlias(subjectOf(call));
}

/** The version in the path. `latest` skips soft-deleted versions unless `withDeleted` is set. */
export function versionOf(
  registry: Registry,
  subject: string,
  text: string,
  withDeleted: boolean,
): SchemaVersion | RegistryError {
  const rows = registry.state.versions(subject).filter(({ isDeleted }) => withDeleted || !isDeleted);
  if (!isLatest(text) && !/^[1-9]\d{0,9}$/.test(text)) return registryErrors.invalidVersion(text);
  if (rows.length === 0) return registryErrors.unknownSubject(subject);
  const row = isLatest(text) ? rows.at(-1) : rows.find(({ version }) => version === Number(text));
  return row ?? registryErrors.unknownVersion(text);
}

export function isLatest(text: string): boolean {
  return text === "latest" || text === "-1";
}
