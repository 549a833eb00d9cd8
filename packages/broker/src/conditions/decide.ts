import type { FailedCondition, KeyState, RecordCondition } from "@vitrine/protocol/types";

/**
 * The conditions of a batch that do not hold (CW1 to CW3). `digests` identifies the key of each record, and `states`
 * has the key's state for each condition.
 */
export function failedConditions(
  digests: readonly (string | null)[],
  conditions: readonly RecordCondition[],
  states: readonly KeyState[],
): FailedCondition[] {
  const failed: FailedCondition[] = [];
  const written = new Set<string | null>();
  let next = 0;
  digests.forEach((digest, index) => {
    const failure = conditions[next]?.index === index && check(conditions[next]!, states[next++]!, written.has(digest));
    if (failure) failed.push(failure);
    else written.add(digest);
  });
  return failed;
}

function check({ index, expected }: RecordCondition, state: KeyState, isRepeated: boolean): FailedCondition | null {
  if (state === "transaction") return { index, reason: "transaction" };
  const current = state === null || state.isTombstone ? null : { offset: state.offset, leaderEpoch: state.leaderEpoch };
  if (current?.offset !== expected?.offset || current?.leaderEpoch !== expected?.leaderEpoch)
    return { index, reason: "mismatch", current };
  return isRepeated ? { index, reason: "repeated" } : null;
}
