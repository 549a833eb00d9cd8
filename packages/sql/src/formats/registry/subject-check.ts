/** Applies the cluster's ACLs to the schemas of an external registry, which knows only the service's login (XF19). */
import { NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import type { FetchedSchema } from "@vitrine/formats/registry-client";
import { topicsUsing } from "@vitrine/formats/subject-names";
import { authorizerOfRules, type Permissions } from "@vitrine/security";
import { SqlError } from "../../language/errors.ts";
import { type RegistryAddress, type SchemaReader, send, unexpected } from "./connection.ts";

/** A schema GUID has one id in each registry context, and each id costs a request. This bounds those requests. */
const CONTEXTS_MAX = 20;
const CONTEXT_PREFIX = /^:\.[^:]*:/;

/** The subjects that contain a schema. Deleted versions count, because records that use them remain in topics. */
export async function subjectsOfSchema(registry: RegistryAddress, id: number | string): Promise<string[]> {
  const ids =
    typeof id === "number"
      ? [{ id, context: "." }]
      : await listAt<{ id: number; context?: string }>(registry, `/schemas/guids/${id}/ids`);
  const subjects = new Set<string>();
  for (const { id: number, context = "." } of ids.slice(0, CONTEXTS_MAX)) {
    const inContext = context === "." ? "" : `&subject=${encodeURIComponent(`:${context}:`)}`;
    const path = `/schemas/ids/${number}/versions?deleted=true${inContext}`;
    for (const { subject } of await listAt<{ subject: string }>(registry, path)) subjects.add(subject);
  }
  return [...subjects];
}

async function listAt<Item>(registry: RegistryAddress, path: string): Promise<Item[]> {
  const { status, text } = await send(registry, "GET", path);
  if (status === 404) return [];
  try {
    const list: unknown = status === 200 ? JSON.parse(text) : null;
    if (Array.isArray(list)) return list as Item[];
  } catch {
    // A proxy's page is reported like any other unexpected response.
  }
  throw unexpected(registry, status, text);
}

/**
 * Applies the same rules as the cluster's own registry: a reader needs DESCRIBE on one of the subjects or, unless an
 * ACL denies that, READ on a topic that may use the subject. `schema` is null if it could not be loaded.
 */
export async function mayReadSchema(
  registry: RegistryAddress,
  reader: SchemaReader,
  subjects: readonly string[],
  schema: FetchedSchema | null,
): Promise<boolean> {
  const { principal } = reader;
  const topicsOf = (subject: string) =>
    schema === null ? [] : topicsUsing(subject.replace(CONTEXT_PREFIX, ""), schema);
  if (principal.type === NODE_PRINCIPAL.type) {
    const isSource = (topic: string) => principal.scope?.some(({ resourceName }) => resourceName === topic) === true;
    return subjects.map(topicsOf).some((topics) => topics === "any" || topics.some(isSource));
  }
  const permissions = reader.permissions ?? (await currentPermissions(registry, principal));
  if (permissions === null) return false;
  if (permissions.allowsAll("DESCRIBE", "SUBJECT")) return true;
  const rules = authorizerOfRules(principal, permissions.rules());
  // Look for a DENY ACL without the token's scope, which is checked first and would hide it.
  const { scope: _scope, ...owner } = principal;
  return subjects.some((subject) => {
    if (permissions.allows("DESCRIBE", "SUBJECT", subject)) return true;
    const { isAllowed, reason } = rules.decide(owner, "DESCRIBE", "SUBJECT", subject);
    if (!isAllowed && reason === "acl") return false;
    const topics = topicsOf(subject);
    if (topics === "any") return rules.allowsAny(principal, "READ", "TOPIC");
    return topics.some((topic) => permissions.allows("READ", "TOPIC", topic));
  });
}

/** An outage is a server error, so that the query waits instead of skipping the record. */
async function currentPermissions(registry: RegistryAddress, principal: Principal): Promise<Permissions | null> {
  try {
    return await registry.permissionsOf!(principal);
  } catch (error) {
    const reason = `cannot check the permissions of the query's creator: ${(error as Error).message}`;
    throw new SqlError(reason, undefined, "serverError");
  }
}
