/** Builds cases: a topology through chained calls, and seeded input for it. */
import { randomBelow, seededRandom } from "@vitrine/core";
import type { DropReason } from "@vitrine/streams";
import type { Case, Config, Operator, OperatorName, Options, Program, Step, StoreType } from "./case.ts";
import { KEYS } from "./functions.ts";

const RETURN_TABLES: readonly OperatorName[] = [
  "table",
  "toTable",
  "transformValues",
  "suppress",
  "regroup",
  "aggregate",
  "cogroup",
  "tableJoin",
  "foreignKeyJoin",
];
const RETURN_THEIR_INPUT_TYPE: readonly OperatorName[] = ["filter", "filterNot", "mapValues"];

export class Dice {
  readonly #random;

  constructor(seed: string) {
    this.#random = seededRandom(Buffer.from(seed).reduce((hash, byte) => Math.imul(hash, 31) + byte, 7));
  }

  below(end: number): number {
    return randomBelow(this.#random, end);
  }

  chance(percent: number): boolean {
    return this.below(100) < percent;
  }

  of<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }
}

export interface Node {
  readonly id: number;
  readonly isTable: boolean;
  add(op: OperatorName, options?: Options, ...others: Node[]): Node;
  /** Writes the node's records to one topic that all nodes share, so that their order is compared too. */
  show(): Node;
}

export class Sketch {
  readonly operators: Operator[] = [];

  stream(topic: string, options: Options = {}): Node {
    return this.add("stream", { topics: [topic], ...options });
  }

  table(topic: string, options: Options = {}): Node {
    return this.add("table", { topic, ...options });
  }

  add(op: OperatorName, options: Options, ...inputs: Node[]): Node {
    const node: Node = {
      id: this.operators.push({ op, inputs: inputs.map(({ id }) => id), ...options }) - 1,
      isTable: RETURN_TABLES.includes(op) || (RETURN_THEIR_INPUT_TYPE.includes(op) && inputs[0]!.isTable),
      add: (next, nextOptions = {}, ...others) => this.add(next, nextOptions, node, ...others),
      show() {
        (node.isTable ? node.add("toStream") : node).add("show");
        return node;
      },
    };
    return node;
  }
}

export interface CaseOptions {
  readonly config?: Config;
  readonly drops?: readonly DropReason[];
  readonly fails?: boolean;
  /** Multiplies the timestamps. */
  readonly scale?: number;
  readonly steps?: readonly Step[];
  readonly withoutNullKeys?: boolean;
}

const STEP_COUNT = 80;
/** With windows of 10 ms and a grace period of 5 ms, these land on and next to every edge. */
const DELAYS_MS = [1, 2, 3, 4, 5, 6, 9, 10, 11, 14, 15, 16, 19, 20, 21, 25, 26, 31, 45];
const ADVANCES_MS = [0, 0, 0, 1, 1, 1, 1, 2, 2, 3, 4, 5, 5, 6, 10, 11];
const WEIGHTED_KEYS = [...KEYS, "a", "a", "a", "a", "ab", "ab", "b", null];

function messySteps(dice: Dice, topics: readonly string[], scale: number, usesWallClock: boolean): Step[] {
  const steps: Step[] = [];
  let timeMs = 0;
  for (let at = 0; at < STEP_COUNT; at++) {
    if (usesWallClock && dice.chance(30)) steps.push({ advanceMs: dice.of([0, 1, 49, 50, 99, 100, 350]) });
    timeMs += at === STEP_COUNT / 2 ? 40 : dice.of(at < 10 ? [0, 1, 2] : ADVANCES_MS);
    steps.push({
      topic: dice.of(topics),
      key: at % 29 === 7 ? null : dice.of(WEIGHTED_KEYS),
      value: dice.chance(12) ? null : dice.chance(15) ? dice.of(["same", "same", ""]) : `v${at}`,
      timestampMs: Math.max(0, timeMs - (dice.chance(35) ? dice.of(DELAYS_MS) : 0)) * scale,
      headers: dice.chance(30) ? [["h", dice.of([`${at}`, `${at}`, null])]] : [],
    });
  }
  // These close most windows, and leave some rows in the stores.
  for (const topic of topics)
    steps.push({ topic, key: "a", value: "last", timestampMs: (timeMs + 14) * scale, headers: [] });
  return steps;
}

function storesOf(operators: readonly Operator[]): Program["stores"] {
  return operators.flatMap(({ op, materialized, storeType, windows }) => {
    if (materialized?.store === undefined || op === "streamJoin") return [];
    let type: StoreType = materialized.historyRetentionMs === undefined ? "timestampedKeyValue" : "versioned";
    if (windows !== undefined) type = windows.kind === "session" ? "session" : "timestampedWindow";
    return [{ name: materialized.store, type: storeType ?? type }];
  });
}

/** With less retention, Java's stores hide rows that the operator still needs. Ours keep them in any case. */
function withSufficientRetention(operator: Operator): Operator {
  const { windows, materialized } = operator;
  if (windows?.kind !== "session" && windows?.kind !== "sliding") return operator;
  const retentionMs = (windows.sizeMs + 1) * (windows.kind === "sliding" ? 2 : 1) + windows.graceMs;
  return { ...operator, materialized: { retentionMs, ...materialized } };
}

/** Java merges closed sessions while it has them, and gives each input of a cogroup its own time (SW1, SW6). */
function maxDelayOf({ op, windows, emitFinal, materialized }: Operator, config: Config): number {
  if (windows === undefined) return Infinity;
  const keepsClosedSessions =
    windows.kind === "session" &&
    ((config.cache !== false && !emitFinal) || materialized!.retentionMs! > windows.sizeMs + windows.graceMs + 1);
  return op === "cogroup" || keepsClosedSessions ? windows.graceMs : Infinity;
}

function withDelaysUpTo(maxDelayMs: number, steps: readonly Step[]): Step[] {
  let timeMs = 0;
  return steps.map((step) => {
    if ("advanceMs" in step) return step;
    timeMs = Math.max(timeMs, step.timestampMs);
    return { ...step, timestampMs: Math.max(step.timestampMs, timeMs - maxDelayMs) };
  });
}

/** Only topics whose names start with "in" get input. */
export function sketchCase(name: string, draw: (sketch: Sketch) => unknown, options: CaseOptions = {}): Case {
  const sketch = new Sketch();
  draw(sketch);
  const operators = sketch.operators.map(withSufficientRetention);
  const { config = {}, drops = [], fails = false, scale = 1 } = options;
  const topics = operators
    .flatMap(({ inputs, topic, topics: several }) => (inputs.length > 0 ? [] : (several ?? [topic!])))
    .filter((topic) => topic.startsWith("in"));
  const usesWallClock = operators.some(({ op }) => op === "punctuate");
  // Java's foreign-key join reads an empty value as a tombstone. That difference has its own case.
  const keepsEmptyValues = options.steps !== undefined || operators.every(({ op }) => op !== "foreignKeyJoin");
  const steps = (options.steps ?? messySteps(new Dice(name), topics, scale, usesWallClock))
    .filter((step) => !options.withoutNullKeys || "advanceMs" in step || step.key !== null)
    .map((step) => (keepsEmptyValues || "advanceMs" in step || step.value !== "" ? step : { ...step, value: "same" }));
  const maxDelayMs = Math.min(...operators.map((operator) => maxDelayOf(operator, config)));
  const program = { operators, stores: storesOf(operators), config, steps: withDelaysUpTo(maxDelayMs, steps) };
  return { name, drops: drops.filter((reason) => reason !== "late" || maxDelayMs === Infinity), fails, program };
}

/** The case with the record cache, and without it. */
export function bothCaches(name: string, draw: (sketch: Sketch) => unknown, options: CaseOptions = {}): Case[] {
  return [true, false].map((cache) =>
    sketchCase(`${name}, ${cache ? "cached" : "uncached"}`, draw, { ...options, config: { ...options.config, cache } }),
  );
}
