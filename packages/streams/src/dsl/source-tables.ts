/** Tables that are read from a topic or a stream. Without a store name, they have a store only if one is needed. */
import type { Change } from "../core/state.ts";
import type { BuiltInProcessor } from "../core/operator.ts";
import type { Flow, Stream, Table } from "./context.ts";
import { repartition } from "./repartition.ts";
import { withKeyValue } from "./stateless.ts";
import { needsStore, type StoreSettings, TableStore, type TableWriter } from "./table-store.ts";

export function tableSourceProcessor(
  store: TableStore | null,
): BuiltInProcessor<unknown, unknown, unknown, Change<unknown>> {
  let writer: TableWriter | undefined;
  return {
    init: (operator) => void (writer = store?.open(operator)),
    process(record, operator) {
      const { key, value } = record;
      if (key === null) operator.drop("null_key");
      else if (writer?.isTimeOrdered) writer.updateInTimeOrder(record);
      else if (writer !== undefined) writer.update(record, value, writer.oldValue(key), record.timestampMs);
      else operator.emit(withKeyValue(record, key, { newValue: value, oldValue: null, isLatest: true }));
    },
  };
}

export function sourceTable(
  input: Flow,
  name: string,
  label: string,
  storeName: string,
  options: StoreSettings,
  dependsOnOrder = false,
): Table {
  const { context } = input;
  const store = new TableStore(context, storeName, options, input, dependsOnOrder ? "repartitioned" : "source");
  let isMaterialized = false;
  const materialize = () => {
    isMaterialized = true;
    store.connect(name);
  };
  const create = () => tableSourceProcessor(isMaterialized ? store : null);
  context.addProcessor({ name, label, parents: [input.node], dependsOnOrder, create });
  if (needsStore(options)) materialize();
  const table = store.table(name);
  return {
    ...table,
    enableOldValues(mayMaterialize) {
      if (mayMaterialize) materialize();
      return isMaterialized && table.enableOldValues(true);
    },
    view() {
      materialize();
      return table.view();
    },
  };
}

export function toTable(stream: Stream, options: StoreSettings): Table {
  const name = stream.context.nodeName("KSTREAM-TOTABLE-", options.name);
  const storeName = stream.context.storeName("KSTREAM-TOTABLE-", options.store);
  const input = stream.needsRepartition ? repartition(stream, name, options) : stream;
  const parent = input.context.graph.nodes.get(input.node)!;
  const isRepartitioned = parent.kind === "source" && parent.label === "repartition" && !parent.isTable;
  return sourceTable(input, name, "toTable", storeName, options, isRepartitioned);
}
