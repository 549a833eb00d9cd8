/** The default names of the topics of Kafka Connect and the Schema Registry. */
const serviceTopics: ReadonlySet<string> = new Set([
  "_schemas",
  "connect-configs",
  "connect-offsets",
  "connect-status",
]);

/** Whether the topic is internal to Kafka or stores a service's state. */
export function isServiceTopic(name: string, isInternal: boolean): boolean {
  return isInternal || serviceTopics.has(name) || name.startsWith("_vitrine-sql-");
}
