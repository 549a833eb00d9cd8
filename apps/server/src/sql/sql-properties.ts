/** The SQL server's setting and resource names. The supervisor uses them without loading the SQL package. */

export const SERVICE_ID_SETTING = "ksql.service.id";
export const STATE_DIR_SETTING = "ksql.streams.state.dir";
export const REGISTRY_SETTING = "ksql.schema.registry.url";
export const REGISTRY_LOGIN_SETTING = "ksql.schema.registry.basic.auth.user.info";
export const CONNECT_SETTING = "ksql.connect.url";
const PROCESS_SETTINGS: ReadonlySet<string> = new Set([
  SERVICE_ID_SETTING,
  STATE_DIR_SETTING,
  REGISTRY_SETTING,
  REGISTRY_LOGIN_SETTING,
  "ksql.schema.registry.basic.auth.credentials.source",
  CONNECT_SETTING,
]);
/** Only a standalone server has connections and a listener of its own. */
export const CONNECTION_SETTING =
  /^(?:bootstrap\.servers$|(?:security|sasl|ssl|listeners\.https|vitrine\.authentication)\.)/;
const PREFIX = "_vitrine-sql-";

/** For `vitrine.admin.resources`. A command names the user as whom its query runs, so users must not write one. */
export const SQL_RESOURCES = ["TOPIC", "GROUP", "TRANSACTIONAL_ID"].map((type) => `${type}:${PREFIX}*`);

/** The settings that the SQL service validates, and shows in SHOW PROPERTIES. */
export function queryPropertiesIn(settings: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...settings].filter(([name]) => !PROCESS_SETTINGS.has(name) && !CONNECTION_SETTING.test(name)));
}

export function commandTopicOf(settings: ReadonlyMap<string, string>): string {
  return `${PREFIX}${settings.get(SERVICE_ID_SETTING)?.trim() ?? "default_"}-commands`;
}
