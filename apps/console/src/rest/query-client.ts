import { QueryClient } from "@tanstack/react-query";
import { ProblemError } from "@vitrine/live-client";

/**
 * Live views carry the changing data, so REST reads are cached. Only network errors and retriable problems are retried.
 */
export const queryClient = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 10_000,
      gcTime: 300_000,
      refetchOnWindowFocus: false,
      retry: (count, error) => count < 2 && (!(error instanceof ProblemError) || error.problem.retriable),
      retryDelay: (count) => 300 * 2 ** count,
    },
  },
});
