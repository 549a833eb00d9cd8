/** The rows selected for a bulk action. */
export interface Picking {
  readonly picked: ReadonlySet<string>;
  readonly onPick: (picked: ReadonlySet<string>) => void;
  /** The row's noun for screen readers, such as "topic". */
  readonly noun: string;
  /** Unselectable rows have no checkbox. */
  readonly canPick: (key: string) => boolean;
}

/** Toggles `key`. With an anchor, sets the range between the two to the anchor's state. */
export function pickRow(
  { picked, canPick }: Pick<Picking, "picked" | "canPick">,
  keys: readonly string[],
  key: string,
  anchor: string | null,
): ReadonlySet<string> {
  const next = new Set(picked);
  const [at, from] = [keys.indexOf(key), anchor === null ? -1 : keys.indexOf(anchor)];
  if (from < 0 || at === from) {
    if (!next.delete(key) && canPick(key)) next.add(key);
    return next;
  }
  const isOn = picked.has(anchor ?? "");
  for (const one of keys.slice(Math.min(at, from), Math.max(at, from) + 1))
    if (!isOn) next.delete(one);
    else if (canPick(one)) next.add(one);
  return next;
}

/** Selects all selectable rows, or clears the selection if they are already selected. */
export function pickAll({ picked, canPick }: Pick<Picking, "picked" | "canPick">, keys: readonly string[]) {
  const eligible = keys.filter(canPick);
  return eligible.every((key) => picked.has(key)) ? new Set<string>() : new Set(eligible);
}
