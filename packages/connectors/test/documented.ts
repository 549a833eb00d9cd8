/** The configurations of the manual, so that tests run what people copy. */
import { readFileSync } from "node:fs";

const MANUAL = new URL("../../../apps/docs/connect/", import.meta.url);

export type Configuration = Readonly<Record<string, string>>;

/** Each ```json block that names a `connector.class`, from the connectors' pages, in the order of each page. */
export function documentedConfigurations(): Configuration[] {
  const text = ["connectors.md", "databases.md"].map((name) => readFileSync(new URL(name, MANUAL), "utf8"));
  return [...text.join("\n").matchAll(/```json\n([\s\S]*?)```/g)]
    .map(([, block]) => JSON.parse(block!) as Configuration)
    .filter((configuration) => "connector.class" in configuration);
}

/** Settings that belong to Connect and not to the connector. */
const OF_CONNECT =
  /^(?:connector\.class|tasks\.max|topics|topics\.regex|(?:key|value|header)\.converter.*|errors\..*|transforms.*)$/;

/**
 * The connector's own settings of the first configuration in the manual with this class, with others in their place.
 */
export function documented(connectorClass: string, others: Configuration = {}): Configuration {
  const found = documentedConfigurations().find((configuration) => configuration["connector.class"] === connectorClass);
  if (found === undefined) throw new Error(`the manual has no configuration for ${connectorClass}`);
  return { ...ownSettings(found), ...others };
}

export function ownSettings(configuration: Configuration): Configuration {
  return Object.fromEntries(Object.entries(configuration).filter(([name]) => !OF_CONNECT.test(name)));
}
