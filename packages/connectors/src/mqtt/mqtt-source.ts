/** Subscribes to an MQTT broker. A message is acknowledged once its record is written, so a crash loses none. */
import type {
  ConfigOf,
  Position,
  SettingDefs,
  SourceContext,
  SourceOffset,
  SourceRecord,
  SourceTask,
} from "@vitrine/connect/plugin";
import { defineSource, unsupportedSetting } from "@vitrine/connect/plugin";
import type { IPublishPacket } from "mqtt-packet";
import type { MqttConnection } from "./mqtt-connection.ts";
import { clientIdOf, MQTT_CONNECTION, onBroker, openMqtt } from "./mqtt-settings.ts";
import { filtersMatching, isValidFilter, matchesFilter } from "./topic-filters.ts";

/** Topics for which stale subscriptions are searched, per connection. */
const STALE_TOPICS_MAX = 100;

const CONFIG = {
  ...MQTT_CONNECTION,
  "mqtt.topics": {
    type: "list",
    doc: "Topic filters to subscribe to; + matches one level, # all remaining levels.",
    importance: "high",
    check: (value) => {
      const odd = value.split(",").find((filter) => !isValidFilter(filter.trim()));
      return odd === undefined ? null : `"${odd}" is not a topic filter; + and # must be whole levels, and # the last`;
    },
  },
  "kafka.topic": { type: "string", doc: "The topic to write to.", default: "mqtt", importance: "high" },
  "mqtt.qos": {
    type: "int",
    doc: "1 or 2: messages that were not written are delivered again; 0: they may be lost.",
    default: 1,
    min: 0,
    max: 2,
  },
  "mqtt.clean.session.enabled": {
    type: "boolean",
    doc: "The broker queues no messages while the connector is disconnected.",
    default: false,
  },
  "max.batch.size": {
    type: "int",
    doc: "The maximum number of messages read at once.",
    default: 1000,
    min: 1,
    max: 100_000,
    importance: "low",
  },
  "message.processor.class": unsupportedSetting("the value is the payload as bytes; use ByteArrayConverter"),
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof CONFIG>;

class MqttSourceTask implements SourceTask {
  readonly #config: Config;
  readonly #partition: Position;
  #context: SourceContext | null = null;
  #connection: MqttConnection | null = null;
  /** The session that the broker should have, from the stored offset or the last connection. */
  #session: { readonly filters: readonly string[] } | null = null;
  #isSessionStored = false;
  /** The connection of the previous poll. */
  #polled: MqttConnection | null = null;
  readonly #staleTopics = new Set<string>();
  /** Unacknowledged messages by batch. Their ids are only valid on the connection that delivered them. */
  readonly #batches: { readonly connection: MqttConnection; readonly messageIds: number[] }[] = [];

  constructor(config: Config) {
    this.#config = config;
    this.#partition = { server: URL.parse(config["mqtt.server.uri"])?.host ?? "" };
  }

  /** Subscribes at once, because the broker does not deliver what was published before. */
  async start(context: SourceContext): Promise<void> {
    this.#context = context;
    const [stored = null] = await context.offsets([this.#partition]);
    if (stored?.["session"] === this.#sessionName)
      this.#session = { filters: (stored["filters"] ?? []) as readonly string[] };
    try {
      await this.#connected();
    } catch (error) {
      if ((error as { retriable?: unknown }).retriable !== true) throw error;
      context.reportConnection((error as Error).message);
    }
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    const connection = await this.#connected();
    const isNew = connection !== this.#polled;
    this.#polled = connection;
    // An empty poll clears the connection error from the status, and is followed by `checkpoint`.
    if (isNew) return [];
    const messages = await onBroker(this.#config, () => connection.read(this.#config["max.batch.size"], signal));
    const wanted = messages.filter((message) => this.#isWanted(connection, message));
    const messageIds = messages.flatMap(({ qos, messageId }) =>
      qos > 0 && messageId !== undefined ? [messageId] : [],
    );
    const pending = this.#batches.at(-1);
    if (wanted.length > 0) this.#batches.push({ connection, messageIds });
    // Acknowledgements must be sent in the order of the messages.
    else if (pending?.connection === connection) pending.messageIds.push(...messageIds);
    else for (const messageId of messageIds) connection.acknowledge(messageId);
    const offset = this.#offset;
    return wanted.map(({ topic, payload, qos, retain, dup }): SourceRecord => ({
      topic: this.#config["kafka.topic"],
      key: { schema: { type: "string" }, value: topic },
      value: { schema: { type: "bytes" }, value: Buffer.from(payload) },
      headers: [
        { key: "mqtt.qos", value: qos },
        { key: "mqtt.retained", value: retain },
        { key: "mqtt.duplicate", value: dup },
      ],
      ...offset,
    }));
  }

  /** Stores the subscriptions even if no message arrives, so that the next task can remove them. */
  checkpoint(): SourceOffset | null {
    const isDue = !this.#isSessionStored && this.#connection !== null;
    this.#isSessionStored ||= isDue;
    return isDue ? this.#offset : null;
  }

  /** Called once for each batch, even if transforms dropped all of its records. */
  written(): void {
    const batch = this.#batches.shift();
    for (const messageId of batch?.messageIds ?? []) batch!.connection.acknowledge(messageId);
  }

  async stop(): Promise<void> {
    await this.#connection?.close();
  }

  get #offset(): SourceOffset {
    return { sourcePartition: this.#partition, sourceOffset: { session: this.#sessionName, ...this.#session } };
  }

  get #sessionName(): string {
    return this.#config["mqtt.client.id"] ?? this.#context!.connector;
  }

  /**
   * A resumed session may have subscriptions that no stored offset lists. MQTT cannot enumerate them, so a message
   * outside `mqtt.topics` is dropped and every filter that could have matched it is unsubscribed (IO72).
   */
  #isWanted(connection: MqttConnection, { topic }: IPublishPacket): boolean {
    if (!connection.isResumed || this.#config["mqtt.topics"].some((filter) => matchesFilter(filter, topic)))
      return true;
    if (this.#staleTopics.size < STALE_TOPICS_MAX && !this.#staleTopics.has(topic)) {
      this.#staleTopics.add(topic);
      this.#context!.log("info", `dropping messages on ${topic}, which is not in mqtt.topics, and unsubscribing`);
      // A failure closes the connection, which the next poll reports.
      connection.unsubscribe(filtersMatching(topic)).catch(() => undefined);
    }
    return false;
  }

  async #connected(): Promise<MqttConnection> {
    if (this.#connection?.isOpen === true) return this.#connection;
    this.#connection = null;
    const [config, context, known] = [this.#config, this.#context!, this.#session];
    const { "mqtt.topics": filters, "mqtt.clean.session.enabled": isClean } = config;
    const clientId = clientIdOf(config, context);
    const opened = await openMqtt(config, clientId, isClean);
    if (known !== null && !isClean && !opened.isResumed)
      context.log("warn", `the MQTT broker has lost the session ${clientId}; messages published meanwhile are missing`);
    const removed = opened.isResumed ? (known?.filters ?? []).filter((filter) => !filters.includes(filter)) : [];
    try {
      await onBroker(config, async () => {
        // Subscribing first leaves no gap where an old and a new filter overlap.
        await opened.subscribe(filters, config["mqtt.qos"] === 0 ? 0 : 1);
        if (removed.length > 0) await opened.unsubscribe(removed);
      });
    } catch (error) {
      await opened.close();
      throw error;
    }
    this.#session = { filters };
    this.#staleTopics.clear();
    context.reportConnection(null);
    return (this.#connection = opened);
  }
}

export const mqttSource = defineSource({
  name: "MqttSource",
  aliases: ["MqttSourceConnector", "io.confluent.connect.mqtt.MqttSourceConnector"],
  version: "1.0",
  type: "source",
  doc: "Writes the messages published on topics of an MQTT broker.",
  config: CONFIG,
  // Two subscribers would both receive every message.
  plan: () => [{}],
  task: (config) => new MqttSourceTask(config),
});
