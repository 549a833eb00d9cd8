import { blankDraft, type Draft } from "./envelope.ts";

const draftsMax = 20;
const drafts = new Map<string, Draft>();

/** A topic's unsent produce form. It survives navigation, but not a page reload. */
export function loadDraft(topic: string): Draft {
  return drafts.get(topic) ?? blankDraft;
}

/** Evicts the least recently edited draft at the limit. */
export function saveDraft(topic: string, draft: Draft): void {
  drafts.delete(topic);
  drafts.set(topic, draft);
  if (drafts.size > draftsMax) for (const oldest of drafts.keys()) if (drafts.delete(oldest)) break;
}
