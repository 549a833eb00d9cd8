import { compareText, isHiddenTopic } from "@vitrine/core";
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

/** For lists that must be complete, such as the partitions that an action affects. The order is otherwise kept. */
export function hiddenLast<Item>(items: readonly Item[], topicOf: (item: Item) => string): Item[] {
  return [...items.filter((item) => !isHidden(topicOf(item))), ...items.filter((item) => isHidden(topicOf(item)))];
}
