import type { TopicFields } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { useDeferredValue } from "react";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";
import { runAll } from "./run-all.ts";
import type { TopicAct } from "./topic-act.ts";

const atOnce = 4;
const unknownLoss = "cannot count the records to delete: a leader is not responding";

/** The data that a config change would delete from a topic, or the error of its dry run. */
export type ConfigLoss = { readonly records: number; readonly bytes: number | null } | { readonly refused: string };

interface ConfigLosses {
  readonly isPending: boolean;
  /** The dry run failed for at least one topic. */
  readonly isIncomplete: boolean;
  readonly records: number;
  readonly bytes: number | null;
  readonly byTopic: ReadonlyMap<string, ConfigLoss>;
}

const nothing: ConfigLosses = { isPending: false, isIncomplete: false, records: 0, bytes: 0, byTopic: new Map() };

/** Previews the records that a config change would delete from each topic. `act` is null until the form is valid. */
export function useConfigLoss(
  act: (TopicAct & { readonly kind: "config" }) | null,
  topics: readonly TopicFields[],
): ConfigLosses {
  const key = act === null ? "" : JSON.stringify([act.name, act.value]);
  const asked = useDeferredValue(key);
  const names = topics.map(({ name }) => name);
  const losses = useQuery({
    queryKey: ["config-loss", asked, names],
    queryFn: ({ signal }) => lossesOf(names, JSON.parse(asked) as [string, string | null], signal),
    enabled: asked !== "",
    staleTime: 5_000,
    retry: false,
  });
  if (key === "") return nothing;
  if (losses.data === undefined || asked !== key) return { ...nothing, isPending: true };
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
    act: async (topic) => {
      const { would_delete: loss } = await http.previewTopicConfig(topic, { [setting]: value });
      if (loss !== null && loss.unavailable.length > 0) throw new Error(unknownLoss);
      byTopic.set(topic, { records: loss?.records ?? 0, bytes: loss === null ? 0 : loss.bytes });
      return "";
    },
    explain: (error) => (error instanceof Error && error.message === unknownLoss ? unknownLoss : explain(error).text),
    onOutcome: (topic, { state, text }) => {
      if (state === "failed") byTopic.set(topic, { refused: text });
    },
    atOnce,
    signal,
  });
  return byTopic;
}
