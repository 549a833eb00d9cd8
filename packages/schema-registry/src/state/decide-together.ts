/** Decides several changes as one batch. Each is decided as if the earlier ones were already applied. */
import { Refusal } from "../refusal.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import type { Registry } from "./registry.ts";

export type Decide<Reply> = (registry: Registry) => Decision<Reply> | Refusal;

export interface DecidedTogether {
  readonly records: readonly RegistryRecord[];
  /** Of the first changes, as many as go together; each counts once all records are written. */
  readonly outcomes: readonly unknown[];
}

/** Gives at least one outcome. The registry is the same afterwards. `isEnough`: no more are to be decided. */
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
      if (decision instanceof Refusal) {
        outcomes.push(decision);
        continue;
      }
      const added = decision.records.map((record) => registry.state.tryVersion(record.key, record.value));
      undo.push(...added.filter((back) => back !== null));
      // Only new versions can be taken back: what changes anything else goes by itself.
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
