/** Adds sources, sinks and the application's own processors, for both `Topology` and the DSL. */
import { TopologyError } from "../api/errors.ts";
import type { BuilderOptions, WithStores } from "../api/options.ts";
import type { ProcessorPlan, SinkPlan, SourcePlan } from "../core/plan.ts";
import type { StoreDefinition } from "../core/state.ts";
import type { TopologyGraph } from "../core/topology-graph.ts";
import { serdes } from "../serdes/serdes.ts";
import { shown } from "../values.ts";
import { checkedFunction, checkedOptions, checkedStore } from "./arguments.ts";
import type { KnownSerdes } from "./context.ts";

export interface NewSource extends KnownSerdes {
  readonly name: string;
  readonly label: string;
  readonly topics: readonly string[];
  readonly timestampExtractor?: unknown;
  readonly offsetReset?: SourcePlan["offsetReset"] | undefined;
  readonly isTable?: boolean;
}

export interface NewSink extends KnownSerdes {
  readonly name: string;
  readonly label: string;
  readonly topic: unknown;
  readonly partitioner?: unknown;
}

export function defaultSerdes(method: string, rest: [BuilderOptions?]): KnownSerdes {
  const options = checkedOptions(method, ["defaultKeySerde", "defaultValueSerde"], ...rest);
  return { key: options.defaultKeySerde ?? serdes.string(), value: options.defaultValueSerde ?? serdes.json() };
}

export function addSource(graph: TopologyGraph, source: NewSource): void {
  const { name, label, topics, key, value, offsetReset = null, isTable = false } = source;
  const timestampExtractor = (source.timestampExtractor ?? null) as SourcePlan["timestampExtractor"];
  graph.addNode({ kind: "source", name, label, topics, key, value, timestampExtractor, offsetReset, isTable }, []);
}

export function addSink(graph: TopologyGraph, sink: NewSink, parents: readonly string[]): void {
  const { name, label, key, value } = sink;
  if (typeof sink.topic !== "string" && typeof sink.topic !== "function")
    throw new TopologyError(`the topic of sink ${name} must be a name or a function; got ${shown(sink.topic)}`);
  const topic = sink.topic as SinkPlan["topic"];
  const partitioner = (sink.partitioner ?? null) as SinkPlan["partitioner"];
  graph.addNode({ kind: "sink", name, label, topic, key, value, partitioner }, parents);
}

/** Calls the supplier twice, as Java does: tasks that shared a processor would share its fields. */
export function checkedSupplier<T = ReturnType<ProcessorPlan["supplier"]>>(
  method: string,
  value: unknown,
  required = "process",
): () => T {
  const supplier = checkedFunction(method, "supplier", value);
  const example = `such as () => ({ ${required}(...) { ... } })`;
  const first = supplier();
  if (typeof first !== "object" || first === null || typeof Reflect.get(first, required) !== "function")
    throw new TopologyError(`the supplier of ${method}() must return an object, ${example}; got ${shown(first)}`);
  for (const name of ["init", required])
    if (Reflect.get(first, name) !== undefined) checkedFunction(method, `${name} method`, Reflect.get(first, name));
  if (first === supplier())
    throw new TopologyError(`the supplier of ${method}() must return a new object each time, ${example}`);
  return supplier as () => T;
}

/** Adds the builders among `stores` to the graph, and returns all names. */
export function addStores(graph: TopologyGraph, stores: WithStores["stores"] = []): string[] {
  for (const store of stores) if (typeof store !== "string") graph.addStore(checkedStore("stores", store));
  return stores.map((store) => (typeof store === "string" ? store : store.name));
}

/** A global store has no changelog. It is restored by processing its topic, so bad records reach the same handler. */
export function addGlobalStore(
  graph: TopologyGraph,
  store: StoreDefinition,
  source: NewSource,
  name: string,
  supplier: ProcessorPlan["supplier"],
): void {
  graph.addStore({ ...store, changelogConfigs: null }, { isGlobal: true });
  addSource(graph, source);
  graph.addNode({ kind: "processor", name, label: source.label, supplier, stores: [store.name] }, [source.name]);
}
