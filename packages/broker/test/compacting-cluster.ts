/** A test cluster with a compacted topic, and the gateway's part of "compact now" in virtual time. */
import type { CompactProgress, CompactReply } from "../../api/src/index.ts";
import type { ActionChange, NodeId } from "@vitrine/core";
import type { CallOptions, Engine, PartitionInfo } from "@vitrine/kafka-client/engine";
import { readRecords } from "@vitrine/protocol";
import { ApiKey, type DeleteRecordsRequest, newIncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import { compactTopic } from "../../operations/src/topics/compact-topic.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient, type TopicOptions } from "./test-client.ts";

export const NODES = [1, 2, 3];
export const bytesOf = (text: string | null) => (text === null ? null : new TextEncoder().encode(text));
const textOf = (bytes: Uint8Array | null) => bytes && new TextDecoder().decode(bytes);

export class CompactingCluster {
  readonly cluster: SmallCluster;
  readonly client: TestClient;
  readonly audited: ActionChange[] = [];
  readonly progress: CompactProgress[] = [];
  /** These brokers get requests without their tags, so they compact nothing and return no result. */
  readonly withoutResult = new Set<NodeId>();

  /** Creates the topic "t". By default its only partition is led by broker 1. */
  constructor(
    { configs, ...shape }: TopicOptions = {},
    cluster = new SmallCluster({ "transaction.state.log.num.partitions": "1" }),
  ) {
    this.cluster = cluster;
    this.client = new TestClient(cluster);
    const placement = shape.partitions ? shape : { replicas: NODES, ...shape };
    this.client.createTopic("t", { ...placement, configs: { "cleanup.policy": "compact", ...configs } });
  }

  get wallMs(): number {
    return 1_700_000_000_000 + Math.floor(this.cluster.nowMs);
  }

  /** Writes one batch of records such as `a=1`. A key alone is a tombstone. */
  write(records: string, options: Parameters<TestClient["produce"]>[2] = {}): void {
    const batch = records.split(" ").map((record) => {
      const [key, value = null] = record.split("=");
      return { key: bytesOf(key!), value: bytesOf(value), timestampMs: this.wallMs };
    });
    const { error } = this.client.produce("t", batch, options);
    if (error !== "NONE") throw new Error(`${records} was not written: ${error}`);
  }

  /** Changes a setting of the topic, or of all brokers. It returns before every broker has the change. */
  configure(name: string, value: number | string, of: "topic" | "brokers" = "topic"): void {
    const resource = of === "topic" ? { resourceType: 2, resourceName: "t" } : { resourceType: 4, resourceName: "" };
    const configs = [{ name, configOperation: 0, value: String(value) }];
    const request = newIncrementalAlterConfigsRequest({ resources: [{ ...resource, configs }] });
    const { responses } = this.client.call(this.cluster.controllerId, ApiKey.IncrementalAlterConfigs, 1, request);
    if (responses[0]!.errorCode !== 0) throw new Error(responses[0]!.errorMessage!);
  }

  /** The records on a broker's disk, such as `a=1@0`, without transaction markers. */
  stored(broker: NodeId): string[] {
    const { descriptor, logStartOffset } = this.client.logOf("t", broker);
    const { batches } = this.cluster.nodes.get(broker)!.store.disk.committed.logs.get(descriptor.key)!;
    return batches
      .flatMap(({ meta, bytes }) => (meta.isControl ? [] : readRecords(bytes)))
      .filter(({ offset }) => offset >= logStartOffset)
      .map(({ key, value, offset }) => `${textOf(key)}=${textOf(value)}@${offset}`);
  }

  compact(): Promise<CompactReply> {
    const { image } = this.cluster.broker(this.cluster.controllerId);
    const partitions = Array.from(image.topicsByName.get("t")!.partitions, ([partition, { leader, replicas }]) => ({
      partition,
      leader,
      replicas,
    }));
    const engine = {
      metadataPosition: () => image,
      broker: (id: NodeId) => image.brokers.get(id),
      noteAction: (_action: string, changes: readonly ActionChange[]) => this.audited.push(...changes),
      call: (_apiKey: number, body: DeleteRecordsRequest, options: CallOptions) => this.#call(body, options),
    };
    const onProgress = (progress: CompactProgress) => this.progress.push(progress);
    return compactTopic(engine as unknown as Engine, "t", partitions as unknown as PartitionInfo[], onProgress);
  }

  #call(body: DeleteRecordsRequest, { to, timeoutMs }: CallOptions) {
    const { node } = to as { node: NodeId };
    const { alive, frozen } = this.cluster.nodes.get(node)!;
    if (frozen) this.cluster.pass(timeoutMs);
    if (!alive) return { ok: false, reason: frozen ? "timeout" : "refused" };
    const request = this.withoutResult.has(node) ? { ...body, unknownTags: [] } : body;
    return { ok: true, body: this.client.call(node, ApiKey.DeleteRecords, 2, request) };
  }
}
