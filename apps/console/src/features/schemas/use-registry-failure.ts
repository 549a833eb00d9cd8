import type { UseQueryResult } from "@tanstack/react-query";
import { useOutage } from "../../live/outage.ts";

/**
 * Why a read of the registry has no result; null if it has one, or is only loading. In an outage, the request waits for
 * the schemas topic until it times out, and each retry clears its error.
 */
export function useRegistryFailure({ isError, isPending, errorUpdateCount }: UseQueryResult): string | null {
  const hasOutage = useOutage() !== null;
  if (isError || (isPending && errorUpdateCount > 0)) return "The Schema Registry is not responding";
  return isPending && hasOutage ? "The Schema Registry has not responded during this outage" : null;
}
