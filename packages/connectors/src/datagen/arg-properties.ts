/** Generators for primitive values, from the `arg.properties` of Avro Random Generator (IO21). */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { type Random, randomBelow } from "@vitrine/core";
import type { Json } from "@vitrine/formats/codecs";
import { regexStrings } from "./regex-strings.ts";

export interface Draw {
  readonly random: Random;
  /** Counts the records from 0. */
  readonly iteration: number;
}

export type Generate<Value = ConnectValue> = (draw: Draw) => Value;
export type Arguments = ReadonlyMap<string, Json>;

const LENGTH_MAX = 100_000;
const REGEX_TRIES = 1000;
const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

/** The members of a JSON object. Throws if it has others than `known`. */
export function membersOf(json: Json | undefined, what: string, known: readonly string[]): Arguments {
  if (json === undefined) return new Map();
  if (typeof json !== "object" || json === null || Array.isArray(json)) throw new Error(`${what} must be an object`);
  const members = new Map(Object.entries(json) as [string, Json][]);
  const odd = [...members.keys()].find((name) => !known.includes(name));
  if (odd !== undefined) throw new Error(`${what} does not support ${odd} here; it supports ${known.join(", ")}`);
  return members;
}

const fractionOf = (random: Random) => (random.nextUint32() * 2 ** 21 + (random.nextUint32() >>> 11)) / 2 ** 53;
const asInteger = (value: bigint) => (Number.isSafeInteger(Number(value)) ? Number(value) : value);

function numberAt(members: Arguments, name: string): number | bigint | undefined {
  const value = members.get(name);
  if (value === undefined || typeof value === "number" || typeof value === "bigint") return value;
  throw new Error(`${name} must be a number`);
}

function integerAt(members: Arguments, name: string): bigint | undefined {
  const value = numberAt(members, name);
  if (typeof value === "number" && !Number.isInteger(value))
    throw new Error(`${name} must be an integer, not ${value}`);
  return value === undefined ? undefined : BigInt(value);
}

/** As in the original, `max` is exclusive, and the default is 8 to 15. */
export function lengthsOf(args: Arguments): { readonly min: number; readonly max: number } {
  const given = args.get("length");
  const bounds = typeof given === "number" ? null : membersOf(given, "length", ["min", "max"]);
  const min = Number(bounds === null ? given : (numberAt(bounds, "min") ?? (given === undefined ? 8 : 0)));
  const max = bounds === null ? min + 1 : Number(numberAt(bounds, "max") ?? Math.max(16, min + 8));
  if (Number.isInteger(min) && Number.isInteger(max) && min >= 0 && min < max && max <= LENGTH_MAX) return { min, max };
  throw new Error(`length must have integers with 0 <= min < max <= ${LENGTH_MAX}`);
}

export function lengths(args: Arguments): Generate<number> {
  const { min, max } = lengthsOf(args);
  return ({ random }) => min + randomBelow(random, max - min);
}

export function integers(args: Arguments, bits: 32 | 64): Generate<number | bigint> {
  const limit = 1n << BigInt(bits - 1);
  const bounded = (members: Arguments, name: string) => {
    const value = integerAt(members, name);
    if (value === undefined || (value >= -limit && value <= limit)) return value;
    throw new Error(`${name} ${value} does not fit into ${bits} bits`);
  };
  if (args.has("iteration")) {
    const members = membersOf(args.get("iteration"), "iteration", ["start", "restart", "step", "initial"]);
    const [start, restart, given, initial] = ["start", "restart", "step", "initial"].map((name) =>
      bounded(members, name),
    );
    if (start === undefined) throw new Error("iteration requires start");
    const step = given ?? (restart !== undefined && restart < start ? -1n : 1n);
    const span = (restart ?? (step < 0n ? -limit : limit - 1n)) - start;
    if (span * step <= 0n) throw new Error("the step of iteration must lead from start to restart");
    const first = (initial ?? start) - start;
    return ({ iteration }) => asInteger(start + ((((first + BigInt(iteration) * step) % span) + span) % span));
  }
  const range = membersOf(args.get("range"), "range", ["min", "max"]);
  const min = bounded(range, "min") ?? -limit;
  const span = (bounded(range, "max") ?? limit) - min;
  if (span <= 0n) throw new Error("the min of range must be less than its max");
  return ({ random }) => asInteger(min + (((BigInt(random.nextUint32()) << 32n) | BigInt(random.nextUint32())) % span));
}

export function fractions(args: Arguments, largest: number): Generate<number> {
  const optional = (members: Arguments, name: string) =>
    members.has(name) ? Number(numberAt(members, name)) : undefined;
  if (args.has("iteration")) {
    const members = membersOf(args.get("iteration"), "iteration", ["start", "restart", "step", "initial"]);
    const [start, restart, given, initial] = ["start", "restart", "step", "initial"].map((name) =>
      optional(members, name),
    );
    if (start === undefined) throw new Error("iteration requires start");
    const step = given ?? (restart !== undefined && restart < start ? -1 : 1);
    const span = (restart ?? step * Infinity) - start;
    if (!(span * step > 0)) throw new Error("the step of iteration must lead from start to restart");
    return ({ iteration }) => start + (((initial ?? start) - start + iteration * step) % span);
  }
  if (!args.has("range")) return ({ random }) => fractionOf(random);
  const range = membersOf(args.get("range"), "range", ["min", "max"]);
  const [min, max] = [optional(range, "min") ?? -largest, optional(range, "max") ?? largest];
  if (min >= max) throw new Error("the min of range must be less than its max");
  return ({ random }) => {
    const share = fractionOf(random);
    return min * (1 - share) + max * share;
  };
}

export function booleans(args: Arguments): Generate<boolean> {
  if (args.has("iteration")) {
    const start = membersOf(args.get("iteration"), "iteration", ["start"]).get("start");
    if (typeof start !== "boolean") throw new Error("the start of iteration must be true or false");
    return ({ iteration }) => start === (iteration % 2 === 0);
  }
  const odds = Number(numberAt(args, "odds") ?? 0.5);
  if (odds < 0 || odds > 1) throw new Error(`odds must be between 0 and 1, not ${odds}`);
  return ({ random }) => fractionOf(random) < odds;
}

export function strings(args: Arguments): Generate<string> {
  const [prefix, suffix, regex] = ["prefix", "suffix", "regex"].map((name) => {
    const value = args.get(name);
    if (value === undefined || typeof value === "string") return value;
    throw new Error(`${name} must be a string`);
  });
  const middle = args.has("iteration")
    ? integers(args, 64)
    : regex === undefined
      ? letters(args)
      : matches(regex, args);
  return (draw) => `${prefix ?? ""}${middle(draw)}${suffix ?? ""}`;
}

function letters(args: Arguments): Generate<string> {
  const length = lengths(args);
  return (draw) =>
    Array.from({ length: length(draw) }, () => LETTERS[randomBelow(draw.random, LETTERS.length)]).join("");
}

function matches(regex: string, args: Arguments): Generate<string> {
  if (!args.has("length")) {
    const generate = regexStrings(regex, 10);
    return ({ random }) => generate(random);
  }
  const { min, max } = lengthsOf(args);
  const generate = regexStrings(regex, max);
  const hasMax = Object.hasOwn(Object(args.get("length")) as object, "max");
  return ({ random }) => {
    // With a regex, a single number is the minimum length.
    for (let tries = 0; tries < REGEX_TRIES; tries++) {
      const text = generate(random);
      if (text.length >= min && (!hasMax || text.length < max)) return text;
    }
    throw new Error(`the regex ${regex} gave no string of the required length in ${REGEX_TRIES} tries`);
  };
}
