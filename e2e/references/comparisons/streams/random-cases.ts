/** Seeded compositions of operators. Every node has string keys and values, so that any operator can follow it. */
import type { Case, Options } from "./case.ts";
import { AGGREGATIONS, versioned } from "./dsl-cases.ts";
import { JOIN_WINDOWS } from "./join-cases.ts";
import { Dice, type Node, type Sketch, sketchCase } from "./sketch.ts";
import { windowsOf } from "./window-cases.ts";

function compose(t: Sketch, dice: Dice): void {
  const nodes = [t.stream("in1").show()];
  const unique = (prefix: string) => `${prefix}${t.operators.length}`;
  const common = (): Options => ({ nulls: dice.chance(30), ...(dice.chance(20) && { name: unique("op") }) });
  const store = (mayBeVersioned = true): Options => {
    if (dice.chance(60)) return {};
    if (mayBeVersioned && dice.chance(25)) return { materialized: versioned(unique("store")) };
    return { materialized: { store: unique("store"), caching: dice.chance(70) } };
  };
  // Recent nodes are preferred, which makes chains longer.
  const existing = (isTable: boolean) => dice.of(nodes.filter((node) => node.isTable === isTable).slice(-2));
  const stream = () => (dice.chance(15) ? t.stream(unique("in-")) : existing(false));
  const table = () => (dice.chance(75) ? existing(true) : undefined) ?? t.table(unique("in-"), store());
  const grouped = (options: Options = {}) =>
    stream().add(dice.of(["groupByKey", "groupBy"]), { ...common(), ...options, serdes: true });
  const asStrings = (aggregation: string, node: Node) => (aggregation === "count" ? node.add("mapValues") : node);
  const inner = () => dice.of(["join", "leftJoin"] as const);
  const any = () => dice.of(["join", "leftJoin", "outerJoin"] as const);
  /** Operands come first, so that the options' names are unique. */
  const binary = (left: Node, right: Node, add: (left: Node, right: Node) => Node) => add(left, right);
  const moves: (() => Node)[] = [
    () => stream().add(dice.of(["filter", "filterNot", "mapValues", "flatMapValues", "describeRecord"]), common()),
    () => stream().add(dice.of(["selectKey", "map", "flatMap", "repartition"]), common()),
    () => binary(stream(), t.stream(unique("in-")), (a, b) => a.add("merge", common(), b)),
    () => stream().add("toTable", { ...common(), ...store() }),
    () => table().add(dice.of(["toStream", "toKeyedStream"]), common()),
    () => table().add(dice.of(["filter", "filterNot", "mapValues", "transformValues"]), { ...common(), ...store() }),
    () => t.table(unique("in-")).add("suppress", { waitMs: dice.of([0, 5, 20]) }),
    () => {
      const aggregation = dice.of(AGGREGATIONS);
      return asStrings(aggregation, grouped().add("aggregate", { aggregation, ...common(), ...store() }));
    },
    () => {
      const aggregation = dice.of(AGGREGATIONS);
      return asStrings(aggregation, table().add("regroup", { aggregation, ...common(), ...store() }));
    },
    // Java cannot cogroup two streams that need unnamed repartition topics.
    () => binary(grouped(), grouped({ name: unique("second") }), (a, b) => a.add("cogroup", store(), b)),
    () => {
      const [, windows] = dice.of(windowsOf(dice.of([0, 5])));
      const mode = dice.of(["update", "final", "suppress"]);
      const options = { aggregation: dice.of(AGGREGATIONS), windows, emitFinal: mode === "final" };
      const input = grouped();
      // With the default retention, Java's store can expire a window before its final result is emitted.
      const retained = { materialized: { store: unique("store"), retentionMs: 1_000 } };
      const result = input.add("aggregate", { ...options, ...(options.emitFinal ? retained : store(false)) });
      return (mode === "suppress" ? result.add("suppress") : result).add("toStream").add("unwindow");
    },
    () =>
      binary(stream(), stream(), (a, b) =>
        a.add("streamJoin", { join: any(), windows: dice.of(JOIN_WINDOWS)[1], ...common() }, b),
      ),
    () => binary(stream(), table(), (a, b) => a.add("lookupJoin", { join: inner(), ...common() }, b)),
    () =>
      binary(stream(), t.add("globalTable", { topic: unique("in-") }), (a, b) =>
        a.add("globalJoin", { join: inner(), ...common() }, b),
      ),
    () => binary(table(), table(), (a, b) => a.add("tableJoin", { join: any(), ...common(), ...store() }, b)),
    () => {
      const join = inner();
      // If an inner join's left row changes twice in one step, the extra messages of SJ15 and SJ16 become visible.
      const left = join === "join" ? t.table(unique("in-"), store()) : table();
      return binary(left, table(), (a, b) => a.add("foreignKeyJoin", { join, ...common(), ...store() }, b));
    },
  ];
  for (let count = 3 + dice.below(4); count > 0; count--) nodes.push(dice.of(moves)().show());
}

export function randomCases(seed: number, count: number): Case[] {
  return Array.from({ length: count }, (_, at) => {
    const name = `random: ${seed}/${String(at).padStart(3, "0")}`;
    const dice = new Dice(`topology of ${name}`);
    return sketchCase(name, (t) => compose(t, dice), { config: { cache: dice.chance(50) } });
  });
}
