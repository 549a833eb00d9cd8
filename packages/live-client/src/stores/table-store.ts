/** The rows of a SQL table as a store, with the health signals of every other store. */
import type { Cluster } from "../browser-types.ts";
import { signalsOf, STARTING } from "../freshness.ts";
import { notifyAll } from "../notify-listeners.ts";
import type { Store, Table } from "./store-types.ts";

const LOADING = { ...signalsOf(STARTING), error: null };
const EMPTY: Table<never> = { rows: [], texts: [], ...LOADING };

/** Watches the table while the store has a listener. It waits for a table that does not exist yet. */
export function tableStore<Row = Record<string, unknown>>(cluster: Cluster, name: string): Store<Table<Row>> {
  const listeners = new Set<{ readonly listener: (snapshot: Table<Row>) => void }>();
  let snapshot: Table<Row> = EMPTY;
  let stop: (() => void) | undefined;
  let isScheduled = false;
  /** New rows and their state arrive one after the other, and a listener must not see the first without the second. */
  const change = (fields: Partial<Table<Row>>) => {
    snapshot = { ...snapshot, ...fields };
    if (isScheduled) return;
    isScheduled = true;
    void Promise.resolve().then(() => {
      isScheduled = false;
      notifyAll(listeners, ({ listener }) => listener(snapshot));
    });
  };
  return {
    getSnapshot: () => snapshot,
    subscribe(listener) {
      if (stop === undefined) {
        if (snapshot !== EMPTY) snapshot = { ...snapshot, ...LOADING };
        stop = cluster.watchTable<Row>(name, (rows, texts) => change({ rows, texts }), { onState: change });
      }
      const entry = { listener };
      listeners.add(entry);
      listener(snapshot);
      return () => {
        if (!listeners.delete(entry) || listeners.size > 0) return;
        stop?.();
        stop = undefined;
        snapshot = { ...snapshot, ...signalsOf({ ...STARTING, status: snapshot.status, isAbandoned: true }) };
      };
    },
  };
}
