import type { BuilderOptions, Consumed, Produced, WithStores } from "./api/options.ts";
import type { ProcessorSupplier } from "./api/processor.ts";
import type { TopicNameExtractor } from "./api/record.ts";
import type { StoreBuilder } from "./api/stores.ts";
import { TopologyGraph } from "./core/topology-graph.ts";
import { registerGraph } from "./core/topology-registry.ts";
import { checkedNames, checkedOptions, checkedStore, SOURCE_OPTIONS } from "./dsl/arguments.ts";
import type { KnownSerdes, OptionalSerdes } from "./dsl/context.ts";
import { describeGraph } from "./dsl/describe.ts";
import { addGlobalStore, addSink, addSource, addStores, checkedSupplier, defaultSerdes } from "./dsl/nodes.ts";

type Names = string | readonly string[];

/** A graph of sources, processors and sinks. Build it with these methods, with `StreamsBuilder`, or with both. */
export class Topology {
  readonly #graph = new TopologyGraph();
  readonly #defaults: KnownSerdes;

  constructor(...rest: [options?: BuilderOptions]) {
    this.#defaults = defaultSerdes("Topology", rest);
    registerGraph(this, this.#graph);
  }

  addSource<K, V>(name: string, topics: Names, ...rest: [options?: Omit<Consumed<K, V>, "name">]): this {
    const options = checkedOptions("addSource", SOURCE_OPTIONS, ...rest);
    const source = { name, label: "source", topics: checkedNames("addSource", "topic", topics) };
    addSource(this.#graph, { ...options, ...this.#serdes(options), ...source });
    return this;
  }

  addProcessor<KIn, VIn, KOut, VOut>(
    name: string,
    supplier: ProcessorSupplier<KIn, VIn, KOut, VOut>,
    parents: Names,
    ...rest: [options?: Omit<WithStores, "name">]
  ): this {
    const create = checkedSupplier("addProcessor", supplier);
    const stores = addStores(this.#graph, checkedOptions("addProcessor", ["stores"], ...rest).stores);
    const node = { kind: "processor", name, label: "process", supplier: create, stores } as const;
    this.#graph.addNode({ ...node, timeRole: "sets-timestamps" }, checkedNames("addProcessor", "parent", parents));
    return this;
  }

  addSink<K, V>(
    name: string,
    topic: string | TopicNameExtractor<K, V>,
    parents: Names,
    ...rest: [options?: Omit<Produced<K, V>, "name">]
  ): this {
    const options = checkedOptions("addSink", ["key", "value", "partitioner"], ...rest);
    const sink = { ...options, ...this.#serdes(options), name, label: "sink", topic };
    addSink(this.#graph, sink, checkedNames("addSink", "parent", parents));
    return this;
  }

  addStateStore(store: StoreBuilder, ...processorNames: string[]): this {
    this.#graph.addStore(checkedStore("addStateStore", store));
    for (const processor of processorNames) this.#graph.connectStore(processor, store.name);
    return this;
  }

  connectProcessorAndStateStores(processorName: string, ...storeNames: string[]): this {
    for (const store of checkedNames("connectProcessorAndStateStores", "store", storeNames))
      this.#graph.connectStore(processorName, store);
    return this;
  }

  /** Every instance fills the store from all partitions of the topic. Any processor can read it without listing it. */
  addGlobalStore<K, V>(
    store: StoreBuilder,
    sourceName: string,
    topic: string,
    processorName: string,
    supplier: ProcessorSupplier<K, V, never, never>,
    ...rest: [options?: Omit<Consumed<K, V>, "name" | "offsetReset">]
  ): this {
    const definition = checkedStore("addGlobalStore", store);
    const options = checkedOptions("addGlobalStore", ["key", "value", "timestampExtractor"], ...rest);
    const source = { ...options, ...this.#serdes(options), name: sourceName, label: "globalStore", topics: [topic] };
    addGlobalStore(this.#graph, definition, source, processorName, checkedSupplier("addGlobalStore", supplier));
    return this;
  }

  /** The same text as Java's `describe().toString()`. */
  describe(): string {
    return describeGraph(this.#graph);
  }

  #serdes({ key, value }: OptionalSerdes): KnownSerdes {
    return { key: key ?? this.#defaults.key, value: value ?? this.#defaults.value };
  }
}
