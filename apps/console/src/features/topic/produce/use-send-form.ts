import { useMemo, useState } from "react";
import { useRowKeys } from "../../../live/selectors.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import type { Search } from "../../../rest/search-records.ts";
import { useKeepsPartition, usePartitionCount, userPartitionCount } from "../use-partition-count.ts";
import { letterOfEnvelope, letterOfRecord } from "./dead-letter-replay.ts";
import type { EnvelopeDraft } from "./envelope-editor.tsx";
import { planSend } from "./send-plan.ts";

/** The records that the dialog was opened for. */
export interface SendSource {
  readonly search: Search;
  /** The matches that are loaded. */
  readonly listed: readonly TailRecord[];
  /** Records that match; null: the search has not finished. */
  readonly count: number | null;
}

export type SendForm = ReturnType<typeof useSendForm>;

/** The user's choices in the send dialog, and the plan that follows from them. */
export function useSendForm({ search, listed, count }: SendSource, draft: EnvelopeDraft | null) {
  const [target, setTarget] = useState<string | null>(null);
  const [keepsErrorHeaders, setKeepsErrorHeaders] = useState<boolean | null>(null);
  // An edit may change the headers, so the plan is made from the edited lines while they are valid.
  const lines = draft?.parsed.ok === true ? draft.parsed.lines : null;
  const isComplete = lines !== null || count !== null;
  const letters = useMemo(() => lines?.map(letterOfEnvelope) ?? listed.map(letterOfRecord), [lines, listed]);
  // `userPartitionCount` reads the store, so the plan is made again when a topic is created or deleted.
  const topics = useRowKeys("topics");
  const plan = useMemo(
    () => planSend({ target, letters, isComplete, keepsErrorHeaders, partitionCountOf: userPartitionCount }),
    [target, letters, isComplete, keepsErrorHeaders, topics],
  );
  const partition = usePartitionChoice(search.topic, target ?? "");
  return {
    target,
    setTarget,
    setKeepsErrorHeaders,
    partition,
    plan,
    lines,
    isComplete,
    /** Reads the envelopes. In a replay they must not name the partition of the dead letter itself. */
    search: { ...search, keepsPartition: target !== null && !plan.isReplay && partition.isKept },
  };
}

/** Whether copies keep the number of their partition. */
function usePartitionChoice(source: string, target: string) {
  const [chosen, choose] = useState<boolean | null>(null);
  const [sourceCount, targetCount] = [usePartitionCount(source), usePartitionCount(target)];
  const isImpossible = (targetCount ?? Infinity) < (sourceCount ?? 0);
  const isKeptByDefault = useKeepsPartition(source, target);
  return { isKept: !isImpossible && (chosen ?? isKeptByDefault), isImpossible, choose };
}
