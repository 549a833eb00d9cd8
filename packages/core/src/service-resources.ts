/**
 * The services' own topics, groups and transactional ids, under their default names. Access to them bypasses the
 * services' permissions: each record of SQL's command topic, for example, names the user that its query runs as.
 * Brokers therefore reserve them whenever ACLs apply (AC16). A final `*` makes a prefix.
 */
export const SERVICE_RESOURCES: readonly string[] = [
  "TOPIC:connect-configs",
  "TOPIC:connect-offsets",
  "TOPIC:connect-status",
  "GROUP:vitrine-connect",
  "TOPIC:_schemas",
  "TRANSACTIONAL_ID:vitrine-schema-registry",
  "TOPIC:_vitrine-sql-*",
  "GROUP:_vitrine-sql-*",
  "TRANSACTIONAL_ID:_vitrine-sql-*",
];
