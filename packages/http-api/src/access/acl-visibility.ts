/** Derives what a caller may see of cached state from its permissions. */
import { type AclOperation, type AclResourceType, CLUSTER_RESOURCE, principalKey } from "@vitrine/core";
import type { ResourceType, Visibility, VisibilitySource } from "@vitrine/kafka-client/engine";
import type { Identity } from "@vitrine/http-server";
import { type Permissions, UNRESTRICTED } from "@vitrine/security";

/** The operation of the Kafka request that would return the same data. */
const REQUIRED: Readonly<Record<ResourceType, readonly [AclOperation, AclResourceType]>> = {
  topic: ["DESCRIBE", "TOPIC"],
  "topic-config": ["DESCRIBE_CONFIGS", "TOPIC"],
  records: ["READ", "TOPIC"],
  group: ["DESCRIBE", "GROUP"],
  "group-config": ["DESCRIBE_CONFIGS", "GROUP"],
  transaction: ["DESCRIBE", "TRANSACTIONAL_ID"],
  subject: ["DESCRIBE", "SUBJECT"],
};

/** Beyond this, the cache is emptied, and callers share fewer frames for a while. */
const CACHED_MAX = 10_000;

/** By version of the permissions and principal, so that a principal's subscribers share their frames. */
export type VisibilityCache = WeakMap<object, Map<string, Visibility | undefined>>;

/** Follows the current ACLs. Returns undefined on a server without an authorizer. */
export function aclVisibility(
  { principal, permissions }: Identity,
  cache: VisibilityCache,
): VisibilitySource | undefined {
  if (permissions === UNRESTRICTED) return undefined;
  let version: object | undefined;
  let visibility: Visibility | undefined;
  return () => {
    if (version === permissions.version) return visibility;
    version = permissions.version;
    const byPrincipal = cache.getOrInsertComputed(version, () => new Map<string, Visibility | undefined>());
    if (byPrincipal.size >= CACHED_MAX) byPrincipal.clear();
    const key = principalKey(principal);
    if (!byPrincipal.has(key)) byPrincipal.set(key, visibilityOf(permissions));
    return (visibility = byPrincipal.get(key));
  };
}

function visibilityOf(permissions: Permissions): Visibility | undefined {
  const seesCluster = permissions.allows("DESCRIBE", "CLUSTER", CLUSTER_RESOURCE);
  const seesClusterConfig = permissions.allows("DESCRIBE_CONFIGS", "CLUSTER", CLUSTER_RESOURCE);
  // A reader of all topics can read the subjects in `_schemas`.
  const seesAll = (required: (typeof REQUIRED)[ResourceType]) =>
    required === REQUIRED.subject || permissions.allowsAll(...required);
  if (seesCluster && seesClusterConfig && Object.values(REQUIRED).every(seesAll)) return undefined;
  return { seesCluster, seesClusterConfig, canSee: (type, name) => permissions.allows(...REQUIRED[type], name) };
}
