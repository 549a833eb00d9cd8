/** The practice clients that are running. They outlive their page, so this is apart from their lazily loaded code. */
import { createStore } from "zustand/vanilla";

export interface RunningPractice {
  readonly topic: string;
  readonly isFlowing: boolean;
  readonly consumerCount: number;
  /** Its own controls are on the page. */
  readonly isShown: boolean;
  readonly stop: () => void;
}

/** One topic at a time, which bounds the connections that a tab opens. */
export const runningPractice = createStore<RunningPractice | null>(() => null);
