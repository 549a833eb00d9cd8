/** The settings of a mirror's source and target clusters, and the connections to them. */
import { type ConfigOf, type SettingDefs, unsupportedSetting } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { RetriableError } from "../retriable-error.ts";

const TLS = { importance: "low" } as const;

const CLIENT = {
  "bootstrap.servers": {
    type: "list",
    doc: "The cluster's bootstrap brokers, each as host:port; one is enough to discover the others.",
    importance: "high",
    check: (value: string) =>
      value !== "" && value.split(",").every((one) => addressOf(one) !== null) ? null : "must be host:port,host:port",
  },
  "security.protocol": {
    type: "string",
    doc: "The protocol used to connect to the brokers.",
    default: "PLAINTEXT",
    oneOf: ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"],
  },
  "sasl.mechanism": { type: "string", doc: "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER.", default: null },
  "sasl.jaas.config": {
    type: "password",
    doc: "The user and password, or the OAuth client and extensions, in the JAAS format of Kafka clients.",
    default: null,
  },
  "sasl.oauthbearer.token.endpoint.url": {
    type: "string",
    doc: "For OAUTHBEARER: the token endpoint, or the file: URL of a token.",
    default: null,
    importance: "low",
  },
  "sasl.oauthbearer.client.credentials.client.id": {
    type: "string",
    doc: "The OAuth client ID; overrides clientId in sasl.jaas.config.",
    default: null,
    importance: "low",
  },
  "sasl.oauthbearer.client.credentials.client.secret": {
    type: "password",
    doc: "The OAuth client secret; overrides clientSecret in sasl.jaas.config.",
    default: null,
    importance: "low",
  },
  "sasl.oauthbearer.scope": {
    type: "string",
    doc: "The OAuth scope to request; overrides scope in sasl.jaas.config.",
    default: null,
    importance: "low",
  },
  "ssl.truststore.location": {
    type: "string",
    doc: "A file with the CA certificate that verifies the brokers.",
    default: null,
  },
  "ssl.truststore.type": { type: "string", doc: "PEM or PKCS12.", default: "PEM", ...TLS },
  "ssl.truststore.password": { type: "password", doc: "The password of a PKCS12 truststore.", default: null, ...TLS },
  "ssl.truststore.certificates": { type: "string", doc: "The CA certificate itself, in PEM.", default: null, ...TLS },
  "ssl.keystore.type": { type: "string", doc: "PEM or PKCS12.", default: "PEM", ...TLS },
  "ssl.keystore.location": {
    type: "string",
    doc: "A file with the client's key and certificate, for mutual TLS.",
    default: null,
    ...TLS,
  },
  "ssl.keystore.password": { type: "password", doc: "The password of a PKCS12 keystore.", default: null, ...TLS },
  "ssl.key.password": { type: "password", doc: "The password of an encrypted PEM key.", default: null, ...TLS },
} as const satisfies SettingDefs;

type End = "source" | "target";
type ClusterSettings<Which extends End> = {
  readonly [Name in keyof typeof CLIENT as `${Which}.cluster.${Name}`]: (typeof CLIENT)[Name];
};

export function clusterSettings<Which extends End>(end: Which): ClusterSettings<Which> {
  const settings = Object.entries(CLIENT).map(([name, def]) => [
    `${end}.cluster.${name}`,
    { ...def, group: end === "source" ? "Source cluster" : "Target cluster" },
  ]);
  return Object.fromEntries(settings) as ClusterSettings<Which>;
}

/** The settings that all mirror connectors share: cluster aliases and topic naming. */
export const MIRROR_SETTINGS = {
  "source.cluster.alias": {
    type: "string",
    doc:
      "A short name for the source cluster; it prefixes the names of replicated topics, " +
      "unless replication.policy.class is IdentityReplicationPolicy.",
    importance: "high",
    check: checkAlias,
  },
  "target.cluster.alias": {
    type: "string",
    doc: "A short name for the target cluster; topics that came from it are not replicated back.",
    default: "target",
    importance: "high",
    check: checkAlias,
  },
  "replication.policy.class": {
    type: "class",
    doc: "DefaultReplicationPolicy: orders becomes source.orders; IdentityReplicationPolicy: topics keep their names.",
    default: "DefaultReplicationPolicy",
    check: (value) =>
      /(?:^|\.)(?:Default|Identity)ReplicationPolicy$/.test(value)
        ? null
        : "must be DefaultReplicationPolicy or IdentityReplicationPolicy",
  },
  "replication.policy.separator": {
    type: "string",
    doc: "The separator between the source alias and the topic name.",
    default: ".",
    check: (value) =>
      /^[\w.-]*$/.test(value) ? null : "may contain only letters, digits, dots, hyphens and underscores",
    importance: "low",
  },
  "replication.policy.internal.topic.separator.enabled": {
    type: "boolean",
    doc: "Uses that separator for the checkpoint and offset sync topics too.",
    default: true,
    importance: "low",
  },
  "SOURCE->TARGET.*": {
    ...unsupportedSetting(
      "this is the syntax of mm2.properties; a connector is one flow, so remove the SOURCE->TARGET. prefix",
    ),
    namePattern: /^[^.]+->(?!.*\.enabled$)/,
  },
  "SOURCE->TARGET.enabled": {
    ...unsupportedSetting("remove the SOURCE->TARGET. prefix, or stop the connector to disable its flow", "true"),
    namePattern: /^[^.]+->.*\.enabled$/,
  },
  "CLIENT.interceptor.classes": {
    ...unsupportedSetting("Java interceptors cannot run; use a transform"),
    namePattern: /^(?:(?:source|target)\.)?(?:cluster|consumer|producer)\.interceptor\.classes$/,
  },
} as const satisfies SettingDefs;

function checkAlias(value: string): string | null {
  return /^[\w-]{1,50}$/.test(value) ? null : "must have 1 to 50 letters, digits, hyphens and underscores";
}

type MirrorConfig = ConfigOf<typeof MIRROR_SETTINGS>;

export function namesOf(config: MirrorConfig) {
  // Heartbeats and internal topics need a separator even where other topics keep their names.
  const separator = config["replication.policy.separator"] || ".";
  return {
    source: config["source.cluster.alias"],
    target: config["target.cluster.alias"],
    keepsNames: config["replication.policy.class"].endsWith("IdentityReplicationPolicy"),
    separator,
    internalSeparator: config["replication.policy.internal.topic.separator.enabled"] ? separator : ".",
  };
}

/** MirrorMaker takes a consumer's setting under several prefixes; the most specific one wins. */
export const CONSUMER_SETTINGS = {
  "source.consumer.isolation.level": {
    type: "string",
    doc: "With read_uncommitted, records of open and aborted transactions are copied too.",
    default: null,
    oneOf: ["read_committed", "read_uncommitted"],
    namePattern: /^(?:source\.consumer|consumer|source\.cluster)\.isolation\.level$/,
  },
  "source.consumer.auto.offset.reset": {
    type: "string",
    doc: "Where a partition without a stored offset starts.",
    default: null,
    oneOf: ["earliest", "latest"],
    namePattern: /^(?:source\.consumer|consumer|source\.cluster)\.auto\.offset\.reset$/,
  },
} as const satisfies SettingDefs;

export function consumerOf(config: ConfigOf<typeof CONSUMER_SETTINGS>) {
  const valueOf = (name: "isolation.level" | "auto.offset.reset") =>
    ["source.consumer", "consumer", "source.cluster"]
      .map((prefix) => config[`source.consumer.${name}`].get(`${prefix}.${name}`))
      .find((value) => value !== undefined);
  return {
    isolation: valueOf("isolation.level") === "read_uncommitted" ? "uncommitted" : "committed",
    from: valueOf("auto.offset.reset") ?? "earliest",
  } as const;
}

/** Every client uses its cluster's `bootstrap.servers`. Naming the same servers again changes nothing. */
export const CLIENT_SERVERS = {
  "CLIENT.bootstrap.servers": {
    type: "list",
    doc: "Must equal the cluster's bootstrap.servers.",
    default: null,
    namePattern: /^(?:source|target)\.(?:consumer|producer|admin)\.bootstrap\.servers$/,
  },
} as const satisfies SettingDefs;

export function validateMirror(
  config: MirrorConfig & ConfigOf<typeof CLIENT_SERVERS & ClusterSettings<"source"> & ClusterSettings<"target">>,
) {
  const errors = [...config["CLIENT.bootstrap.servers"]].flatMap(([setting, servers]) => {
    const own = `${setting.startsWith("source") ? "source" : "target"}.cluster.bootstrap.servers` as const;
    const isSame = servers.some((server) => config[own].includes(server));
    return isSame ? [] : [{ setting, message: `${setting} is not supported; all clients use ${own}` }];
  });
  if (config["replication.policy.separator"] === "" && !namesOf(config).keepsNames)
    errors.push({
      setting: "replication.policy.separator",
      message:
        "replication.policy.separator is empty; to keep the topics' names, set replication.policy.class=IdentityReplicationPolicy",
    });
  return errors;
}

export const BYTES_CONVERTER = "org.apache.kafka.connect.converters.ByteArrayConverter";

function addressOf(text: string): { readonly host: string; readonly port: number } | null {
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(text) ?? [];
  return host === undefined ? null : { host: host.replaceAll(/[[\]]/g, ""), port: Number(port) };
}

/** Resolves once the cluster responds. */
export async function openCluster(end: End | "signal", config: object): Promise<KafkaEngine> {
  const { clientPropertiesOf, openKafkaEngine } = await import("@vitrine/kafka-client/network-engine");
  const value = (name: string) =>
    ownValue(config as Readonly<Record<string, unknown>>, `${end}.cluster.${name}`) ?? null;
  const servers = value("bootstrap.servers") as readonly string[];
  const settings = new Map<string, string>();
  for (const name of Object.keys(CLIENT))
    if (typeof value(name) === "string") settings.set(name, value(name) as string);
  const properties = clientPropertiesOf(settings);
  if (!properties.ok) throw new Error(`the settings of the ${end} cluster: ${properties.message}`);
  try {
    return await openKafkaEngine({
      bootstrap: servers.map((server) => addressOf(server)!),
      ...properties.value,
      software: { name: "vitrine-mirror", version: "1.0" },
    });
  } catch (error) {
    throw new RetriableError(`the ${end} cluster at ${servers.join(",")}: ${(error as Error).message}`);
  }
}
