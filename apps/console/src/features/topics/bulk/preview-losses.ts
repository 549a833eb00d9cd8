import { type Deletion, previewConfig, previewDelete, topicPath } from "../../../rest/deletion.ts";
import { explain } from "../../../rest/problem-error.ts";
import { runAll } from "./run-all.ts";
import type { TopicAction } from "./topic-action.ts";

const UNCOUNTED = "cannot count the records to delete: a leader is not responding";

/** What a bulk action would delete from a topic, or the error of its dry run. */
export type Loss = (Deletion & { readonly bytes: number | null }) | { readonly message: string };

export type Losses = ReadonlyMap<string, Loss>;

export function deletionIn(losses: Losses | undefined, topic: string) {
  const loss = losses?.get(topic);
  return loss === undefined || "message" in loss ? undefined : loss;
}

/** The dry run of the action for each topic. Adding partitions deletes nothing, and has none. */
export async function previewLosses(
  action: TopicAction,
  topics: readonly string[],
  signal: AbortSignal,
  previous: Losses | undefined,
): Promise<Losses> {
  const losses = new Map<string, Loss>();
  if (action.kind === "partitions") return losses;
  const lossOf = async (topic: string): Promise<Loss> => {
    const before = deletionIn(previous, topic);
    if (action.kind !== "config") {
      const path = `${topicPath(topic)}${action.kind === "empty" ? "/records" : ""}`;
      return { ...(await previewDelete(path, signal, before)), bytes: null };
    }
    const found = await previewConfig(topic, { [action.name]: action.value }, signal, before);
    if (found.limit === null) return { message: UNCOUNTED };
    return { ...found, bytes: found.would_delete === null ? 0 : found.would_delete.bytes };
  };
  await runAll(topics, {
    execute: async (topic) => {
      losses.set(topic, await lossOf(topic));
      return "";
    },
    explain: (error) => explain(error).text,
    onOutcome: (topic, { state, text }) => {
      if (state === "failed") losses.set(topic, { message: text });
    },
    concurrency: 4,
    signal,
  });
  return losses;
}

/** The most that the topics lose together. A figure is null if it is unknown for any of them. */
export function totalLoss(losses: Losses | undefined): { records: number | null; bytes: number | null } {
  const known = [...(losses?.values() ?? [])].filter((loss) => "limit" in loss);
  if (known.length !== losses?.size) return { records: null, bytes: null };
  const sum = (figures: readonly (number | null)[]) =>
    figures.reduce((all, figure) => (all === null || figure === null ? null : all + figure), 0);
  return {
    records: sum(known.map(({ limit }) => limit)),
    bytes: sum(known.map(({ bytes }) => bytes)),
  };
}
