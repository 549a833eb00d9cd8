/** What the clients of a service are told when it cannot start. Its port and its process both respond with this. */

const NO_BROKER_HINT =
  ". It starts on first use, and needs Kafka for that: retry when Kafka is back, or use it once before an outage";

/** On a secured cluster the caller may not be authenticated, and the failure may name files and settings. */
export function failedStartReason(failure: string | null, isSecured: boolean): string {
  const hint = failure?.startsWith("no broker is reachable") ? NO_BROKER_HINT : "";
  return `failed to start: ${isSecured ? "see its log" : failure}${hint}`;
}

/** The body of a 503 response, in the error format of Confluent's REST APIs. */
export function unavailableBody(title: string, reason: string): string {
  return `${JSON.stringify({ error_code: 503, message: `${title}: ${reason}` })}\n`;
}
