/** Explains the parts of a valid query whose result may surprise its author (XP34). */
import type { Query } from "../language/statement.ts";
import type { Notice } from "../queries/query-result.ts";
import { deduplicates, DEDUPLICATION_ADVICE } from "./deduplication.ts";

export function adviceFor(query: Query, { isPull = false } = {}): Notice[] {
  return !isPull && deduplicates(query)
    ? [{ reason: "repeated_keys", message: DEDUPLICATION_ADVICE, count: null }]
    : [];
}

/** A notice replaces an earlier one with its reason, so one from the running query repeats the advice. */
export function includingAdvice(notice: Notice, advice: readonly Notice[]): Notice {
  const earlier = advice.find(({ reason }) => reason === notice.reason);
  return earlier === undefined ? notice : { ...notice, message: `${earlier.message} ${notice.message}` };
}
