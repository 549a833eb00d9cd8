/** The SQL server's properties file and resource names. The supervisor uses them without loading the SQL package. */
import { resolve } from "node:path";
import { type Outcome, refused } from "../outcome.ts";
import { readPropertiesFile } from "../properties-file.ts";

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
const CONNECTION_SETTING = /^(?:bootstrap\.servers$|(?:security|sasl|ssl|listeners\.https|vitrine\.authentication)\.)/;
const PREFIX = "_vitrine-sql-";

/** For `vitrine.admin.resources`. A command names the user as whom its query runs, so users must not write one. */
export const SQL_RESOURCES = ["TOPIC", "GROUP", "TRANSACTIONAL_ID"].map((type) => `${type}:${PREFIX}*`);

export interface RawSqlOptions {
  readonly sqlConfig?: string;
}

/** The absolute path of a readable file, or null if none was given. */
export function parseSqlConfig({ sqlConfig }: RawSqlOptions): Outcome<string | null> {
  if (sqlConfig === undefined) return { ok: true, value: null };
  const read = readSqlProperties(sqlConfig);
  if (!read.ok) return read;
  const unused = [...read.value.keys()].find((name) => CONNECTION_SETTING.test(name));
  if (unused === undefined) return { ok: true, value: resolve(sqlConfig) };
  return refused(`${unused} in ${sqlConfig} applies only to vitrine sql server; remove it.`);
}

export function readSqlProperties(file: string | null): Outcome<ReadonlyMap<string, string>> {
  return readPropertiesFile(file, "the SQL server settings");
}

/** The settings that the SQL service validates, and shows in SHOW PROPERTIES. */
export function queryPropertiesIn(settings: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...settings].filter(([name]) => !PROCESS_SETTINGS.has(name) && !CONNECTION_SETTING.test(name)));
}

export function commandTopicOf(settings: ReadonlyMap<string, string>): string {
  return `${PREFIX}${settings.get(SERVICE_ID_SETTING)?.trim() ?? "default_"}-commands`;
}
