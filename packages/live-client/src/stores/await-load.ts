import { httpProblem } from "@vitrine/api";
import type { ProblemError } from "../problem-error.ts";
import type { Store, SubscriptionState } from "./store-types.ts";
import { clientClosed, storeError } from "./write-checks.ts";
import { WAIT_MS } from "./write-model.ts";

/**
 * Listens to a store until it has every record that it can get, and resolves with that snapshot. An open transaction
 * can hide records for many minutes, so it does not wait for that; the snapshot's `staleReason` reports it.
 */
export async function awaitLoad<Snapshot extends SubscriptionState>(store: Store<Snapshot>): Promise<Snapshot> {
  let stop: (() => void) | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    return await new Promise<Snapshot>((resolve, reject) => {
      timer = setTimeout(() => reject(timeoutOf(store.getSnapshot())), WAIT_MS);
      stop = store.subscribe((snapshot) => {
        const { status, error, staleReason } = snapshot;
        if (status === "error") reject(storeError(error!));
        // With a listener, only a closed client is inactive.
        else if (staleReason === "inactive") reject(storeError(clientClosed()));
        else if (status === "caught-up" && (staleReason === null || staleReason === "transaction")) resolve(snapshot);
      });
    });
  } finally {
    clearTimeout(timer);
    stop?.();
  }
}

function timeoutOf({ staleReason, error }: SubscriptionState): ProblemError {
  const cause = error?.detail ?? "check the connection and the cluster";
  const detail = `the store is not current after 40 s, with the reason "${staleReason}"; ${cause}`;
  const problem = { status: 0, slug: "store-timeout", title: "Load failed", detail, retriable: true };
  return storeError(httpProblem(problem));
}
