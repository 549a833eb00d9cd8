/** Sends a stream through an internal topic, so that all records of a key reach the same task. */
import { TopologyError } from "../api/errors.ts";
import type { Flow, KnownSerdes, OptionalSerdes, Stream } from "./context.ts";
import { addSink, addSource } from "./nodes.ts";

const SUFFIX = "-repartition";
const GENERATED_NAME = /^KSTREAM.*-\d{10}$/;

interface RepartitionOptions extends OptionalSerdes {
  readonly partitioner?: unknown;
  readonly numberOfPartitions?: number | undefined;
}

export interface InternalTopic extends KnownSerdes, Omit<RepartitionOptions, "key" | "value"> {
  /** Without the application id. */
  readonly topic: string;
  readonly sinkName: string;
  readonly sourceName: string;
  readonly isTable?: boolean;
}

/** Adds a sink after `parents`, and a source that reads the same internal topic. */
export function addInternalTopic({ context }: Pick<Flow, "context">, parents: string[], spec: InternalTopic): void {
  const { graph } = context;
  const { topic } = spec;
  graph.repartitionTopics.set(topic, spec.numberOfPartitions ?? null);
  addSink(graph, { ...spec, name: spec.sinkName, label: "repartition" }, parents);
  addSource(graph, { ...spec, name: spec.sourceName, label: "repartition", topics: [topic] });
}

/** The source node of `topic` if `flow` is already written to it, or null if the topic is new. */
export function existingSource({ context, node }: Flow, topic: string): string | null {
  const { nodes, repartitionTopics } = context.graph;
  if (!repartitionTopics.has(topic)) return null;
  const writer = nodes.values().find((sink) => sink.kind === "sink" && sink.topic === topic)!.parents[0]!;
  if (writer !== node && nodes.get(writer)!.parents[0] !== node)
    throw new TopologyError(`two streams would share the topic ${topic}; give each grouping or join its own "name"`);
  return nodes.values().find((source) => source.kind === "source" && source.topics.includes(topic))!.name;
}

/**
 * Always repartitions, through the topic `PREFIX-repartition`; callers check `needsRepartition`. A second call with the
 * same stream and prefix shares the topic. Records without a key are dropped, unless `keepNullKeys` is called later.
 */
export function repartition(stream: Stream, prefix: string, options: RepartitionOptions = {}): Stream {
  const { context } = stream;
  const topic = prefix.endsWith(SUFFIX) ? prefix : prefix + SUFFIX;
  const base = GENERATED_NAME.test(prefix) ? null : topic;
  const sinkName = context.nodeName("KSTREAM-SINK-", base, "-sink");
  const filterName = context.nodeName("KSTREAM-FILTER-", base, "-filter");
  const sourceName = context.nodeName("KSTREAM-SOURCE-", base, "-source");
  const existing = existingSource(stream, topic);
  if (existing === null) {
    context.addProcessor({
      name: filterName,
      label: "filter null keys",
      parents: [stream.node],
      create() {
        const keepsNullKeys = context.nullKeyPassers.has(filterName);
        return {
          process(record, operator) {
            if (record.key !== null || keepsNullKeys) operator.emit(record);
            else operator.drop("null_key");
          },
        };
      },
    });
    const serdes = context.serdes(options, stream);
    const { partitioner, numberOfPartitions } = options;
    addInternalTopic(stream, [filterName], { ...serdes, topic, sinkName, sourceName, partitioner, numberOfPartitions });
  }
  const key = options.key ?? stream.key;
  return { context, node: existing ?? sourceName, key, value: options.value ?? stream.value, needsRepartition: false };
}
