import { compareText, countedWithInternal, isHiddenTopic } from "@vitrine/core";
import { useMemo } from "react";
import { useRowKeys } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";

/** Whether lists hide the topic by default. It depends on the view `topics`, which the shell subscribes to. */
export function isHidden(topic: string): boolean {
  return isHiddenTopic(topic, liveStore.getState().views.get("topics")?.rows ?? new Set());
}

/** The sorted names of the topics that are not hidden. */
export function useUserTopics(): readonly string[] {
  const all = useRowKeys("topics");
  return useMemo(() => all.filter((topic) => !isHidden(topic)).toSorted(compareText), [all]);
}

/** Counts the items of the user's topics, and those of internal topics separately. */
export function countOwn(items: readonly { readonly topic: string }[], noun: string): string {
  return countedWithInternal(items.length, items.filter(({ topic }) => isHidden(topic)).length, noun);
}

/** For lists that must be complete, such as the partitions that an action affects. The order is otherwise kept. */
export function hiddenLast<Item>(items: readonly Item[], topicOf: (item: Item) => string): Item[] {
  return [...items.filter((item) => !isHidden(topicOf(item))), ...items.filter((item) => isHidden(topicOf(item)))];
}
