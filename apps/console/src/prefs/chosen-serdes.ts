/** The serdes that the user chose for topics, in this browser. */
import { KEY_WINDOWS, SERDE_NAMES, type TopicSerdes } from "@vitrine/api";
import { useStore } from "zustand";
import { createStore } from "zustand/vanilla";

const storageKey = "vitrine.serdes";
const topicsMax = 500;

/** By `cluster/topic`, oldest first. */
function readStored(): ReadonlyMap<string, TopicSerdes> {
  try {
    // Through `window`, because Node has a global `localStorage` of its own, which warns when it is read.
    const entries = JSON.parse(window.localStorage.getItem(storageKey) ?? "[]") as [string, TopicSerdes][];
    return new Map(entries.filter(([, serdes]) => isValid(serdes)));
  } catch {
    return new Map(); // storage may be blocked or invalid
  }
}

function isValid({ key, window, value }: TopicSerdes): boolean {
  return SERDE_NAMES.includes(key) && KEY_WINDOWS.includes(window) && SERDE_NAMES.includes(value);
}

const choices = createStore(readStored);
// Otherwise the next choice in this tab would overwrite those of other tabs.
globalThis.addEventListener?.("storage", ({ key }) => key === storageKey && choices.setState(readStored(), true));

export function useChosenSerdes(cluster: string, topic: string): TopicSerdes | null {
  return useStore(choices, (all) => all.get(`${cluster}/${topic}`) ?? null);
}

/** Null removes the choice. */
export function chooseSerdes(cluster: string, topic: string, serdes: TopicSerdes | null): void {
  const name = `${cluster}/${topic}`;
  const entries = [...choices.getState()].filter(([other]) => other !== name).slice(1 - topicsMax);
  if (serdes !== null) entries.push([name, serdes]);
  choices.setState(new Map(entries), true);
  try {
    window.localStorage.setItem(storageKey, JSON.stringify(entries));
  } catch {
    // Storage may be blocked; the choice then lasts until the page is reloaded.
  }
}
