/** The default names of the topics of Kafka Connect and the Schema Registry. */
const ofServices: ReadonlySet<string> = new Set(["_schemas", "connect-configs", "connect-offsets", "connect-status"]);

/** Topics without records of people: Kafka's internal ones, and those in which the services keep their state. */
export function isBookkeeping(name: string, isInternal: boolean): boolean {
  return isInternal || ofServices.has(name) || name.startsWith("_vitrine-sql-");
}
