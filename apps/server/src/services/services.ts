/** The table of services. Ports, log files, the start-up summary, `status` and `exec` are derived from it. No I/O. */
import type { ServerOptions } from "../server-options.ts";
import { commandTopicOf } from "../sql/sql-properties.ts";

export interface Service {
  /** The key in the ready file and in `/services/NAME`. */
  readonly name: "schema_registry" | "connect" | "ksql";
  /** The name in messages. */
  readonly title: string;
  /** The short name in the start-up summary. */
  readonly label: string;
  /** The environment variable in which `vitrine exec` passes its URL. */
  readonly urlVariable: string;
  /** Added to the gateway's port. */
  readonly portOffset: number;
  /** The module that calls `runService`. It must be an entry in `apps/vitrine/src/build.ts`. */
  readonly entry: URL;
  readonly configFile?: (options: ServerOptions) => string | null;
  /** If this topic exists, the service may have work to resume, so it starts with the cluster instead of on demand. */
  readonly workTopic?: (config: ReadonlyMap<string, string>) => string;
  readonly semiSpaceMib?: number;
  readonly supportsHttp2?: true;
  readonly supportsReadOnly?: true;
}

/** Each service is listed after those that it calls. */
export const SERVICES: readonly Service[] = [
  {
    name: "schema_registry",
    title: "Schema Registry",
    label: "Schemas",
    urlVariable: "SCHEMA_REGISTRY_URL",
    portOffset: 1,
    entry: new URL("./schema-registry-main.ts", import.meta.url),
    supportsReadOnly: true,
  },
  {
    name: "connect",
    title: "Kafka Connect",
    label: "Connect",
    urlVariable: "CONNECT_URL",
    portOffset: 3,
    entry: new URL("./connect-main.ts", import.meta.url),
    configFile: (options) => options.connectConfig,
    workTopic: (config) => config.get("config.storage.topic") ?? "connect-configs",
    // With the default size, the garbage collector spent a fifth of the worker's time copying in-flight records.
    semiSpaceMib: 64,
  },
  {
    name: "ksql",
    title: "SQL",
    label: "SQL",
    urlVariable: "KSQL_URL",
    portOffset: 8,
    entry: new URL("./sql-main.ts", import.meta.url),
    configFile: (options) => options.sqlConfig,
    workTopic: commandTopicOf,
    semiSpaceMib: 64,
    supportsHttp2: true,
    supportsReadOnly: true,
  },
];

/** The URL of each service; null if its port was unavailable. */
export type ServiceAddresses = Readonly<Partial<Record<Service["name"], string | null>>>;

export const logNameOf = ({ name }: Service): string => name.replaceAll("_", "-");

/** The services that have a URL. */
export function availableServices(addresses: ServiceAddresses): (Service & { readonly url: string })[] {
  return SERVICES.map((service) => ({ ...service, url: addresses[service.name] ?? "" })).filter(
    ({ url }) => url !== "",
  );
}
