import { apiRow } from "@vitrine/protocol/types";
import type { ApiRequest } from "../ports.ts";

/** A request's version. Internal requests have none, and count as the newest stable version. */
export function versionOf({ apiKey, apiVersion }: Pick<ApiRequest, "apiKey" | "apiVersion">): number {
  if (apiVersion >= 0) return apiVersion;
  const row = apiRow(apiKey)!;
  return row.unstable ? row.max - 1 : row.max;
}
