/** Changes to the Schema Registry's subjects other than registering: deletion and compatibility levels. */
import { type HttpClient, ProblemError } from "@vitrine/live-client";
import type { CurlRequest } from "./curl.ts";
import { http } from "./http.ts";
import { readTagged, type Unchanged } from "./read-tagged.ts";

const registry = "/services/schema_registry";

/** A subject's own configuration, or the global one. */
export interface RegistryConfig {
  readonly compatibilityLevel?: string;
}

function configPath(subject: string | null): string {
  return subject === null ? `${registry}/config` : `${registry}/config/${encodeURIComponent(subject)}`;
}

/** The global configuration if `subject` is null. Empty for a subject that inherits everything. */
export async function readOwnConfig(subject: string | null, signal: AbortSignal): Promise<RegistryConfig> {
  try {
    return await http.json<RegistryConfig>("GET", configPath(subject), { signal });
  } catch (error) {
    if (subject !== null && error instanceof ProblemError && error.problem.status === 404) return {};
    throw error;
  }
}

/** The condition that a subject's versions and settings stay as they are now, or the defaults if `subject` is null. */
export async function readUnchanged(subject: string | null, signal: AbortSignal): Promise<Unchanged> {
  return (await readTagged(`${configPath(subject)}?defaultToGlobal=true`, signal)).unchanged;
}

/** The numbers of a subject's versions. A permanent deletion of the subject includes the soft-deleted ones. */
export async function readVersionNumbers(subject: string, signal: AbortSignal) {
  const path = `${registry}/subjects/${encodeURIComponent(subject)}/versions?deleted=true&deletedAsNegative=true`;
  const { data, unchanged } = await readTagged<number[]>(path, signal);
  return { live: data.filter((one) => one > 0), deleted: data.filter((one) => one < 0).map(Math.abs), unchanged };
}

/** A null `level` removes the subject's own configuration. */
export function compatibilityRequest(subject: string | null, level: string | null): CurlRequest {
  const path = configPath(subject);
  return level === null ? { method: "DELETE", path } : { method: "PUT", path, json: { compatibility: level } };
}

/** A null `version` deletes all versions. The registry deletes permanently only what was soft-deleted before. */
export function deletionRequests(subject: string, version: number | null, isPermanent: boolean): CurlRequest[] {
  const path = `${registry}/subjects/${encodeURIComponent(subject)}${version === null ? "" : `/versions/${version}`}`;
  return [path, ...(isPermanent ? [`${path}?permanent=true`] : [])].map((one) => ({ method: "DELETE", path: one }));
}

/** The condition applies to the first request, which changes the ETag. */
export async function sendInOrder(
  client: HttpClient,
  requests: readonly CurlRequest[],
  unchanged: Unchanged,
): Promise<void> {
  for (const [at, { method, path, json }] of requests.entries())
    await client.json(method, path, { json, ...(at === 0 && unchanged) });
}
