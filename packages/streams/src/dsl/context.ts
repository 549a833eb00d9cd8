/**
 * The DSL's internals. Each operator is a function that takes descriptors (`Stream`, `Table`), adds its nodes to the
 * graph at once, and returns a new descriptor. The public objects are facades that check arguments and call these
 * functions. They create each other through `BuildContext.facades`, so no module has to import another's class.
 */
import type { KStream, KTable } from "../api/dsl.ts";
import { TopologyError } from "../api/errors.ts";
import type { Serde } from "../api/serde.ts";
import type { ValueAndTimestamp } from "../api/stores.ts";
import type { BuiltInProcessor, Operator } from "../core/operator.ts";
import type { ProcessorPlan } from "../core/plan.ts";
import type { TopologyGraph } from "../core/topology-graph.ts";

export interface KnownSerdes {
  readonly key: Serde<unknown>;
  readonly value: Serde<unknown>;
}

/** Null or undefined where a serde is neither given nor inherited. */
export interface OptionalSerdes {
  readonly key?: Serde<unknown> | null | undefined;
  readonly value?: Serde<unknown> | null | undefined;
}

/** The output of a node. A serde is null after an operator that may have changed the type. */
export interface Flow {
  readonly context: BuildContext;
  readonly node: string;
  readonly key: Serde<unknown> | null;
  readonly value: Serde<unknown> | null;
}

export interface Stream extends Flow {
  /** The key may have changed, so a stateful operator must call `repartition` first. */
  readonly needsRepartition: boolean;
}

/** Its node emits `Change` values. A source table gets a store only when a downstream operator needs one. */
export interface Table extends Flow {
  readonly queryableName: string | null;
  /** Whether its updates come from a versioned store, so that downstream operators must respect `isLatest`. */
  readonly isVersioned: boolean;
  /** How long after its end a window closes; null if the table is not windowed. */
  readonly graceMs: number | null;
  /** How far the timestamp of a window's result can be before the window's end. */
  readonly windowSizeMs?: number | undefined;
  /** Makes changes carry old values. Without `mayMaterialize`, returns false if that would need a new store. */
  enableOldValues(mayMaterialize: boolean): boolean;
  /** For lookups by key. It materializes the table, or the one that it is computed from. */
  view(): TableView;
}

export interface TableView {
  /** The reading node must be connected to these. Empty for a global table. */
  readonly stores: readonly string[];
  /** How far back `get` honours `asOfMs`; null if it ignores it. */
  readonly historyRetentionMs: number | null;
  /** Call it in the reading processor's `init`. */
  open(operator: Operator): ValueGetter;
}

export interface ValueGetter {
  get(key: unknown, asOfMs?: number): ValueAndTimestamp<unknown> | null;
  close?(): void;
}

export interface Facades {
  stream<K, V>(stream: Stream): KStream<K, V>;
  table<K, V>(table: Table): KTable<K, V>;
}

export interface NewProcessor<KIn, VIn, KOut, VOut> extends Pick<
  ProcessorPlan,
  "timeRole" | "holdsRecords" | "dependsOnOrder" | "timeGroup"
> {
  readonly name: string;
  readonly label: string;
  readonly parents: readonly string[];
  readonly stores?: readonly string[];
  /** Called when a task starts, so it sees what later operators have requested, such as old values. */
  readonly create: () => BuiltInProcessor<KIn, VIn, KOut, VOut>;
}

export class BuildContext {
  readonly graph: TopologyGraph;
  readonly defaults: KnownSerdes;
  readonly facades: Facades;
  /** The repartition filters that pass records without a key. */
  readonly nullKeyPassers = new Set<string>();
  /** Numbers all generated names. Topic names depend on it, so operators must use it exactly as Java's do. */
  #index = 0;

  constructor(graph: TopologyGraph, defaults: KnownSerdes, facades: Facades) {
    this.graph = graph;
    this.defaults = defaults;
    this.facades = facades;
  }

  /** `given` plus `suffix`, or a name such as KSTREAM-MAP-0000000003. Either way, it uses up a number. */
  nodeName(prefix: string, given?: string | null, suffix = ""): string {
    const generated = prefix + String(this.#index++).padStart(10, "0");
    return given === undefined || given === null ? generated : given + suffix;
  }

  /** `given`, or a name such as KSTREAM-REDUCE-STATE-STORE-0000000003. Only the latter uses up a number. */
  storeName(prefix: string, given?: string | null): string {
    return given ?? this.nodeName(`${prefix}STATE-STORE-`);
  }

  /** The first serdes that the candidates have, or else the builder's defaults. */
  serdes(...candidates: OptionalSerdes[]): KnownSerdes {
    return {
      key: candidates.find(({ key }) => key)?.key ?? this.defaults.key,
      value: candidates.find(({ value }) => value)?.value ?? this.defaults.value,
    };
  }

  addProcessor<KIn, VIn, KOut, VOut>(processor: NewProcessor<KIn, VIn, KOut, VOut>): void {
    const { parents, stores = [], create, ...node } = processor;
    // A processor's context is always an `Operator`.
    const supplier = create as unknown as ProcessorPlan["supplier"];
    this.graph.addNode({ ...node, kind: "processor", supplier, stores: [...new Set(stores)] }, parents);
  }

  /** Requires equal partition counts of the topics that feed these nodes. Call it after any repartitioning. */
  copartition(...flows: Flow[]): void {
    const upstream = this.#upstream(flows, false);
    this.graph.copartition([...upstream].filter((name) => this.graph.nodes.get(name)!.kind === "source"));
  }

  /** For left and outer joins, which emit records without a key: no repartitioning before them drops those. */
  keepNullKeys(...flows: Flow[]): void {
    for (const name of this.#upstream(flows, true)) this.nullKeyPassers.add(name);
  }

  #upstream(flows: readonly Flow[], crossesTopics: boolean): Set<string> {
    const { nodes, repartitionTopics } = this.graph;
    const names = new Set(flows.map(({ node }) => node));
    for (const name of names) {
      const node = nodes.get(name)!;
      for (const parent of node.parents) names.add(parent);
      if (!crossesTopics || node.kind !== "source" || !repartitionTopics.has(node.topics[0]!)) continue;
      for (const sink of nodes.values())
        if (sink.kind === "sink" && sink.topic === node.topics[0]) names.add(sink.name);
    }
    return names;
  }
}

/** Finds the descriptor behind a facade that was passed as an argument. */
export class Descriptors<T extends { readonly context: BuildContext }> {
  readonly #typeName: string;
  readonly #byFacade = new WeakMap<object, T>();

  constructor(typeName: string) {
    this.#typeName = typeName;
  }

  register(facade: object, descriptor: T): void {
    this.#byFacade.set(facade, descriptor);
  }

  has(facade: unknown): boolean {
    return this.#byFacade.has(facade as object);
  }

  /** For a facade that is known to be of this type. */
  get(facade: object): T {
    return this.#byFacade.get(facade)!;
  }

  of(method: string, facade: unknown, context: BuildContext): T {
    const descriptor = this.#byFacade.get(facade as object);
    if (descriptor === undefined)
      throw new TopologyError(`the first argument of ${method}() must be a ${this.#typeName}`);
    if (descriptor.context !== context)
      throw new TopologyError(
        `${method}() got a ${this.#typeName} of another StreamsBuilder; use one builder for both`,
      );
    return descriptor;
  }
}

export const STREAMS = new Descriptors<Stream>("KStream");
export const TABLES = new Descriptors<Table>("KTable");
export const GLOBAL_TABLES = new Descriptors<{ readonly context: BuildContext; readonly view: TableView }>(
  "GlobalKTable",
);
