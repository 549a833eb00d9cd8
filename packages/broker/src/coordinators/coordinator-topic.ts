/** The internal topic of one kind of coordinator. It is created on the first request for such a coordinator. */
import { errorCode, type PartitionIndex } from "@vitrine/core";
import { type MetadataImage, uncordonedBrokers } from "@vitrine/metadata";
import { ApiKey, newCreateTopicsRequest, type CreateTopicsResponse } from "@vitrine/protocol/types";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { Runtime } from "../runtime/runtime.ts";

const CREATION_TIMEOUT_MS = 10_000;

export interface CoordinatorTopicOptions {
  readonly name: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** In addition to `cleanup.policy=compact`. */
  readonly configs: Readonly<Record<string, string>>;
  /** A plural noun for log messages, such as "groups". */
  readonly label: string;
}

export class CoordinatorTopic {
  readonly #runtime: Runtime;
  readonly #channel: ControllerChannel;
  readonly #image: () => MetadataImage;
  readonly #options: CoordinatorTopicOptions;
  #isCreating = false;

  constructor(
    runtime: Runtime,
    channel: ControllerChannel,
    image: () => MetadataImage,
    options: CoordinatorTopicOptions,
  ) {
    this.#runtime = runtime;
    this.#channel = channel;
    this.#image = image;
    this.#options = options;
  }

  get name(): string {
    return this.#options.name;
  }

  /** null until the topic exists. */
  get partitionCount(): number | null {
    return this.#image().topicsByName.get(this.#options.name)?.partitions.size ?? null;
  }

  /** The partitions that this broker leads according to the metadata. Their coordinators are created a little later. */
  ledPartitions(): readonly PartitionIndex[] {
    const partitions = this.#image().topicsByName.get(this.#options.name)?.partitions ?? [];
    return [...partitions].flatMap(([index, { leader }]) => (leader === this.#runtime.config.nodeId ? [index] : []));
  }

  /** Requests the topic's creation, unless a request is in flight. Callers watch the metadata for the result. */
  createIfMissing(): void {
    const { name, partitionCount: numPartitions, configs, label } = this.#options;
    const replicationFactor = this.#replicationFactor();
    if (this.#isCreating || replicationFactor === null || this.#image().topicsByName.has(name)) return;
    this.#isCreating = true;
    const settings = { "cleanup.policy": "compact", ...configs };
    const topic = {
      name,
      numPartitions,
      replicationFactor,
      assignments: [],
      configs: Object.entries(settings).map(([key, value]) => ({ name: key, value })),
    };
    const request = newCreateTopicsRequest({ topics: [topic], timeoutMs: CREATION_TIMEOUT_MS });
    this.#channel.call(ApiKey.CreateTopics, request, CREATION_TIMEOUT_MS, (result) => {
      this.#isCreating = false;
      const response = result.ok ? (result.body as CreateTopicsResponse).topics[0] : null;
      const hasFailed = response
        ? response.errorCode !== 0 && response.errorCode !== errorCode("TOPIC_ALREADY_EXISTS")
        : true;
      if (hasFailed)
        this.#runtime.logger(
          "warn",
          `${name} could not be created: ${response?.errorMessage ?? "the controller did not respond"}; ${label} ` +
            "are unavailable until it exists",
        );
    });
  }

  /**
   * The configured factor, capped at the number of brokers. Returns null while a starting cluster has fewer brokers
   * than both that factor and the default one, because the topic would permanently have too few replicas.
   */
  #replicationFactor(): number | null {
    const { replicationFactor: wanted } = this.#options;
    const registered = this.#image().brokers.size;
    const { defaultReplicationFactor } = this.#runtime.settings;
    if (registered < Math.max(1, Math.min(wanted, defaultReplicationFactor))) return null;
    return Math.min(wanted, uncordonedBrokers(this.#image()).length);
  }
}
