/** The state of each topic's Produce tab. It survives navigation, but not a page reload. */
import { useStore } from "zustand";
import { createStore } from "zustand/vanilla";
import { blankDraft, type Draft } from "./envelope.ts";
import type { Receipt } from "./produce-receipts.tsx";

interface ProduceState {
  readonly draft: Draft;
  readonly acks: string;
  /** Newest first. */
  readonly receipts: readonly Receipt[];
}

const topicsMax = 20;
const receiptsMax = 50;
const blank: ProduceState = { draft: blankDraft, acks: "all", receipts: [] };
const states = createStore<ReadonlyMap<string, ProduceState>>(() => new Map());

export function useProduceState(topic: string): ProduceState {
  return useStore(states, (all) => all.get(topic) ?? blank);
}

/** Evicts the least recently changed topic at the limit. */
export function saveProduceState(topic: string, change: Partial<ProduceState>): void {
  const all = states.getState();
  const others = [...all].filter(([name]) => name !== topic).slice(1 - topicsMax);
  states.setState(new Map([...others, [topic, { ...(all.get(topic) ?? blank), ...change }]]), true);
}

export function addReceipt(topic: string, receipt: Omit<Receipt, "n">): void {
  const { receipts } = states.getState().get(topic) ?? blank;
  saveProduceState(topic, {
    receipts: [{ n: (receipts[0]?.n ?? 0) + 1, ...receipt }, ...receipts].slice(0, receiptsMax),
  });
}
