/** `vitrine acls list|add|delete|check|denials`. */
import {
  type AccessCheckReply,
  aclOfRow,
  type AclRow,
  aclRow,
  type AclsReply,
  type DenialList,
  type DenialRow,
} from "@vitrine/api";
import { type Acl, type AclOperation, aclText, counted } from "@vitrine/core";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { escapeText, table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, warn } from "../run-command.ts";
import { type GrantOptions, grantsOf, RESOURCE_FLAGS, type ResourceOptions, resourcesOf } from "./acl-options.ts";

interface AclOptions extends CommonOptions, GrantOptions {
  readonly deny?: boolean;
  readonly host?: string;
}

const REASONS: Readonly<Record<DenialRow["reason"], string>> = {
  acl: "an ACL denies it",
  disabled: "the user is disabled or deleted",
  "no-acl": "no ACL allows it",
  reserved: "reserved for administrators",
  "token-scope": "outside the token's scope",
  "super-user": "only a super user can change this password",
};

export async function listAcls(
  api: ClusterApi,
  principal: string | undefined,
  options: CommonOptions & ResourceOptions,
): Promise<void> {
  const filters = resourcesOf(options).map(({ resourceType, resourceName }) => ({
    resource_type: resourceType,
    resource_name: resourceName,
    pattern_type: "MATCH",
  }));
  const lists = await Promise.all(
    (filters.length > 0 ? filters : [{}]).map((filter) => api.list<AclRow>("/acls", { ...filter, principal })),
  );
  const acls = [...new Map(lists.flat().map((row) => [JSON.stringify(row), row])).values()];
  await print(options, acls, aclTable(acls));
}

export async function addAcls(api: ClusterApi, principal: string, options: AclOptions): Promise<void> {
  const { acls } = await api.json<AclsReply>("POST", "/acls", {
    json: { acls: aclsOf(principal, options).map(aclRow) },
  });
  await print(options, acls, `Added ${counted(acls.length, "ACL")}:\n${aclTable(acls)}`);
}

export async function deleteAcls(
  api: ClusterApi,
  principal: string,
  options: AclOptions & { all?: boolean },
): Promise<void> {
  const deleted: AclRow[] = [];
  for (const query of options.all ? [{ principal }] : aclsOf(principal, options).map(aclRow))
    deleted.push(...(await api.json<AclsReply>("DELETE", "/acls", { query })).acls);
  if (deleted.length === 0)
    throw new CommandError(
      `No such ACL. Pass the options that added it; \`vitrine acls list\` shows them.`,
      EXIT.notFound,
    );
  await print(options, deleted, `Deleted ${counted(deleted.length, "ACL")}:\n${aclTable(deleted)}`);
}

export async function checkAccess(
  api: ClusterApi,
  principal: string,
  operation: AclOperation,
  options: CommonOptions & ResourceOptions & { host?: string },
): Promise<void> {
  const [resource, ...others] = resourcesOf(options);
  if (resource === undefined || others.length > 0) throw new CommandError(`Name one resource with ${RESOURCE_FLAGS}.`);
  const { resourceType: resource_type, resourceName: resource_name } = resource;
  const query = { principal, operation, resource_type, resource_name, host: options.host };
  const reply = await api.json<AccessCheckReply>("GET", "/acls/check", { query });
  const fix = reply.suggested_acl === null ? "" : ` This ACL would: ${aclText(aclOfRow(reply.suggested_acl))}`;
  await print(options, reply, escapeText(reply.explanation + fix));
  if (!reply.allowed) process.exitCode = EXIT.denied;
}

export async function listDenials(api: ClusterApi, options: CommonOptions): Promise<void> {
  const { data, missing_brokers: missing } = await api.json<DenialList>("GET", "/denials", {
    query: { limit: 10_000 },
  });
  if (missing.length > 0)
    warn(`The denials of these brokers are missing, because they did not respond: ${missing.join(", ")}.`);
  const rows = data.map((row) => [
    new Date(row.last_ms).toISOString(),
    row.principal,
    row.host,
    row.operation,
    row.resource_type,
    row.resource_name,
    row.request,
    row.count,
    row.acl === null ? REASONS[row.reason] : aclText(aclOfRow(row.acl)),
  ]);
  const header = ["LAST", "PRINCIPAL", "HOST", "OPERATION", "TYPE", "NAME", "REQUEST", "COUNT", "REASON"];
  await print(options, data, table([header, ...rows]));
}

function aclsOf(name: string, options: AclOptions): Acl[] {
  const principal = name.includes(":") ? name : `User:${name}`;
  const permission = options.deny ? "DENY" : "ALLOW";
  return grantsOf(options).map((grant) => ({ ...grant, principal, permission, host: options.host ?? "*" }));
}

function aclTable(acls: readonly AclRow[]): string {
  const rows = acls.map((acl) => [
    acl.principal,
    acl.permission,
    acl.operation,
    acl.resource_type,
    acl.resource_name,
    acl.pattern_type,
    acl.host,
  ]);
  return table([["PRINCIPAL", "PERMISSION", "OPERATION", "TYPE", "NAME", "PATTERN", "HOST"], ...rows]);
}
