import { useParams } from "@tanstack/react-router";

/** The cluster id of the current route, `/c/:id/...`. */
export function useClusterId(): string {
  return useParams({ from: "/c/$id" }).id;
}
