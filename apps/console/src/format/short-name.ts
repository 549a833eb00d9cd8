/** Shortens long names. Related names share most of their words, so cutting at a fixed position makes them equal. */
const ELLIPSIS = "\u2026";

/** Each word includes the separator after it. */
const wordsOf = (name: string) => name.split(/(?<=[-._:/ ])|(?<=[a-z])(?=[A-Z])/);
const wordSets = new WeakMap<readonly string[], ReadonlySet<string>[]>();
/** Group and client ids can be kilobytes long, and the work grows faster than the number of words. */
const WORDS_MAX = 40;
/** Fits on the two lines of a narrow table column. */
export const CELL_LENGTH_MAX = 22;

/** Keeps the words that tell this name from the others `among` the names, and as many around them as fit. */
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
    const rest = kept.filter((word, at) => at !== index && word !== ELLIPSIS);
    if (rest.length > 0 && !others.some((other) => rest.every((word) => other.has(word))))
      kept = kept.with(index, ELLIPSIS);
  }
  // The remaining room goes to their neighbours, so that the text stays in few pieces: the rarest, then the following.
  const isKept = (index: number) => (kept[index] ?? ELLIPSIS) !== ELLIPSIS;
  for (;;) {
    const [next] = [...words.keys()]
      .filter((index) => kept[index] !== words[index] && (isKept(index - 1) || isKept(index + 1)))
      .toSorted((a, b) => uses[a]! - uses[b]! || Number(isKept(b - 1)) - Number(isKept(a - 1)));
    if (next === undefined || textOf(kept.with(next, words[next]!)).length > lengthMax)
      return withoutMiddle(textOf(kept), lengthMax);
    kept = kept.with(next, words[next]!);
  }
}

function withoutMiddle(text: string, lengthMax: number): string {
  const half = Math.floor((lengthMax - 1) / 2);
  return text.length <= lengthMax ? text : `${text.slice(0, half)}${ELLIPSIS}${text.slice(-half)}`;
}
