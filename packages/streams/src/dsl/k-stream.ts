import type { BranchedKStream, KeyValue, KGroupedStream, KStream, KTable, Predicate } from "../api/dsl.ts";
import type {
  AsyncOptions,
  Grouped,
  Materialized,
  Named,
  Produced,
  Repartitioned,
  WithStores,
} from "../api/options.ts";
import type { ProcessorSupplier } from "../api/processor.ts";
import type { TopicNameExtractor } from "../api/record.ts";
import { AsyncMapper } from "../async/async-mapper.ts";
import { checkedFunction, checkedOptions, MATERIALIZED, NAMED, WITH_SERDES } from "./arguments.ts";
import { Branches } from "./branches.ts";
import { type OptionalSerdes, type Stream, STREAMS } from "./context.ts";
import { joinStream } from "./joins/stream-joins.ts";
import { groupedStreamFacade } from "./k-grouped.ts";
import { addSink, checkedSupplier } from "./nodes.ts";
import { repartition } from "./repartition.ts";
import { toTable } from "./source-tables.ts";
import { filter, flatMap, flatMapValues, map, mapValues, merge, peek, print, selectKey } from "./stateless.ts";
import { addUserProcessor } from "./user-processors.ts";

const named = (method: string, rest: [Named?]): Named => checkedOptions(method, NAMED, ...rest);

function grouped<K, V>(stream: Stream, options: Named & OptionalSerdes): KGroupedStream<K, V> {
  const serdes = { key: options.key ?? stream.key, value: options.value ?? stream.value };
  return groupedStreamFacade({ ...stream, ...serdes, groupingName: options.name ?? null });
}

export function streamFacade<K, V>(stream: Stream): KStream<K, V> {
  return new KStreamFacade<K, V>(stream);
}

class KStreamFacade<K, V> implements KStream<K, V> {
  readonly #stream: Stream;

  constructor(stream: Stream) {
    this.#stream = stream;
    STREAMS.register(this, stream);
  }

  filter<VR extends V>(predicate: Predicate<K, V>, ...rest: [Named?]): KStream<K, VR> {
    const test = checkedFunction("filter", "predicate", predicate);
    return streamFacade(filter(this.#stream, "filter", test, named("filter", rest)));
  }

  filterNot(predicate: Predicate<K, V>, ...rest: [Named?]): KStream<K, V> {
    const test = checkedFunction("filterNot", "predicate", predicate);
    return streamFacade(filter(this.#stream, "filterNot", test, named("filterNot", rest)));
  }

  selectKey<KR>(mapper: (key: K, value: V) => KR, ...rest: [Named?]): KStream<KR, V> {
    const select = checkedFunction("selectKey", "mapper", mapper);
    return streamFacade(selectKey(this.#stream, "selectKey", select, named("selectKey", rest)));
  }

  map<KR, VR>(mapper: (key: K, value: V) => KeyValue<KR, VR>, ...rest: [Named?]): KStream<KR, VR> {
    return streamFacade(map(this.#stream, checkedFunction("map", "mapper", mapper), named("map", rest)));
  }

  mapValues<VR>(mapper: (value: V, key: K) => VR, ...rest: [Named?]): KStream<K, VR> {
    const checked = checkedFunction("mapValues", "mapper", mapper);
    return streamFacade(mapValues(this.#stream, checked, named("mapValues", rest)));
  }

  flatMap<KR, VR>(mapper: (key: K, value: V) => Iterable<KeyValue<KR, VR>>, ...rest: [Named?]): KStream<KR, VR> {
    return streamFacade(flatMap(this.#stream, checkedFunction("flatMap", "mapper", mapper), named("flatMap", rest)));
  }

  flatMapValues<VR>(mapper: (value: V, key: K) => Iterable<VR>, ...rest: [Named?]): KStream<K, VR> {
    const checked = checkedFunction("flatMapValues", "mapper", mapper);
    return streamFacade(flatMapValues(this.#stream, checked, named("flatMapValues", rest)));
  }

  mapAsync<VR>(
    mapper: (value: V, key: K, signal: AbortSignal) => Promise<VR>,
    ...rest: [AsyncOptions?]
  ): KStream<K, VR> {
    const { context, node } = this.#stream;
    const checked = checkedFunction("mapAsync", "mapper", mapper);
    const options = checkedOptions("mapAsync", ["name", "concurrency", "timeoutMs"], ...rest);
    const name = context.nodeName("KSTREAM-MAPASYNC-", options.name);
    context.addProcessor({ name, label: "mapAsync", parents: [node], create: () => new AsyncMapper(checked, options) });
    return streamFacade({ ...this.#stream, node: name, value: null });
  }

  peek(action: (key: K, value: V) => void, ...rest: [Named?]): KStream<K, V> {
    return streamFacade(peek(this.#stream, "peek", checkedFunction("peek", "action", action), named("peek", rest)));
  }

  foreach(action: (key: K, value: V) => void, ...rest: [Named?]): void {
    peek(this.#stream, "foreach", checkedFunction("foreach", "action", action), named("foreach", rest));
  }

  print(...rest: [(Named & { readonly label?: string })?]): void {
    print(this.#stream, checkedOptions("print", ["name", "label"], ...rest));
  }

  split(...rest: [Named?]): BranchedKStream<K, V, object> {
    return new Branches(this.#stream, named("split", rest));
  }

  merge(other: KStream<K, V>, ...rest: [Named?]): KStream<K, V> {
    return streamFacade(merge(this.#stream, STREAMS.of("merge", other, this.#stream.context), named("merge", rest)));
  }

  repartition(...rest: [Repartitioned<K, V>?]): KStream<K, V> {
    const options = checkedOptions("repartition", [...WITH_SERDES, "partitioner", "numberOfPartitions"], ...rest);
    const prefix = options.name ?? this.#stream.context.nodeName("KSTREAM-REPARTITION-");
    return streamFacade(repartition(this.#stream, prefix, options));
  }

  to(topic: string | TopicNameExtractor<K, V>, ...rest: [Produced<K, V>?]): void {
    const { context, node } = this.#stream;
    const options = checkedOptions("to", [...WITH_SERDES, "partitioner"], ...rest);
    const name = context.nodeName("KSTREAM-SINK-", options.name);
    addSink(context.graph, { ...options, ...context.serdes(options, this.#stream), name, label: "to", topic }, [node]);
  }

  toTable(...rest: [Materialized<K, V>?]): KTable<K, NonNullable<V>> {
    return this.#stream.context.facades.table(toTable(this.#stream, checkedOptions("toTable", MATERIALIZED, ...rest)));
  }

  process<KR, VR>(supplier: ProcessorSupplier<K, V, KR, VR>, ...rest: [WithStores?]): KStream<KR, VR> {
    const options = checkedOptions("process", ["name", "stores"], ...rest);
    return streamFacade(addUserProcessor(this.#stream, "process", checkedSupplier("process", supplier), options));
  }

  processValues<VR>(supplier: ProcessorSupplier<K, V, K, VR>, ...rest: [WithStores?]): KStream<K, VR> {
    const options = checkedOptions("processValues", ["name", "stores"], ...rest);
    const create = checkedSupplier("processValues", supplier);
    return streamFacade(addUserProcessor(this.#stream, "processValues", create, options));
  }

  groupByKey(...rest: [Grouped<K, V>?]): KGroupedStream<NonNullable<K>, NonNullable<V>> {
    return grouped(this.#stream, checkedOptions("groupByKey", WITH_SERDES, ...rest));
  }

  groupBy<KR>(
    selector: (key: K, value: V) => KR,
    ...rest: [Grouped<KR, V>?]
  ): KGroupedStream<NonNullable<KR>, NonNullable<V>> {
    const select = checkedFunction("groupBy", "selector", selector);
    const options = checkedOptions("groupBy", WITH_SERDES, ...rest);
    return grouped(selectKey(this.#stream, "groupBy", select, options), options);
  }

  join<VR>(...args: unknown[]): KStream<K, VR> {
    return streamFacade(joinStream(this.#stream, "join", args));
  }

  leftJoin<VR>(...args: unknown[]): KStream<K, VR> {
    return streamFacade(joinStream(this.#stream, "leftJoin", args));
  }

  outerJoin<VR>(...args: unknown[]): KStream<K, VR> {
    return streamFacade(joinStream(this.#stream, "outerJoin", args));
  }
}
