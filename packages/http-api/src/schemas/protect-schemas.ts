import { rejectAs } from "@vitrine/api";
import { SCHEMAS_TOPIC } from "@vitrine/core";
import type { RequestContext } from "../options.ts";
import { rejectUnavailable } from "./write-with-schema.ts";

/**
 * Rejects a change with `message` if the topic is the registry's and holds schemas. Returns true if it is the
 * registry's and holds none. Vitrine's controller cannot see that (M158), and Apache Kafka's protects nothing.
 */
export async function checkHoldsNoSchemas(
  { schemas }: RequestContext,
  topic: string,
  message: string,
): Promise<boolean> {
  if (topic !== SCHEMAS_TOPIC || schemas === null) return false;
  const holdsSchemas = await (await schemas()).holdsSchemas();
  if (typeof holdsSchemas !== "boolean") rejectUnavailable(`${holdsSchemas.message}; ${message}`);
  if (holdsSchemas) rejectAs("POLICY_VIOLATION", message, { topic });
  return true;
}
