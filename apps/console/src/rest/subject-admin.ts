/** Changes to the Schema Registry's subjects other than registering: deletion and compatibility levels. */
import { ProblemError } from "@vitrine/live-client";
import type { CurlRequest } from "./curl.ts";
import { http } from "./http.ts";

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

export async function sendInOrder(requests: readonly CurlRequest[]): Promise<void> {
  for (const { method, path, json } of requests) await http.json(method, path, json === undefined ? {} : { json });
}
