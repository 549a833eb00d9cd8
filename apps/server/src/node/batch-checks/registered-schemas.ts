/**
 * Checks that the schema IDs in records belong to their topic's subjects (B88). An unknown ID may have just been
 * registered, so the registry's topic is read to its end, once for all waiting requests. This runs outside the turn.
 */
import type { ProduceCheck } from "@vitrine/protocol";
import type { SchemaIds, SchemaRules } from "@vitrine/protocol/produce-check";
import type { SchemaValues } from "@vitrine/schema-registry/on-demand";

/** null if all schema IDs are valid. */
export async function checkSchemaIds(
  schemas: Pick<SchemaValues, "unregistered">,
  { topic }: SchemaRules,
  { keys, values, problems }: SchemaIds,
): Promise<ProduceCheck | null> {
  if (problems.length > 0) return invalidRecords(topic, problems);
  for (const [what, ids] of [
    ["key", keys],
    ["value", values],
  ] as const) {
    const subject = `${topic}-${what}`;
    const missing = await schemas.unregistered(subject, [...ids.keys()]);
    if ("message" in missing)
      // Clients treat this error as retriable.
      return {
        ok: false,
        error: "LEADER_NOT_AVAILABLE",
        message: `the schemas of ${subject} cannot be looked up: ${missing.message}`,
        recordErrors: [],
      };
    if (missing.length > 0)
      return invalidRecords(
        topic,
        missing.map((id) => ({
          batchIndex: ids.get(id)!,
          message: `its ${what} uses schema ID ${id}, which is not registered under subject ${subject}`,
        })),
      );
  }
  return null;
}

function invalidRecords(topic: string, recordErrors: SchemaIds["problems"]): ProduceCheck {
  const { batchIndex, message } = recordErrors[0]!;
  return {
    ok: false,
    error: "INVALID_RECORD",
    message: `${topic} accepts only records with a schema registered for it; record ${batchIndex}: ${message}`,
    recordErrors,
  };
}
