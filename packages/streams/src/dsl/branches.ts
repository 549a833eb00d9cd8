import type { BranchedKStream, KStream, Predicate } from "../api/dsl.ts";
import { TopologyError } from "../api/errors.ts";
import type { Named } from "../api/options.ts";
import type { Operator } from "../core/operator.ts";
import { checkedName } from "../core/topology-graph.ts";
import { checkedFunction, syncResult, type UserFunction } from "./arguments.ts";
import type { Stream } from "./context.ts";
import { addStep, passThrough } from "./stateless.ts";

/** The splitting node has one child for each predicate, in the same order. */
export class Branches<K, V, Result> implements BranchedKStream<K, V, Result> {
  readonly #splitter: Stream;
  readonly #predicates: UserFunction[] = [];
  readonly #streams = new Map<string, KStream<K, V>>();
  #hasDefault = false;

  constructor(stream: Stream, named: Named) {
    const name = stream.context.nodeName("KSTREAM-BRANCH-", named.name);
    const predicates = this.#predicates;
    this.#splitter = { ...stream, node: name };
    stream.context.addProcessor({
      name,
      label: "split",
      parents: [stream.node],
      create() {
        let targets: Operator[][];
        return {
          init: (operator) => void (targets = operator.children.map((child) => [child])),
          process(record, operator) {
            for (let index = 0; index < targets.length; index++)
              if (syncResult(predicates[index]!(record.key, record.value), operator))
                return operator.emit(record, targets[index]);
          },
        };
      },
    });
  }

  branch<Name extends string>(
    name: Name,
    predicate: Predicate<K, V>,
  ): BranchedKStream<K, V, Result & Record<Name, KStream<K, V>>> {
    this.#add("branch", name, predicate);
    return this as BranchedKStream<K, V, Result & Record<Name, KStream<K, V>>>;
  }

  defaultBranch<Name extends string>(name: Name): Result & Record<Name, KStream<K, V>> {
    this.#add("defaultBranch", name, () => true);
    this.#hasDefault = true;
    return this.noDefaultBranch() as Result & Record<Name, KStream<K, V>>;
  }

  noDefaultBranch(): Result {
    return Object.fromEntries(this.#streams) as Result;
  }

  #add(method: string, name: string, predicate: unknown): void {
    if (typeof name !== "string")
      throw new TopologyError(`the first argument of ${method}() must be the branch's name`);
    if (this.#hasDefault) throw new TopologyError(`branch ${name} would get no records; add it before defaultBranch()`);
    const test = checkedFunction(method, "predicate", predicate);
    const splitter = this.#splitter;
    const { context } = splitter;
    const node = context.nodeName("", splitter.node, checkedName("the branch name", name));
    addStep(splitter, node, `branch ${name}`, passThrough);
    this.#predicates.push(test);
    this.#streams.set(name, context.facades.stream({ ...splitter, node }));
  }
}
