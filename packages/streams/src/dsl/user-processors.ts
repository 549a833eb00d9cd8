/** The application's own processors inside the DSL. */
import { TopologyError } from "../api/errors.ts";
import type { WithStores } from "../api/options.ts";
import type { Processor, ProcessorContext } from "../api/processor.ts";
import type { StreamRecord } from "../api/record.ts";
import type { BuiltInProcessor, Operator } from "../core/operator.ts";
import { isSameValue, shown } from "../values.ts";
import { syncResult } from "./arguments.ts";
import type { Stream } from "./context.ts";
import { addStores } from "./nodes.ts";
import { NEW_KEY, NEW_VALUE } from "./stateless.ts";

type AnyProcessor = Processor<unknown, unknown, unknown, unknown>;
type AnyContext = ProcessorContext<unknown, unknown>;

/** The operator's context with another `forward`. */
export function restrictedContext(operator: Operator, forward: AnyContext["forward"]): AnyContext {
  return {
    applicationId: operator.applicationId,
    taskId: operator.taskId,
    forward,
    getStateStore: (store) => operator.getStateStore(store),
    schedule: (intervalMs, type, punctuator) => operator.schedule(intervalMs, type, punctuator),
    recordMetadata: () => operator.recordMetadata(),
    currentStreamTimeMs: () => operator.currentStreamTimeMs(),
    currentSystemTimeMs: () => operator.currentSystemTimeMs(),
    commit: () => operator.commit(),
    drop: (reason) => operator.drop(reason),
  };
}

/** No repartitioning follows `processValues`, so a changed key would silently reach the wrong task's state. */
function withFixedKey(processor: AnyProcessor): BuiltInProcessor<unknown, unknown, unknown, unknown> {
  let context: AnyContext;
  // Null in a punctuator, which forwards keys that it has stored.
  let current: StreamRecord<unknown, unknown> | null = null;
  return {
    init(operator) {
      context = restrictedContext(operator, (record, childName) => {
        if (current !== null && !isSameValue(record.key ?? null, current.key))
          throw new TopologyError(
            `processor ${operator.name} changed the key from ${shown(current.key)} to ${shown(record.key)}; ` +
              "use process instead of processValues",
          );
        operator.forward(record, childName);
      });
      processor.init?.(context);
    },
    process(record, operator) {
      current = record;
      try {
        syncResult<unknown>(processor.process(record, context), operator);
      } finally {
        current = null;
      }
    },
    close: () => processor.close?.(),
  };
}

export function addUserProcessor(
  stream: Stream,
  label: "process" | "processValues",
  supplier: () => AnyProcessor,
  options: WithStores,
): Stream {
  const { context } = stream;
  const keepsKey = label === "processValues";
  // Unlike other operators, a named processor uses up no number.
  const name = options.name ?? context.nodeName(keepsKey ? "KSTREAM-PROCESSVALUES-" : "KSTREAM-PROCESSOR-");
  const stores = addStores(context.graph, options.stores);
  const create = keepsKey ? () => withFixedKey(supplier()) : supplier;
  context.addProcessor({ name, label, parents: [stream.node], stores, timeRole: "sets-timestamps", create });
  return { ...stream, ...NEW_VALUE, ...(keepsKey ? {} : NEW_KEY), node: name };
}
