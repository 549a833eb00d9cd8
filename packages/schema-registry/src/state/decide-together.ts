/** Decides several changes as one batch. Each is decided as if the earlier ones were already applied. */
import { RegistryError } from "../registry-error.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import type { Registry } from "./registry.ts";

export type Decide<Reply> = (registry: Registry) => Decision<Reply> | RegistryError;

export interface DecidedTogether {
  readonly records: readonly RegistryRecord[];
  /** The outcomes of the leading changes that fit in the batch. Valid once all records are committed. */
  readonly outcomes: readonly unknown[];
}

/** Returns at least one outcome, and leaves the registry unchanged. `isEnough` ends the batch early. */
export function decideTogether(
  registry: Registry,
  changes: readonly Decide<unknown>[],
  isEnough: () => boolean = () => false,
): DecidedTogether {
  const records: RegistryRecord[] = [];
  const outcomes: unknown[] = [];
  const undo: (() => void)[] = [];
  try {
    for (const decide of changes) {
      if (outcomes.length > 0 && isEnough()) break;
      const decision = decide(registry);
      if (decision instanceof RegistryError) {
        outcomes.push(decision);
        continue;
      }
      const added = decision.records.map((record) => registry.state.tryVersion(record.key, record.value));
      undo.push(...added.filter((back) => back !== null));
      // Only new versions can be rolled back, so any other change needs its own batch.
      const isAlone = added.includes(null);
      if (isAlone && records.length > 0) break;
      records.push(...decision.records);
      outcomes.push(decision.reply);
      if (isAlone) break;
    }
  } finally {
    for (const back of undo.toReversed()) back();
  }
  return { records, outcomes };
}
