/** `vitrine tokens list|create|url|page|revoke`. */
import { type ApiTokenRow, type CreatedApiToken, type CreatedPageToken, grantRow } from "@vitrine/api";
import { type ClusterApi, pathSegment, topicPath } from "@vitrine/app-server/cluster-api";
import { escapeText, table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, warn } from "../run-command.ts";
import { type GrantOptions, grantsOf, resourcesOf } from "./acl-options.ts";

export async function listTokens(api: ClusterApi, options: CommonOptions): Promise<void> {
  const tokens = await api.list<ApiTokenRow>("/tokens");
  const rows = tokens.map(({ id, owner, name, expires_ms, scope, records_per_s }) => [
    id,
    owner,
    name,
    new Date(expires_ms).toISOString(),
    scopeText(scope) + (records_per_s === undefined ? "" : ` (in URLs, ${records_per_s} records/s)`),
  ]);
  await print(options, tokens, table([["ID", "OWNER", "NAME", "EXPIRES", "SCOPE"], ...rows]));
}

/** Standard output has only the token, for `TOKEN=$(vitrine tokens create ...)`. */
export async function createToken(
  api: ClusterApi,
  name: string,
  options: CommonOptions & GrantOptions & { days?: number },
): Promise<void> {
  const { operation, producer, consumer, prefixed } = options;
  const isLimited = resourcesOf(options).length > 0 || operation || producer || consumer || prefixed;
  const json = { name, expires_in_days: options.days, scope: isLimited ? grantsOf(options).map(grantRow) : undefined };
  await storeToken(api, json, options);
}

export async function createUrlToken(
  api: ClusterApi,
  topic: string,
  options: CommonOptions & { name: string; days?: number; rate?: number },
): Promise<void> {
  const { name, days, rate } = options;
  if ((await api.find(topicPath(topic))) === null)
    warn(`Topic ${topic} does not exist, and a URL token cannot create it. Run: vitrine topics create ${topic}`);
  await storeToken(api, { name, expires_in_days: days, url: { topic, records_per_s: rate } }, options);
}

async function storeToken(api: ClusterApi, json: object, options: CommonOptions): Promise<void> {
  const created = await api.json<CreatedApiToken>("POST", "/tokens", { json });
  await print(options, created, created.token);
  if (!options.json)
    warn(`Token ${created.id} is shown only once. It expires at ${new Date(created.expires_ms).toISOString()}.`);
}

export async function createPageToken(
  api: ClusterApi,
  topics: readonly string[],
  options: CommonOptions &
    Pick<GrantOptions, "operation" | "group"> & {
      key?: string[];
      keyPrefix?: string[];
      subject?: string;
      seconds?: number;
    },
): Promise<void> {
  const { operation: operations, group: groups, key: keys, keyPrefix, subject, seconds } = options;
  const json = { topics, operations, groups, keys, key_prefixes: keyPrefix, subject, expires_in_s: seconds };
  const created = await api.json<CreatedPageToken>("POST", "/page-tokens", { json });
  await print(options, created, created.token);
}

export async function revokeToken(api: ClusterApi, id: string, options: CommonOptions): Promise<void> {
  await api.text("DELETE", `/tokens/${pathSegment(id, "token")}`);
  await print(options, { id, status: "revoked" }, escapeText(`Revoked token ${id}.`));
}

function scopeText(scope: ApiTokenRow["scope"]): string {
  const grants = scope?.map(
    (grant) =>
      `${grant.operation} ${grant.resource_type} ${grant.resource_name}${grant.pattern_type === "PREFIXED" ? "*" : ""}`,
  );
  return grants?.join(", ") ?? "all permissions of the owner";
}
