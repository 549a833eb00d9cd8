/** Which part of its log the window of each partition shows, and its form in the URL: `log=0:..120,2:88..`. */

/** `until` and `from` fix the window's right or left end at an offset. */
export type Anchor = { readonly kind: "latest" } | { readonly kind: "until" | "from"; readonly offset: number };

export const LATEST: Anchor = { kind: "latest" };

/** Older entries are dropped, so that the URL stays short. */
const ANCHORS_MAX = 24;

/** Ignores invalid entries. */
export function parseAnchors(text: string | undefined): ReadonlyMap<number, Anchor> {
  const anchors = new Map<number, Anchor>();
  for (const entry of (text ?? "").split(",")) {
    const [, partition, until, from] = /^(\d{1,9}):(?:\.\.(\d{1,16})|(\d{1,16})\.\.)$/.exec(entry) ?? [];
    const offset = Number(until ?? from);
    if (Number.isSafeInteger(offset))
      anchors.set(Number(partition), { kind: until === undefined ? "from" : "until", offset });
  }
  return anchors;
}

export function withAnchor(text: string | undefined, partition: number, anchor: Anchor): string {
  const others = [...parseAnchors(text)].filter(([other]) => other !== partition);
  return [...others, [partition, anchor] as const]
    .flatMap(([p, one]) => (one.kind === "latest" ? [] : `${p}:${anchorText(one)}`))
    .slice(-ANCHORS_MAX)
    .join();
}

export function anchorText(anchor: Anchor): string {
  if (anchor.kind === "latest") return "";
  return anchor.kind === "until" ? `..${anchor.offset}` : `${anchor.offset}..`;
}
