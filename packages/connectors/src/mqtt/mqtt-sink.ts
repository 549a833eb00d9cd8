/** Publishes records as messages to an MQTT broker. */
import type {
  ConfigOf,
  SettingDefs,
  SinkContext,
  SinkRecord,
  SinkTask,
  TopicOffset,
  TopicPartition,
} from "@vitrine/connect/plugin";
import { defineSink } from "@vitrine/connect/plugin";
import { Deletions, NULL_VALUES_SETTING, rejectTruncate } from "../deletions.ts";
import { exactBytes, textOrBytes } from "../exact-bytes.ts";
import { FORM_SETTINGS, type FormConfig, formsOf, keyFormsOf } from "../value-forms.ts";
import type { MqttConnection } from "./mqtt-connection.ts";
import { clientIdOf, MQTT_CONNECTION, onBroker, openMqtt } from "./mqtt-settings.ts";
import { isValidTopic } from "./topic-filters.ts";

const IN_FLIGHT_MAX = 100;
/** Mosquitto accepts 20 unreleased messages by default. */
const QOS_2_IN_FLIGHT_MAX = 10;

const CONFIG = {
  ...MQTT_CONNECTION,
  "mqtt.topic": {
    type: "string",
    doc: "The MQTT topic to publish to; ${topic} and ${key} are replaced by those of the record.",
    default: "${topic}",
    importance: "high",
    check: (value) =>
      /[+#]/.test(value) ? "must not contain the wildcards + or #, which are only valid in subscriptions" : null,
  },
  "mqtt.qos": {
    type: "int",
    doc: "1 or 2: the broker acknowledges each message; 0: it may be lost.",
    default: 1,
    min: 0,
    max: 2,
  },
  "behavior.on.null.values": NULL_VALUES_SETTING,
  "mqtt.retained.enabled": {
    type: "boolean",
    doc: "The broker retains the last message of each topic for later subscribers.",
    default: false,
  },
  ...FORM_SETTINGS,
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof CONFIG>;

class MqttSinkTask implements SinkTask {
  readonly #config: Config;
  readonly #deletions: Deletions;
  readonly #isByKey: boolean;
  #context: SinkContext | null = null;
  #connection: MqttConnection | null = null;

  constructor(config: Config) {
    this.#config = config;
    this.#isByKey = config["mqtt.topic"].includes("${key}");
    // An empty message in the key's own topic is MQTT's tombstone.
    const behavior = config["behavior.on.null.values"] ?? (this.#isByKey ? "write" : null);
    this.#deletions = new Deletions(behavior, "write (an empty message) or ignore, or put ${key} into mqtt.topic");
  }

  /** Connects at once, so that an unreachable broker shows in the status before the first record. */
  async start(context: SinkContext): Promise<void> {
    this.#context = context;
    await this.#connected().catch((error: Error & { retriable?: boolean }) => {
      if (error.retriable !== true) throw error;
      context.reportConnection(error.message);
    });
  }

  open(partitions: readonly TopicPartition[]): void {
    this.#deletions.forget(partitions);
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    const qos = this.#config["mqtt.qos"] as 0 | 1 | 2;
    const retain = this.#config["mqtt.retained.enabled"];
    const messages: { readonly topic: string; readonly payload: Buffer }[] = [];
    const rejected: { readonly record: SinkRecord; readonly error: Error }[] = [];
    this.#deletions.observe(records);
    for (const record of records) {
      if (this.#deletions.isOmitted(record)) continue;
      try {
        if (this.#isByKey || record.value.value === null) rejectTruncate(record);
        // Without a key, a null value deletes nothing.
        if (record.key.value !== null) this.#deletions.check(record);
        const payload = exactBytes(record.value, formsOf(this.#config));
        messages.push({ topic: topicOf(this.#config["mqtt.topic"], record, this.#config), payload });
      } catch (error) {
        rejected.push({ record, error: error as Error });
      }
    }
    const connection = await this.#connected();
    const inFlightMax = qos === 2 ? QOS_2_IN_FLIGHT_MAX : IN_FLIGHT_MAX;
    for (let from = 0; from < messages.length; from += inFlightMax)
      await onBroker(this.#config, async () => {
        const sent = messages.slice(from, from + inFlightMax);
        await Promise.all(sent.map(({ topic, payload }) => connection.publish(topic, payload, qos, retain)));
      });
    // Reported last, so that a retry of the batch does not report them twice.
    for (const { record, error } of rejected) await this.#context!.report(record, error);
  }

  commit(offsets: readonly TopicOffset[]): readonly TopicOffset[] {
    return this.#deletions.committable(offsets);
  }

  async stop(): Promise<void> {
    await this.#connection?.close();
  }

  async #connected(): Promise<MqttConnection> {
    if (this.#connection?.isOpen === true) return this.#connection;
    const [config, context] = [this.#config, this.#context!];
    this.#connection = await openMqtt(config, clientIdOf(config, context), true);
    context.reportConnection(null);
    return this.#connection;
  }
}

function topicOf(template: string, record: SinkRecord, config: FormConfig): string {
  const topic = template.replaceAll(/\$\{(topic|key)\}/g, (_placeholder, name) => {
    const text = name === "topic" ? record.topic : textOrBytes(exactBytes(record.key, keyFormsOf(config)));
    if (typeof text === "string") return text;
    throw new Error(`the key 0x${text.toString("hex", 0, 50)} is not UTF-8, which an MQTT topic requires`);
  });
  // Brokers reserve topics that start with $, and discard messages for them.
  const isReserved = topic.startsWith("$") && template.startsWith("${");
  if (isValidTopic(topic) && !isReserved) return topic;
  throw new Error(`${JSON.stringify(topic.slice(0, 100))} is not a valid MQTT topic to publish to`);
}

export const mqttSink = defineSink({
  name: "MqttSink",
  aliases: ["MqttSinkConnector", "io.confluent.connect.mqtt.MqttSinkConnector"],
  version: "1.0",
  type: "sink",
  doc: "Publishes records to topics of an MQTT broker.",
  config: CONFIG,
  task: (config) => new MqttSinkTask(config),
});
