/**
 * A partition can have millions of producers, so Vitrine's clients specify which of them DescribeProducers should list.
 * Apache Kafka ignores the tag and lists all.
 */
import { numbersTag, numberTag, PRODUCERS_TAG, tagNumber, tagNumbers, type UnknownTag } from "./tags.ts";

interface Tagged {
  readonly unknownTags?: readonly UnknownTag[];
}

/** One producer id, or the producers that have an open transaction. */
export type ProducerFilter = number | "open";

/** Why a producer may be missing from a partition's response. */
export interface MissingProducers {
  /** The number of producers that did not fit into the response. */
  readonly omitted: number;
  /** The broker has recently dropped producers before their expiry. */
  readonly mayHaveForgotten: boolean;
}

const OPEN = -1;

export function withProducerFilter<Request extends Tagged>(request: Request, filter?: ProducerFilter): Request {
  if (filter === undefined) return request;
  return { ...request, unknownTags: [numberTag(PRODUCERS_TAG, filter === "open" ? OPEN : filter)] };
}

export function producerFilterOf(request: Tagged): ProducerFilter | null {
  const value = tagNumber(request, PRODUCERS_TAG);
  return value === OPEN ? "open" : value;
}

export function withMissingProducers<Row extends Tagged>(row: Row, missing: MissingProducers): Row {
  const { omitted, mayHaveForgotten } = missing;
  if (omitted === 0 && !mayHaveForgotten) return row;
  return { ...row, unknownTags: [numbersTag(PRODUCERS_TAG, [omitted, Number(mayHaveForgotten)])] };
}

export function missingProducersOf(row: Tagged): MissingProducers {
  const [omitted = 0, mayHaveForgotten = 0] = tagNumbers(row, PRODUCERS_TAG) ?? [];
  return { omitted, mayHaveForgotten: mayHaveForgotten === 1 };
}
