/** Asks the leaders which offset ranges may contain a key, so that a search reads only those ranges. */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/engine";
import { type KeyAnswer, keyAnswerOf, keyQuestionTag, newListOffsetsRequest } from "@vitrine/protocol/types";
import { LATEST } from "@vitrine/kafka-client";
import type { SearchOrder, SearchWindow } from "./search-window.ts";

const LIST_OFFSETS = 2;
const ANSWER_MS = 5_000;

export interface PlacesFailure {
  readonly partition: number;
  readonly error: ErrorName | CallFailure;
}

/** Tells the windows. Gives the first failure that may pass. */
export async function learnKeyPlaces(
  engine: Engine,
  topic: TopicInfo,
  windows: readonly SearchWindow[],
  { hash, order }: { readonly hash: number; readonly order: SearchOrder },
): Promise<PlacesFailure | null> {
  const groups = Map.groupBy(windows, ({ partition }) => topic.partitions[partition]?.leader ?? -1);
  const failures = await Promise.all(
    Array.from(groups, async ([leader, group]): Promise<PlacesFailure | null> => {
      const { partition } = group[0]!;
      if (leader === -1) return { partition, error: "LEADER_NOT_AVAILABLE" };
      const partitions = group.map(({ partition: partitionIndex, left }) => ({
        partitionIndex,
        currentLeaderEpoch: -1,
        timestamp: LATEST,
        unknownTags: [keyQuestionTag({ hash, from: left.from, upTo: left.until, order })],
      }));
      const request = newListOffsetsRequest({
        replicaId: -1,
        timeoutMs: ANSWER_MS,
        topics: [{ name: topic.name, partitions }],
      });
      const result = await engine.call(LIST_OFFSETS, request, { to: { node: leader }, timeoutMs: ANSWER_MS });
      if (!result.ok) return { partition, error: result.reason };
      let failure: PlacesFailure | null = null;
      for (const window of group) {
        const answer = result.body.topics[0]?.partitions.find((row) => row.partitionIndex === window.partition);
        const error = answer === undefined ? "UNKNOWN_SERVER_ERROR" : errorFromCode(answer.errorCode).name;
        if (answer === undefined || error !== "NONE") failure ??= { partition: window.partition, error };
        else window.learn(keyAnswerOf(answer) ?? anywhere(window, order));
      }
      return failure;
    }),
  );
  return failures.find((failure) => failure !== null) ?? null;
}

/** A broker that cannot tell: all is looked at. */
function anywhere({ left: { from, until } }: SearchWindow, order: SearchOrder): KeyAnswer {
  return { spans: [{ from, upTo: until }], reached: order === "newest" ? from : until, indexed: 0 };
}
