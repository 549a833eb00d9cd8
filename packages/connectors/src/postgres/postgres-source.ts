/** Change data capture from PostgreSQL, with the settings and records of Debezium's connector. */
import { type SettingFault, defineSource } from "@vitrine/connect/plugin";
import { withoutStaleExactValues } from "../jdbc/exact-values.ts";
import { typeHeader } from "../jdbc/type-headers.ts";
import { cleanUp } from "./clean-up.ts";
import { postProcessorErrors } from "./large-values/settings.ts";
import { snapshotSelects } from "./records/capture-rules.ts";
import { maskOf } from "./records/column-masks.ts";
import { listFilter } from "./records/name-lists.ts";
import { PostgresSourceTask } from "./postgres-task.ts";
import { replicaErrors, withReplicaSettings } from "./replica-settings.ts";
import { POSTGRES_SETTINGS, type PostgresSourceConfig, topicPart, topicPrefix } from "./settings.ts";

const DROPS_ON_STOP =
  "slot.drop.on.stop=true would lose changes at each restart; remove it, since deleting the connector drops its slot";

function validate(config: PostgresSourceConfig): SettingFault[] {
  const attempt = (setting: string, check: () => unknown): SettingFault[] => {
    try {
      check();
      return [];
    } catch (error) {
      return [{ setting, message: (error as Error).message }];
    }
  };
  const database = config["database.dbname"];
  const isIncluded = listFilter(config["database.include.list"], config["database.exclude.list"])(database);
  const excluded = `database.include.list or database.exclude.list excludes the database ${database}; remove the list`;
  const prefix = topicPrefix(config);
  const prefixProblem = prefix === "" ? "is required" : topicPart(prefix);
  return [
    ...(prefixProblem === null ? [] : [{ setting: "topic.prefix", message: `topic.prefix ${prefixProblem}` }]),
    ...[...config["column.mask.with.N.chars"].keys()].flatMap((setting) => attempt(setting, () => maskOf(setting))),
    ...attempt("snapshot.select.statement.overrides", () => snapshotSelects(config)),
    ...replicaErrors(config),
    ...postProcessorErrors(config),
    ...(/^true$/i.test(config["slot.drop.on.stop"]) ? [{ setting: "slot.drop.on.stop", message: DROPS_ON_STOP }] : []),
    ...(isIncluded ? [] : [{ setting: "database.dbname", message: excluded }]),
  ];
}

export const postgresSource = defineSource({
  name: "PostgresConnector",
  aliases: ["PostgresSource", "io.debezium.connector.postgresql.PostgresConnector"],
  version: "1.0",
  type: "source",
  schemaHeader: typeHeader,
  converterDefaults: {
    "decimal.handling.mode": { "decimal.format": "BASE64" },
    "time.precision.mode": { "time.format": "NUMERIC" },
    // Readers recognize a placeholder by its bytes, and converters know only the default one.
    "unavailable.value.placeholder": { "decimal.format": "BASE64", "time.format": "NUMERIC" },
  },
  afterTransforms: withoutStaleExactValues,
  doc: "Captures every row change in PostgreSQL, as Debezium does.",
  config: POSTGRES_SETTINGS,
  validate,
  cleanUp,
  // The log has one order.
  plan: () => [{}],
  task: (config) => new PostgresSourceTask(withReplicaSettings(config)),
});
