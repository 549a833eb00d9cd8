/** Connection settings of both MQTT connectors, named as in Confluent's. */
import type { ConfigOf, SettingDefs } from "@vitrine/connect/plugin";
import { unsupportedSetting } from "@vitrine/connect/plugin";
import { unescape } from "node:querystring";
import { RetriableError } from "../retriable-error.ts";
import type { MqttConnection } from "./mqtt-connection.ts";

const parseUri = (uri: string) => URL.parse(uri.replace(/^tcp:/i, "mqtt:").replace(/^(?:ssl|tls):/i, "mqtts:"));

function checkUri(value: string): string | null {
  const url = parseUri(value);
  if (url === null || !/^mqtts?:$/.test(url.protocol) || !/^[^,]+$/.test(url.hostname))
    return "must be one URI of the form mqtt://host:port or mqtts://host:port";
  // Over TCP the usual WebSocket path has no meaning, but other tools take a path for a topic.
  const rest = url.pathname.replace(/^\/(?:mqtt)?$/, "") + url.search + url.hash;
  return rest === "" ? null : `${rest} is not supported in the URI; use the mqtt.* settings`;
}

export const MQTT_CONNECTION = {
  "mqtt.server.uri": {
    type: "string",
    doc: "The broker: mqtt://host:1883, or mqtts:// for TLS.",
    importance: "high",
    check: checkUri,
  },
  "mqtt.username": { type: "string", doc: "The user to connect as.", default: null },
  "mqtt.password": { type: "password", doc: "The password of that user.", default: null },
  "mqtt.client.id": {
    type: "string",
    doc: "The client id, to which the task number is appended; by default vitrine-CONNECTOR. No two connectors may share one.",
    default: null,
  },
  "mqtt.connect.timeout.seconds": {
    type: "int",
    doc: "The connection timeout.",
    default: 30,
    min: 1,
    max: 600,
    importance: "low",
  },
  "mqtt.keepalive.interval.seconds": {
    type: "int",
    doc: "The connection is reopened when the broker is silent for one and a half times this long.",
    default: 60,
    min: 1,
    max: 3600,
    importance: "low",
  },
  "mqtt.ssl.trust.store.path": unsupportedSetting("start the worker with the CA certificate in NODE_EXTRA_CA_CERTS"),
  "mqtt.ssl.key.store.path": unsupportedSetting("authenticate with mqtt.username and mqtt.password"),
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof MQTT_CONNECTION>;

export interface TaskName {
  readonly connector: string;
  readonly task: number;
}

/** Stored sessions and broker ACLs depend on the client id, so its form must not change (IO73). */
export function clientIdOf(config: Config, { connector, task }: TaskName): string {
  return `${config["mqtt.client.id"] ?? `vitrine-${connector}`}-${task}`;
}

export async function openMqtt(config: Config, clientId: string, isClean: boolean): Promise<MqttConnection> {
  const { MqttConnection: Connection } = await import("./mqtt-connection.ts");
  const url = parseUri(config["mqtt.server.uri"])!;
  return onBroker(config, () =>
    Connection.open({
      url: url.href,
      username: config["mqtt.username"] ?? (unescape(url.username) || null),
      password: config["mqtt.password"] ?? (unescape(url.password) || null),
      clientId,
      isClean,
      keepaliveS: config["mqtt.keepalive.interval.seconds"],
      timeoutMs: config["mqtt.connect.timeout.seconds"] * 1000,
    }),
  );
}

/** Adds the broker's address to connection errors, and marks the transient ones as retriable. */
export async function onBroker<T>({ "mqtt.server.uri": uri }: Config, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const { message, isTransient = false } = error as Error & { isTransient?: boolean };
    const text = `the MQTT broker at ${URL.parse(uri)?.host ?? uri}: ${message}`;
    throw isTransient ? new RetriableError(text) : new Error(text, { cause: error });
  }
}
