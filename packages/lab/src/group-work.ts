/** Counts the records that a group's members read, and how many were read more than once. */
export class GroupWork {
  readonly #times = new Map<string, number>();

  /** True: somebody of the group has worked on that record before. */
  note(partition: number, offset: number): boolean {
    const place = `${partition}:${offset}`;
    const times = (this.#times.get(place) ?? 0) + 1;
    this.#times.set(place, times);
    return times > 1;
  }
}
