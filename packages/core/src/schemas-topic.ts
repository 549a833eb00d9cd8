/** The Schema Registry's topic. The controller and the HTTP API both protect it, with the same messages. */
export const SCHEMAS_TOPIC = "_schemas";

const HARM = "schema ids would be reused, and existing records would be decoded with the wrong schemas";

export const SCHEMAS_DELETION_MESSAGE =
  `${SCHEMAS_TOPIC} stores the Schema Registry's schemas. Without it, ${HARM}. To delete it anyway, run ` +
  `"vitrine topics delete ${SCHEMAS_TOPIC} --force", or send DELETE /topics/${SCHEMAS_TOPIC}?force=1`;

export const SCHEMAS_POLICY_MESSAGE =
  `${SCHEMAS_TOPIC} must keep cleanup.policy=compact. If retention deleted schemas, ${HARM}. ` +
  "Delete unused subjects through the Schema Registry instead";

/** Whether this `cleanup.policy` protects a topic from both retention and DeleteRecords. */
export function isCompactOnly(policy: string | null | undefined): boolean {
  return (policy ?? "").split(",").every((item) => item.trim().toLowerCase() === "compact");
}
