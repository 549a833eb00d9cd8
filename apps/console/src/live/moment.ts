/** The point in time that the pages show. It is stored in the URL as `?at=`, so historical views can be linked. */
import { useStore } from "zustand";
import { createStore } from "zustand/vanilla";

export interface Moment {
  /** As in the address: a time, an age, or a position in the metadata log. */
  readonly at: string;
  /** Position and time of the last change before it; null until the gateway has answered. */
  readonly offset: number | null;
  readonly ts: number | null;
  /** Why nothing can be shown of it. */
  readonly fault: string | null;
}

interface MomentState {
  /** null: now. */
  readonly moment: Moment | null;
  /** Rows that the last change before the moment changed, by view. */
  readonly changes: ReadonlyMap<string, ReadonlySet<string>>;
}

export const momentStore = createStore<MomentState>(() => ({ moment: null, changes: new Map() }));

export function useMoment(): Moment | null {
  return useStore(momentStore, ({ moment }) => moment);
}

export const pastReason = "This is a historical view. Go back to live to make changes.";

/** Why nothing can be changed on this page; null: it shows the present. */
export function usePastReason(): string | null {
  return useStore(momentStore, ({ moment }) => (moment === null ? null : pastReason));
}

/** Whether the last change before the moment changed this row. */
export function useIsChanged(view: string, row: string): boolean {
  return useStore(momentStore, ({ moment, changes }) => moment !== null && changes.get(view)?.has(row) === true);
}

/** What `?at=` may be; other texts in it are links to events, which once had that name. */
export function isMoment(text: string | undefined): text is string {
  return text !== undefined && /^(\d{1,15}|\d{4}-\d\d-\d\d[\d:.TZ+-]*|-\d+(\.\d+)?(ms|s|m|h|d|w)?)$/.test(text);
}
