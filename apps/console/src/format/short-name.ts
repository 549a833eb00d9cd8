/** Shortens long names. Related names share most of their words, so cutting at a fixed position makes them equal. */
const ELLIPSIS = "\u2026";

/** Each word includes the separator after it. */
const wordsOf = (name: string) => name.split(/(?<=[-._:/ ])|(?<=[a-z])(?=[A-Z])/);
const wordSets = new WeakMap<readonly string[], ReadonlySet<string>[]>();
/** Group and client ids can be kilobytes long, and the work grows faster than the number of words. */
const WORDS_MAX = 40;

/** Omits the words that are most common `among` the names, except those that tell this name from another one. */
export function shortName(name: string, among: readonly string[], lengthMax: number): string {
  if (name.length <= lengthMax) return name;
  const words = wordsOf(name);
  if (words.length > WORDS_MAX) return withoutMiddle(name, lengthMax);
  const all = wordSets.get(among) ?? among.map((other) => new Set(wordsOf(other)));
  wordSets.set(among, all);
  const others = all.filter((other) => !words.every((word) => other.has(word)));
  const uses = words.map((word) => others.filter((other) => other.has(word)).length);
  const commonFirst = [...words.keys()].toSorted((a, b) => uses[b]! - uses[a]!);
  const textOf = (parts: readonly string[]) => parts.join("").replaceAll(/[-._:/ ]?\u2026+/g, ELLIPSIS);
  let kept = words;
  for (const index of commonFirst) {
    if (textOf(kept).length <= lengthMax) break;
    const rest = kept.filter((word, at) => at !== index && word !== ELLIPSIS);
    if (rest.length > 0 && !others.some((other) => rest.every((word) => other.has(word))))
      kept = kept.with(index, ELLIPSIS);
  }
  // Omitting a long word can make room for a short one again.
  for (const index of commonFirst.toReversed())
    if (textOf(kept.with(index, words[index]!)).length <= lengthMax) kept = kept.with(index, words[index]!);
  return withoutMiddle(textOf(kept), lengthMax);
}

function withoutMiddle(text: string, lengthMax: number): string {
  const half = Math.floor((lengthMax - 1) / 2);
  return text.length <= lengthMax ? text : `${text.slice(0, half)}${ELLIPSIS}${text.slice(-half)}`;
}
