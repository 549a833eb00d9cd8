/** The DSL's types. They refer to each other, so they share a file. */
import type {
  AsyncOptions,
  Grouped,
  Joined,
  Materialized,
  Named,
  Produced,
  Repartitioned,
  StreamJoined,
  TableJoined,
  WithStores,
} from "./options.ts";
import type { ProcessorContext, ProcessorSupplier } from "./processor.ts";
import type { TopicNameExtractor, Windowed } from "./record.ts";
import type { Serde } from "./serde.ts";
import type {
  CalendarWindows,
  EmitStrategy,
  JoinWindows,
  SessionWindows,
  SlidingWindows,
  Suppressed,
  TimeWindows,
} from "./windows.ts";

export type KeyValue<K, V> = readonly [key: K, value: V];
export type Predicate<K, V> = (key: K, value: V) => boolean;
export type Aggregator<K, V, VA> = (key: K, value: V, aggregate: VA) => VA;
export type Merger<K, VA> = (key: K, first: VA, second: VA) => VA;
export type Reducer<V> = (aggregate: V, value: V) => V;
/** The key comes last, so that a joiner that does not need it can omit it. */
export type ValueJoiner<K, V, VO, VR> = (value: V, otherValue: VO, key: K) => VR;

/** The aggregate's type can come from its serde, because an initializer such as `() => []` does not show it. */
interface Aggregated<K, VA> extends Omit<Materialized<K, VA>, "value"> {
  readonly value?: Serde<VA> | Serde<NonNullable<VA>>;
}

/** A sequence of independent records. */
export interface KStream<K, V> {
  filter<VR extends V>(predicate: (key: K, value: V) => value is VR, options?: Named): KStream<K, VR>;
  filter(predicate: Predicate<K, V>, options?: Named): KStream<K, V>;
  filterNot(predicate: Predicate<K, V>, options?: Named): KStream<K, V>;
  selectKey<KR>(mapper: (key: K, value: V) => KR, options?: Named): KStream<KR, V>;
  map<KR, VR>(mapper: (key: K, value: V) => KeyValue<KR, VR>, options?: Named): KStream<KR, VR>;
  mapValues<VR>(mapper: (value: V, key: K) => VR, options?: Named): KStream<K, VR>;
  flatMap<KR, VR>(mapper: (key: K, value: V) => Iterable<KeyValue<KR, VR>>, options?: Named): KStream<KR, VR>;
  flatMapValues<VR>(mapper: (value: V, key: K) => Iterable<VR>, options?: Named): KStream<K, VR>;
  /** `mapValues` for I/O. Calls overlap, but results are emitted in input order, and commits wait for them. */
  mapAsync<VR>(mapper: (value: V, key: K, signal: AbortSignal) => Promise<VR>, options?: AsyncOptions): KStream<K, VR>;
  peek(action: (key: K, value: V) => void, options?: Named): KStream<K, V>;
  foreach(action: (key: K, value: V) => void, options?: Named): void;
  /** Writes each record to standard output. */
  print(options?: Named & { readonly label?: string }): void;
  split(options?: Named): BranchedKStream<K, V, object>;
  merge(other: KStream<K, V>, options?: Named): KStream<K, V>;
  repartition(options?: Repartitioned<K, V>): KStream<K, V>;
  to(topic: string | TopicNameExtractor<K, V>, options?: Produced<K, V>): void;
  toTable(options?: Materialized<K, V>): KTable<K, NonNullable<V>>;
  process<KR, VR>(supplier: ProcessorSupplier<K, V, KR, VR>, options?: WithStores): KStream<KR, VR>;
  /** As `process`, but the processor must forward the key that it received, so no repartitioning follows. */
  processValues<VR>(supplier: ProcessorSupplier<K, V, K, VR>, options?: WithStores): KStream<K, VR>;
  groupByKey(options?: Grouped<K, V>): KGroupedStream<NonNullable<K>, NonNullable<V>>;
  groupBy<KR>(
    selector: (key: K, value: V) => KR,
    options?: Grouped<NoInfer<KR>, V>,
  ): KGroupedStream<NonNullable<KR>, NonNullable<V>>;

  join<VO, VR>(
    other: KStream<K, VO>,
    joiner: ValueJoiner<K, NonNullable<V>, NonNullable<VO>, VR>,
    windows: JoinWindows,
    options?: StreamJoined<K, V, VO>,
  ): KStream<K, VR>;
  join<VO, VR>(
    table: KTable<NonNullable<K>, VO>,
    joiner: ValueJoiner<K, NonNullable<V>, VO, VR>,
    options?: Joined<K, V>,
  ): KStream<K, VR>;
  join<KO, VO, VR>(
    table: GlobalKTable<KO, VO>,
    keySelector: (key: K, value: NonNullable<V>) => KO | null | undefined,
    joiner: ValueJoiner<K, NonNullable<V>, VO, VR>,
    options?: Named,
  ): KStream<K, VR>;

  leftJoin<VO, VR>(
    other: KStream<K, VO>,
    joiner: ValueJoiner<K, NonNullable<V>, VO | null, VR>,
    windows: JoinWindows,
    options?: StreamJoined<K, V, VO>,
  ): KStream<K, VR>;
  leftJoin<VO, VR>(
    table: KTable<NonNullable<K>, VO>,
    joiner: ValueJoiner<K, NonNullable<V>, VO | null, VR>,
    options?: Joined<K, V>,
  ): KStream<K, VR>;
  leftJoin<KO, VO, VR>(
    table: GlobalKTable<KO, VO>,
    keySelector: (key: K, value: NonNullable<V>) => KO | null | undefined,
    joiner: ValueJoiner<K, NonNullable<V>, VO | null, VR>,
    options?: Named,
  ): KStream<K, VR>;

  outerJoin<VO, VR>(
    other: KStream<K, VO>,
    joiner: ValueJoiner<K, V | null, VO | null, VR>,
    windows: JoinWindows,
    options?: StreamJoined<K, V, VO>,
  ): KStream<K, VR>;
}

/** Sends each record to the first branch whose predicate accepts it. The result has one stream per branch name. */
export interface BranchedKStream<K, V, Branches> {
  branch<Name extends string>(
    name: Name,
    predicate: Predicate<K, V>,
  ): BranchedKStream<K, V, Branches & Record<Name, KStream<K, V>>>;
  defaultBranch<Name extends string>(name: Name): Branches & Record<Name, KStream<K, V>>;
  noDefaultBranch(): Branches;
}

/** Computes a table's values with access to stores. It sees tombstones, and must not forward. */
export interface ValueTransformer<K, V, VR> {
  init?(context: ProcessorContext<never, never>): void;
  transform(key: K, value: V | null): VR | null;
  close?(): void;
}

/** The latest value of each key. A null value deletes the key. */
export interface KTable<K, V> {
  filter<VR extends V>(predicate: (key: K, value: V) => value is VR, options?: Materialized<K, V>): KTable<K, VR>;
  filter(predicate: Predicate<K, V>, options?: Materialized<K, V>): KTable<K, V>;
  filterNot(predicate: Predicate<K, V>, options?: Materialized<K, V>): KTable<K, V>;
  mapValues<VR>(mapper: (value: V, key: K) => VR, options?: Materialized<K, NoInfer<VR>>): KTable<K, NonNullable<VR>>;
  transformValues<VR>(
    supplier: () => ValueTransformer<K, V, VR>,
    options?: Materialized<K, NoInfer<VR>> & WithStores,
  ): KTable<K, VR>;
  // The mapper comes first, because a function has a name and would match `Named`.
  toStream<KR>(mapper: (key: K, value: V | null) => KR, options?: Named): KStream<KR, V | null>;
  toStream(options?: Named): KStream<K, V | null>;
  suppress(rule: Suppressed, options?: Named): KTable<K, V>;
  groupBy<KR, VR>(
    selector: (key: K, value: V) => KeyValue<KR, VR>,
    options?: Grouped<NoInfer<KR>, NoInfer<VR>>,
  ): KGroupedTable<NonNullable<KR>, VR>;

  join<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V, otherValue: VO) => VR,
    options?: Materialized<K, NoInfer<VR>>,
  ): KTable<K, NonNullable<VR>>;
  join<KO, VO, VR>(
    other: KTable<KO, VO>,
    foreignKeyExtractor: (value: V, key: K) => KO | null | undefined,
    joiner: (value: V, otherValue: VO) => VR,
    options?: TableJoined<K, KO, NoInfer<VR>>,
  ): KTable<K, NonNullable<VR>>;

  leftJoin<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V, otherValue: VO | null) => VR,
    options?: Materialized<K, NoInfer<VR>>,
  ): KTable<K, NonNullable<VR>>;
  leftJoin<KO, VO, VR>(
    other: KTable<KO, VO>,
    foreignKeyExtractor: (value: V, key: K) => KO | null | undefined,
    joiner: (value: V, otherValue: VO | null) => VR,
    options?: TableJoined<K, KO, NoInfer<VR>>,
  ): KTable<K, NonNullable<VR>>;

  outerJoin<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V | null, otherValue: VO | null) => VR,
    options?: Materialized<K, NoInfer<VR>>,
  ): KTable<K, NonNullable<VR>>;

  queryableStoreName(): string | null;
}

/** A table of which every instance has all partitions, so a stream can join it by any key. */
export interface GlobalKTable<K, V> {
  /** Never set. It carries the table's types to `join`. */
  readonly rowType?: KeyValue<K, V>;
  readonly isGlobal: true;
  queryableStoreName(): string | null;
}

/** `KOut` is the key of the result: `K`, or `Windowed<K>`. */
export interface Aggregations<K, V, KOut> {
  count(options?: Materialized<K, number>): KTable<KOut, number>;
  reduce(reducer: Reducer<NonNullable<V>>, options?: Materialized<K, V>): KTable<KOut, NonNullable<V>>;
}

export interface KGroupedStream<K, V> extends Aggregations<K, V, K> {
  aggregate<VA>(initializer: () => VA, aggregator: Aggregator<K, V, VA>, options?: Aggregated<K, VA>): KTable<K, VA>;
  cogroup<VA>(aggregator: Aggregator<K, V, VA>): CogroupedKStream<K, VA>;
  windowedBy(windows: TimeWindows | CalendarWindows | SlidingWindows): TimeWindowedKStream<K, V>;
  windowedBy(windows: SessionWindows): SessionWindowedKStream<K, V>;
}

export interface TimeWindowedKStream<K, V> extends Aggregations<K, V, Windowed<K>> {
  aggregate<VA>(
    initializer: () => VA,
    aggregator: Aggregator<K, V, VA>,
    options?: Aggregated<K, VA>,
  ): KTable<Windowed<K>, VA>;
  emitStrategy(strategy: EmitStrategy): TimeWindowedKStream<K, V>;
}

export interface SessionWindowedKStream<K, V> extends Aggregations<K, V, Windowed<K>> {
  aggregate<VA>(
    initializer: () => VA,
    aggregator: Aggregator<K, V, VA>,
    merger: Merger<K, VA>,
    options?: Aggregated<K, VA>,
  ): KTable<Windowed<K>, VA>;
  emitStrategy(strategy: EmitStrategy): SessionWindowedKStream<K, V>;
}

export interface CogroupedKStream<K, VA> {
  cogroup<V>(other: KGroupedStream<K, V>, aggregator: Aggregator<K, V, VA>): CogroupedKStream<K, VA>;
  aggregate(initializer: () => VA, options?: Aggregated<K, VA>): KTable<K, VA>;
  windowedBy(windows: TimeWindows | CalendarWindows | SlidingWindows): TimeWindowedCogroupedKStream<K, VA>;
  windowedBy(windows: SessionWindows): SessionWindowedCogroupedKStream<K, VA>;
}

export interface TimeWindowedCogroupedKStream<K, VA> {
  aggregate(initializer: () => VA, options?: Aggregated<K, VA>): KTable<Windowed<K>, VA>;
}

export interface SessionWindowedCogroupedKStream<K, VA> {
  aggregate(initializer: () => VA, merger: Merger<K, VA>, options?: Aggregated<K, VA>): KTable<Windowed<K>, VA>;
}

/** When a row changes, its old value is subtracted from its old group, and its new value is added to its new one. */
export interface KGroupedTable<K, V> {
  count(options?: Materialized<K, number>): KTable<K, number>;
  reduce(adder: Reducer<V>, subtractor: Reducer<V>, options?: Materialized<K, V>): KTable<K, V>;
  aggregate<VA>(
    initializer: () => VA,
    adder: Aggregator<K, V, VA>,
    subtractor: Aggregator<K, V, VA>,
    options?: Aggregated<K, VA>,
  ): KTable<K, VA>;
}
