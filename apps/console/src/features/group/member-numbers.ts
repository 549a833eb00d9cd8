/**
 * Numbers a group's members, so that charts and tables can refer to them. A member keeps its number until it leaves; a
 * new member gets the lowest free number.
 */
export class MemberNumbers {
  readonly #numbers = new Map<string, number>();

  /** Returns the numbers of the current members, starting at 1. */
  assign(memberIds: readonly string[]): ReadonlyMap<string, number> {
    const present = new Set(memberIds);
    for (const id of this.#numbers.keys()) if (!present.has(id)) this.#numbers.delete(id);
    const taken = new Set(this.#numbers.values());
    let next = 1;
    for (const id of memberIds) {
      if (this.#numbers.has(id)) continue;
      while (taken.has(next)) next += 1;
      taken.add(next);
      this.#numbers.set(id, next);
    }
    return new Map(this.#numbers);
  }
}

const colours = [
  "var(--g-blue)",
  "var(--g-orange)",
  "var(--g-green)",
  "var(--g-purple)",
  "var(--g-sky)",
  "var(--g-red)",
] as const;

/** Colours repeat after six members. */
export function memberColour(number: number): string {
  return colours[(number - 1) % colours.length] ?? colours[0];
}
