import { createStore } from "zustand/vanilla";

export type DemoAction = "start" | "remove";

interface DemoState {
  readonly isOpen: boolean;
  /** This tab runs the group's member and the queue's worker. */
  readonly isConsuming: boolean;
  /** The action that is in progress or has failed, and the index of its current step. */
  readonly progress: { readonly action: DemoAction; readonly step: number } | null;
  readonly error: string | null;
}

const CONSUMING_KEY = "vitrine.demo-consumers";

/** A reload keeps the consumers running, but opening the console in another tab starts none. */
function wasConsuming(): boolean {
  try {
    return sessionStorage.getItem(CONSUMING_KEY) === "true";
  } catch {
    return false;
  }
}

export const demoStore = createStore<DemoState>(() => ({
  isOpen: false,
  isConsuming: wasConsuming(),
  progress: null,
  error: null,
}));

export function setConsuming(isConsuming: boolean): void {
  demoStore.setState({ isConsuming });
  try {
    sessionStorage.setItem(CONSUMING_KEY, String(isConsuming));
  } catch {
    // Without storage, the user resumes the consumers after a reload.
  }
}

export function openDemo(): void {
  demoStore.setState({ isOpen: true });
}
