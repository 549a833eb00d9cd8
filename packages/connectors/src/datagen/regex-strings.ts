/** Generates strings that match a regular expression, for the `regex` property of Avro Random Generator. */
import { type Random, randomBelow } from "@vitrine/core";

type Generate = (random: Random) => string;

const LENGTH_MAX = 100_000;
const PRINTABLE = Array.from({ length: 95 }, (_, i) => String.fromCharCode(32 + i));
const matching = (pattern: RegExp) => PRINTABLE.filter((character) => pattern.test(character));
const CLASSES = new Map([
  ["d", matching(/\d/)],
  ["D", matching(/\D/)],
  ["w", matching(/\w/)],
  ["W", matching(/\W/)],
  ["s", [" "]],
  ["S", matching(/\S/)],
  ["t", ["\t"]],
  ["n", ["\n"]],
  ["r", ["\r"]],
]);

interface Part {
  readonly generate: Generate;
  readonly lengthMax: number;
}

/** `*`, `+` and `{n,}` repeat up to `extraRepeats` more times than they must. Throws for unsupported syntax. */
export function regexStrings(pattern: string, extraRepeats: number): Generate {
  const rest = Array.from(pattern.replace(/^\^/, "").replace(/(?<!\\)\$$/, ""));
  const fail = (problem: string): never => {
    throw new Error(`the regex ${pattern} ${problem}`);
  };
  const take = (expected: RegExp) => {
    const match = expected.exec(rest.slice(0, 20).join(""));
    if (match !== null) rest.splice(0, match[0].length);
    return match;
  };

  function alternatives(): Part {
    const branches = [sequence()];
    while (take(/^\|/)) branches.push(sequence());
    return {
      generate: (random) => branches[randomBelow(random, branches.length)]!.generate(random),
      lengthMax: Math.max(...branches.map(({ lengthMax }) => lengthMax)),
    };
  }

  function sequence(): Part {
    const parts: Part[] = [];
    while (rest.length > 0 && rest[0] !== "|" && rest[0] !== ")") parts.push(repeated(atom()));
    return {
      generate: (random) => parts.map(({ generate }) => generate(random)).join(""),
      lengthMax: parts.reduce((sum, { lengthMax }) => sum + lengthMax, 0),
    };
  }

  function repeated(part: Part): Part {
    const [, sign, from, comma, to] = take(/^(?:([?*+])|\{(\d+)(,)?(\d+)?\})[?+]?/) ?? [];
    if (sign === undefined && from === undefined) return part;
    const min = Number(from ?? sign === "+");
    const isOpen = sign === undefined ? comma !== undefined && to === undefined : sign !== "?";
    const max = isOpen ? min + extraRepeats : Number(to ?? from ?? 1);
    if (max < min) fail(`has the empty repetition {${min},${max}}`);
    return {
      generate: (random) =>
        Array.from({ length: min + randomBelow(random, max - min + 1) }, () => part.generate(random)).join(""),
      lengthMax: Math.max(1, part.lengthMax) * max,
    };
  }

  function atom(): Part {
    if (take(/^\((?:\?:|(?!\?))/)) {
      const group = alternatives();
      return take(/^\)/) ? group : fail("has an unclosed group");
    }
    if ("(?*+^$".includes(rest[0]!)) fail(`has an unsupported ${rest.slice(0, 3).join("")}`);
    const choices = take(/^\[/) ? characterClass() : take(/^\./) ? PRINTABLE : characters();
    if (choices.length === 0) fail("has a class without characters");
    return { generate: (random) => choices[randomBelow(random, choices.length)]!, lengthMax: 1 };
  }

  function characters(): readonly string[] {
    const code = take(/^\\u([\da-fA-F]{4})/)?.[1];
    if (code !== undefined) return [String.fromCharCode(Number.parseInt(code, 16))];
    const isEscaped = take(/^\\/) !== null;
    const character = rest.shift() ?? fail("ends unexpectedly");
    if (!isEscaped || !/[a-z\d]/i.test(character)) return [character];
    return CLASSES.get(character) ?? fail(`has an unsupported \\${character}`);
  }

  function characterClass(): readonly string[] {
    const isNegated = take(/^\^/) !== null;
    const members = new Set<string>();
    while (!take(/^\]/)) {
      const first = characters();
      for (const character of first) members.add(character);
      if (first.length > 1 || !take(/^-(?!\])/)) continue;
      const last = characters()[0]!.codePointAt(0)!;
      for (let code = first[0]!.codePointAt(0)!; code <= last; code++) members.add(String.fromCodePoint(code));
    }
    return isNegated ? PRINTABLE.filter((character) => !members.has(character)) : [...members];
  }

  const whole = alternatives();
  if (rest.length > 0) fail("has an unmatched )");
  if (whole.lengthMax > LENGTH_MAX) fail(`can give more than ${LENGTH_MAX} characters`);
  return whole.generate;
}
