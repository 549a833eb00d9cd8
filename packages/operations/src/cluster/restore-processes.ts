/** Undoes all process actions, for a reset (FO5). */
import { type ProcessRow, RECOVERY_ACTIONS, rejectAs } from "@vitrine/api";
import { untilMetadata } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { ProcessControl } from "./process-control.ts";

const CHECK_INTERVAL_MS = 100;
/** A node that cannot start fails the reset with its reason, instead of being restarted until the deadline. */
const FAILURES_MAX = 6;

/** Resolves when every node runs and every broker is unfenced. The deadline is a time of `performance.now()`. */
export async function restoreProcesses(engine: Engine, control: ProcessControl, deadlineMs: number): Promise<void> {
  const isMissing = ({ id, state }: ProcessRow) => {
    const broker = engine.broker(id);
    return state !== "running" || broker?.fenced === true || broker?.inControlledShutdown === true;
  };
  const isRestored = () => engine.hasQuorum() && !control.rows().some(isMissing);
  const failures: string[] = [];
  while (!isRestored()) {
    if (performance.now() > deadlineMs || failures.length >= FAILURES_MAX) {
      const ids = control
        .rows()
        .filter(isMissing)
        .map(({ id }) => id);
      const reason = ids.length === 0 ? "it has no controller quorum" : `nodes [${ids.join(", ")}] have not rejoined`;
      rejectAs("BROKER_NOT_AVAILABLE", `the cluster cannot be reset: ${failures.at(-1) ?? reason}; see its logs`);
    }
    // Concurrently, because a node needs the others to become ready. One that is frozen and isolated takes two rounds.
    await Promise.all(
      control.rows().map(async ({ kind, id, state }) => {
        const verb = RECOVERY_ACTIONS[state];
        const result = verb && (await control.run({ verb, kind, id }));
        if (result?.ok === false) failures.push(result.detail);
      }),
    );
    await untilMetadata(engine, isRestored, performance.now() + CHECK_INTERVAL_MS);
  }
}
