/** How the SQL server identifies its callers, and the creators of persistent queries. */
import { ANONYMOUS, CLUSTER_RESOURCE, type Principal, principalText } from "@vitrine/core";
import type { Authentication } from "@vitrine/http-server";
import { delegatedAuthentication, delegatedPermissions } from "@vitrine/http-server/delegated";
import { isAdministrator, type Permissions, UNRESTRICTED } from "@vitrine/security";
import type { SqlServerOptions } from "@vitrine/sql";
import type { SecuredCluster } from "../services/service-access.ts";

export function sqlSecurity(cluster: SecuredCluster): NonNullable<SqlServerOptions["security"]> {
  const [authenticate, permissionsOf] = [delegatedAuthentication(cluster), delegatedPermissions(cluster)];
  if (!cluster.isAttached) return { authenticate, permissionsOf };
  const adjust = (result: Authentication) =>
    "problem" in result ? result : { ...result, permissions: onAttachedCluster(result.permissions) };
  return {
    authenticate: async (request) => adjust(await authenticate(request)),
    permissionsOf: (principal) => permissionsOf(principal).then((found) => found && onAttachedCluster(found)),
  };
}

/** A server without authentication cannot check a named user, so it does not run that user's queries. */
export async function anonymousPermissions(principal: Principal): Promise<Permissions> {
  if (principalText(principal) === principalText(ANONYMOUS)) return UNRESTRICTED;
  throw new Error(`this server does not authenticate users, so it cannot check ${principalText(principal)}`);
}

/**
 * Kafka reports a user's permissions only for topics that exist, and the gateway leaves it to Kafka to authorize the
 * creation of a topic. The SQL server creates topics with its own credentials, so it requires CREATE on the cluster.
 * An administrator can grant itself anything, and needs no report.
 */
function onAttachedCluster(permissions: Permissions): Permissions {
  if (isAdministrator(permissions)) return UNRESTRICTED;
  type Access = Parameters<Permissions["allows"]>;
  const strict = (access: Access): Access =>
    access[0] === "CREATE" && access[1] === "TOPIC" ? ["CREATE", "CLUSTER", CLUSTER_RESOURCE] : access;
  return {
    ...permissions,
    allows: (...access) => permissions.allows(...strict(access)),
    authorize: (...access) => permissions.authorize(...strict(access)),
  };
}
