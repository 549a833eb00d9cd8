/**
 * A private ListOffsets query that returns the offset ranges that may contain a key. The caller then fetches those
 * ranges as usual, so this query exposes no records.
 */
import { errorCode, Offset } from "@vitrine/core";
import {
  keyAnswerTag,
  type KeyQuestion,
  type ListOffsetsResponseListOffsetsPartitionResponse,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";

/** An answer without the tag: it cannot be told. */
export function tellKeyPlaces(
  runtime: Runtime,
  { log }: Partition,
  question: KeyQuestion,
  answer: ListOffsetsResponseListOffsetsPartitionResponse,
  done: () => void,
): void {
  answer.errorCode = errorCode("NONE");
  const from = Offset(Math.max(question.from, log.logStartOffset));
  const upTo = Offset(question.upTo);
  // What is committed is on disk. A new leader may not know yet how far that is.
  if (upTo > log.highWatermark) {
    answer.errorCode = errorCode("OFFSET_NOT_AVAILABLE");
    return done();
  }
  runtime.findKey(log, { hash: question.hash, from, upTo, order: question.order }, (places) => {
    if (places) Object.assign(answer, { unknownTags: [keyAnswerTag(places)] });
    done();
  });
}
