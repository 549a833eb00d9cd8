/** The request and response types of Confluent's REST API, independent of any HTTP server. */
import { subjectIn } from "../qualified-subject.ts";
import { Refusal, refusals } from "../refusal.ts";
import type { Registry } from "../state/registry.ts";
import type { SchemaVersion } from "../state/registry-state.ts";
import type { Decision } from "../state/decision.ts";

export interface RegistryRequest {
  readonly method: string;
  /** As it came, percent signs and all. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: string;
  /** Newer clients say that they take members which older ones would stumble over. */
  readonly acceptsUnknownProperties: boolean;
  /** Requests that would write to `_schemas` are rejected with 403. */
  readonly isReadOnly?: boolean;
}

export interface RegistryReply {
  readonly status: number;
  /** Written as JSON, texts apart. */
  readonly body: unknown;
  readonly isText?: true;
}

/** The registry as the API uses it. */
export interface RegistryAccess {
  /** What is known without asking anybody: enough for what never changes, such as the schema of an id. */
  readonly known: Registry;
  /** Answers from everything that was committed before the call. */
  read<Answer>(answer: (registry: Registry) => Answer | Refusal): Promise<Answer | Refusal>;
  /** Decides and writes; resolves once every registry can read it. */
  change<Reply>(decide: (registry: Registry) => Decision<Reply> | Refusal): Promise<Reply | Refusal>;
}

/** What a route gets. */
export interface Call {
  readonly registry: RegistryAccess;
  readonly clusterId: string;
  readonly query: URLSearchParams;
  readonly acceptsUnknownProperties: boolean;
  /** The context of the path, `/contexts/.staging/subjects`, else the default one. */
  readonly context: string;
  /** A part of the path, decoded. */
  part(name: string): string;
  /** The members of the body; a refusal where it is none. */
  body(): Readonly<Record<string, unknown>> | Refusal;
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

/** undefined: it is not said. */
export function flagIfSaid(query: URLSearchParams, name: string): boolean | undefined {
  return query.has(name) ? flag(query, name) : undefined;
}

/** `offset` and `limit`, as far as they are said. */
export function page<Item>(items: readonly Item[], query: URLSearchParams): readonly Item[] {
  const offset = Math.max(0, Number(query.get("offset") ?? 0) || 0);
  const limit = Number(query.get("limit") ?? -1);
  return items.slice(offset, limit >= 0 ? offset + limit : undefined);
}

/** As the path names it: so it has settings and a mode. */
export function subjectOf(call: Call): string {
  return subjectIn(call.context, call.part("subject"));
}

/** Whose schemas the path means: another subject may stand behind the name. */
export function subjectBehind(registry: Registry, call: Call): string {
  return registry.behindAlias(subjectOf(call));
}

/** The version that the path names. `latest` is the last one that is not deleted, unless deleted ones are asked for. */
export function versionOf(
  registry: Registry,
  subject: string,
  said: string,
  withDeleted: boolean,
): SchemaVersion | Refusal {
  const rows = registry.state.versions(subject).filter(({ isDeleted }) => withDeleted || !isDeleted);
  if (!isLatest(said) && !/^[1-9]\d{0,9}$/.test(said)) return refusals.invalidVersion(said);
  if (rows.length === 0) return refusals.unknownSubject(subject);
  const row = isLatest(said) ? rows.at(-1) : rows.find(({ version }) => version === Number(said));
  return row ?? refusals.unknownVersion(subject, said);
}

export function isLatest(said: string): boolean {
  return said === "latest" || said === "-1";
}
