/** A schema that cannot be registered fails the task: every later record with that schema would fail too (IO100). */
import { RetriableError } from "../retriable-error.ts";
import { rejectionStatus } from "./registry-client.ts";

class SchemaError extends Error {
  readonly fatal = true;
}

/** Adds the fix for an incompatible schema. A retriable error stays as it is. */
export function schemaError(subject: string, error: unknown): Error {
  if (error instanceof RetriableError) return error;
  const { message } = error as Error;
  if (rejectionStatus(error) !== 409) return new SchemaError(message, { cause: error });
  const config = /PROPERTY_ADDED_TO_OPEN|writer's open content/.test(message)
    ? '{"compatibilityPolicy":"LENIENT"}'
    : '{"compatibility":"NONE"}';
  return new SchemaError(
    `${message}; no record was skipped. If the topic's consumers can read the new schema, ` +
      `send PUT /config/${encodeURIComponent(subject)} ${config} to the registry and restart the task`,
    { cause: error },
  );
}
