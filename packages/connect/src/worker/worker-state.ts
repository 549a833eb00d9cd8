/** The three internal topics that workers share, and the state read from them. */
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Producer, ProducerRecord } from "@vitrine/kafka-client";
import { ApacheWorkers, SESSION_KEY } from "../cluster/apache-workers.ts";
import { ConnectorTable, type Restart } from "../cluster/connector-table.ts";
import { OffsetTable } from "../cluster/offset-table.ts";
import type { StateRecord } from "../cluster/state-record.ts";
import { StatusTable } from "../cluster/status-table.ts";
import { jsonOf, parseJson } from "../values/json-value.ts";
import { offsetKey } from "../values/offset-key.ts";
import type { Position } from "../plugin/record.ts";
import { StateTopic, type TextRecord } from "./state-topic.ts";
import type { WorkerConfig } from "./worker-settings.ts";

export interface WorkerStateOptions {
  readonly engine: Engine;
  readonly producer: Producer;
  readonly closing: AbortSignal;
  readonly config: WorkerConfig;
  /** Whether the settings name the config topic. */
  readonly isTopicNamed: boolean;
  /** Called when the connector table or the presence of Apache Kafka's workers changes. */
  readonly changed: () => void;
  /** Called when one of Apache Kafka's workers reports that it holds a connector with the name of one of ours. */
  readonly apacheStatus: () => void;
  readonly restart: (restart: Restart) => void;
  readonly warn: (message: string) => void;
}

export interface WorkerState {
  readonly apacheWorkers: ApacheWorkers;
  readonly connectors: ConnectorTable;
  readonly statuses: StatusTable;
  readonly offsets: OffsetTable;
  /** Writes wait for this worker to read the records back, and reject with a KafkaError. */
  writeConnectors(records: readonly StateRecord[]): Promise<void>;
  writeStatuses(records: readonly StateRecord[]): Promise<void>;
  /** A null offset deletes the partition's entry. */
  writeOffsets(connector: string, offsets: readonly (readonly [Position, Position | null])[]): Promise<void>;
  /** The records for writing offsets in a task's transaction. */
  offsetRecords(
    connector: string,
    offsets: readonly (readonly [Position, Position])[],
  ): Promise<readonly ProducerRecord[]>;
  /** Resolves when `offsets` reflects all earlier writes. */
  untilOffsetsRead(): Promise<void>;
}

const COMPACTED = { "cleanup.policy": "compact" };

/** Resolves after all three topics are replayed. */
export async function openWorkerState(options: WorkerStateOptions): Promise<WorkerState> {
  const { config, isTopicNamed, changed, apacheStatus, restart, ...common } = options;
  const apacheWorkers = new ApacheWorkers();
  const [connectors, statuses] = [new ConnectorTable(), new StatusTable()];
  const offsets = new OffsetTable({ parse: parseJson, keyOf: offsetKey });
  const replicationFactor = config["storage.replication.factor"];
  const spec = (name: string, partitions: number) => ({ name, partitions, replicationFactor, configs: COMPACTED });
  const [configTopic, statusTopic, offsetTopic] = await Promise.all([
    StateTopic.open({
      ...common,
      topic: spec(config["config.storage.topic"], 1),
      apply(record, offset, isLive) {
        if (record.key === SESSION_KEY) apacheWorkers.applySessionKey(parsed(record), isLive || !isTopicNamed);
        const request = connectors.apply(record.key, parsed(record), offset);
        if (request !== null && isLive) restart(request);
      },
      clear: () => connectors.clear(),
      changed,
    }),
    StateTopic.open({
      ...common,
      topic: spec(config["status.storage.topic"], config["status.storage.partitions"]),
      apply(record, _offset, isLive) {
        const held = statuses.apply(record.key, parsed(record));
        if (isLive && held !== null && connectors.row(held) !== undefined) apacheStatus();
      },
      clear: () => statuses.clear(),
      changed: () => undefined,
    }),
    StateTopic.open({
      ...common,
      topic: spec(config["offset.storage.topic"], config["offset.storage.partitions"]),
      apply: ({ key, value }) => offsets.apply(key, value),
      clear: () => offsets.clear(),
      changed: () => undefined,
    }),
  ]);
  const offsetRecords = (connector: string, all: readonly (readonly [Position, Position | null])[]) =>
    all.map(([partition, offset]): TextRecord => ({
      key: offsets.keyText(connector, partition),
      value: offset === null ? null : jsonOf(offset),
    }));
  const partitions = configTopic.info?.partitions.length ?? 1;
  if (partitions !== 1)
    throw new Error(
      `the topic ${config["config.storage.topic"]} has ${partitions} partitions, but the config topic must have ` +
        "exactly one to keep changes in order; set config.storage.topic to another topic",
    );
  return {
    apacheWorkers,
    connectors,
    statuses,
    offsets,
    writeConnectors: (records) => configTopic.write(records.map(textRecord)),
    writeStatuses: (records) => statusTopic.write(records.map(textRecord)),
    writeOffsets: (connector, all) => offsetTopic.write(offsetRecords(connector, all)),
    offsetRecords: (connector, all) => offsetTopic.producerRecords(offsetRecords(connector, all)),
    untilOffsetsRead: () => offsetTopic.readToEnd(),
  };
}

function textRecord({ key, value }: StateRecord): TextRecord {
  return { key, value: value === null ? null : JSON.stringify(value) };
}

/** Returns undefined for invalid JSON. */
function parsed({ value }: TextRecord): unknown {
  if (value === null) return null;
  try {
    return JSON.parse(value);
  } catch {
    return undefined;
  }
}
