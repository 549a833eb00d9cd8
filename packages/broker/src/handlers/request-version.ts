import { apiRow } from "@vitrine/protocol/types";
import type { ApiRequest } from "../ports.ts";

/** Version of a request. One of this process or between our own nodes has none: it is of the newest that is stable. */
export function versionOf({ apiKey, apiVersion }: Pick<ApiRequest, "apiKey" | "apiVersion">): number {
  if (apiVersion >= 0) return apiVersion;
  const row = apiRow(apiKey)!;
  return row.unstable ? row.max - 1 : row.max;
}
