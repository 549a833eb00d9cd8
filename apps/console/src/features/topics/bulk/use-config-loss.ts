import type { TopicFields } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { useDeferredValue } from "react";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";
import { runAll } from "./run-all.ts";
import type { TopicAction } from "./topic-action.ts";

const concurrency = 4;
const unknownLoss = "cannot count the records to delete: a leader is not responding";

/** The data that a config change would delete from a topic, or the error of its dry run. */
export type ConfigLoss = { readonly records: number; readonly bytes: number | null } | { readonly message: string };

interface ConfigLosses {
  readonly isPending: boolean;
  /** The dry run failed for at least one topic. */
  readonly isIncomplete: boolean;
  readonly records: number;
  readonly bytes: number | null;
  readonly byTopic: ReadonlyMap<string, ConfigLoss>;
}

const empty: ConfigLosses = { isPending: false, isIncomplete: false, records: 0, bytes: 0, byTopic: new Map() };

/** Previews the records that a config change would delete from each topic. `action` is null until the form is valid. */
export function useConfigLoss(
  action: (TopicAction & { readonly kind: "config" }) | null,
  topics: readonly TopicFields[],
): ConfigLosses {
  const key = action === null ? "" : JSON.stringify([action.name, action.value]);
  const deferred = useDeferredValue(key);
  const names = topics.map(({ name }) => name);
  const losses = useQuery({
    queryKey: ["config-loss", deferred, names],
    queryFn: ({ signal }) => lossesOf(names, JSON.parse(deferred) as [string, string | null], signal),
    enabled: deferred !== "",
    staleTime: 5_000,
    retry: false,
  });
  if (key === "") return empty;
  if (losses.data === undefined || deferred !== key) return { ...empty, isPending: true };
  const known = [...losses.data.values()].filter((loss) => "records" in loss);
  return {
    isPending: false,
    isIncomplete: known.length < topics.length,
    records: known.reduce((sum, { records }) => sum + records, 0),
    bytes: known.some(({ bytes }) => bytes === null) ? null : known.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0),
    byTopic: losses.data,
  };
}

async function lossesOf(
  topics: readonly string[],
  [setting, value]: [string, string | null],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, ConfigLoss>> {
  const byTopic = new Map<string, ConfigLoss>();
  await runAll(topics, {
    execute: async (topic) => {
      const { would_delete: loss } = await http.previewTopicConfig(topic, { [setting]: value });
      if (loss !== null && loss.unavailable.length > 0) throw new Error(unknownLoss);
      byTopic.set(topic, { records: loss?.records ?? 0, bytes: loss === null ? 0 : loss.bytes });
      return "";
    },
    explain: (error) => (error instanceof Error && error.message === unknownLoss ? unknownLoss : explain(error).text),
    onOutcome: (topic, { state, text }) => {
      if (state === "failed") byTopic.set(topic, { message: text });
    },
    concurrency,
    signal,
  });
  return byTopic;
}
