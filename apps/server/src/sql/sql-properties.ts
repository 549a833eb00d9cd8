/**
 * The names of the SQL server's settings and Kafka resources. They are defined here so that the supervisor can use them
 * without loading the SQL package.
 */

export const SERVICE_ID_SETTING = "ksql.service.id";
export const STATE_DIR_SETTING = "ksql.streams.state.dir";
export const REGISTRY_SETTING = "ksql.schema.registry.url";
export const REGISTRY_LOGIN_SETTING = "ksql.schema.registry.basic.auth.user.info";
export const CONNECT_SETTING = "ksql.connect.url";
/** Settings that configure the server process rather than its queries. */
const PROCESS_SETTINGS: ReadonlySet<string> = new Set([
  SERVICE_ID_SETTING,
  STATE_DIR_SETTING,
  REGISTRY_SETTING,
  REGISTRY_LOGIN_SETTING,
  "ksql.schema.registry.basic.auth.credentials.source",
  CONNECT_SETTING,
]);
/**
 * Matches the settings for broker connections and for the HTTP listener. They apply only to a standalone SQL server,
 * because one that runs as part of a cluster gets both from that cluster.
 */
export const CONNECTION_SETTING =
  /^(?:bootstrap\.servers$|(?:security|sasl|ssl|listeners\.https|vitrine\.authentication)\.)/;
const PREFIX = "_vitrine-sql-";

/** Drops the process and connection settings. The SQL service validates the rest and lists them in SHOW PROPERTIES. */
export function queryPropertiesIn(settings: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...settings].filter(([name]) => !PROCESS_SETTINGS.has(name) && !CONNECTION_SETTING.test(name)));
}

/** The topic that stores the SQL statements. Servers with the same `ksql.service.id` share it. */
export function commandTopicOf(settings: ReadonlyMap<string, string>): string {
  return `${PREFIX}${settings.get(SERVICE_ID_SETTING)?.trim() ?? "default_"}-commands`;
}
