/** Changes to a queue's dead jobs exclude each other across processes (QD3). */
import { throwProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, GroupLock, pollUntil } from "@vitrine/kafka-client";
import { redriveInProgress } from "./problems.ts";
import { redriveGroup } from "@vitrine/protocol/types";

const LOCK_WAIT_MS = 10_000;

/** `renew` fails if the lock was lost. */
export async function withRedriveLock<Result>(
  engine: Engine,
  queue: string,
  change: (renew: () => Promise<void>) => Promise<Result>,
): Promise<Result> {
  const lockGroup = `${redriveGroup(queue)}.lock`;
  const lock = new GroupLock(engine, lockGroup);
  try {
    const acquire = async () => ((await lock.tryAcquire()) ? true : null);
    if ((await pollUntil(acquire, { timeoutMs: LOCK_WAIT_MS, backoffMs: 20 })) === null)
      throwProblem(redriveInProgress(queue));
    return await change(async () => {
      if (!(await lock.renew())) throwProblem(redriveInProgress(queue));
    });
  } finally {
    await lock.release();
    // Best-effort cleanup. It fails if the next redrive holds the lock, or if the caller may not delete groups.
    await new Admin(engine).deleteGroup(lockGroup).catch(() => undefined);
  }
}
