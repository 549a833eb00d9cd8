import type { ClientFrame } from "@vitrine/api";
import { faultHeaders } from "./fault-exemption.ts";
import { platformFetch } from "./platform.ts";
import { ProblemError, problemOf } from "./problem-error.ts";
import { sseBatches, type SseEvent } from "./sse-events.ts";

/**
 * Sends frames with `POST /frames`, and yields the events that each chunk of the response completes. Throws a
 * ProblemError if the server rejects the request.
 */
export async function* requestFrames(
  baseUrl: string,
  token: string | undefined,
  body: { readonly frames: readonly ClientFrame[]; readonly caller?: string | undefined },
  signal: AbortSignal,
  faults: boolean | undefined,
): AsyncGenerator<readonly SseEvent[]> {
  const response = await platformFetch()(`${baseUrl}/v1/frames`, {
    method: "POST",
    headers: { ...faultHeaders(faults), ...(token !== undefined && { authorization: `Bearer ${token}` }) },
    body: JSON.stringify(body),
    signal,
  });
  if (!response.ok) throw new ProblemError(problemOf(response.status, await response.text()));
  yield* sseBatches(response.body!);
}
