/**
 * Entry point of the commit thread. It appends whatever is in the ring to staging.db as one row, syncs, and reports the
 * position. It blocks on the ring and never returns to its event loop.
 */
import { parentPort, workerData } from "node:worker_threads";
import { describeError, isBusy, isFull } from "../disk/disk-errors.ts";
import { retryingReads } from "../disk/read-errors.ts";
import { StagedMarker } from "../recovery/durable-marker.ts";
import { PolledCollection } from "../transfer/shared-garbage.ts";
import { sharedNowMs } from "../transfer/thread-clock.ts";
import { Ring } from "./ring.ts";
import { StagingFile, type StagingOptions } from "./staging-file.ts";

export interface CommitThreadData {
  readonly options: StagingOptions & { readonly readRetryMs: number };
  readonly ring: SharedArrayBuffer;
}

export type FromCommitThread =
  | { readonly type: "ready" }
  /** The disk failed. After any other error the thread exits, and commits go to the storage thread instead. */
  | { readonly type: "failed"; readonly reason: string };

const post = (message: FromCommitThread) => parentPort!.postMessage(message);
const { options, ring: memory } = workerData as CommitThreadData;
const ring = new Ring(memory);
const file = new StagingFile(options);
const marker = new StagedMarker(options.dir);
const collection = new PolledCollection(sharedNowMs());
post({ type: "ready" });
try {
  for (let span = ring.awaitUnstaged(); span; span = ring.awaitUnstaged()) {
    const beganMs = sharedNowMs();
    const { sequence, indexedSequence } = span;
    const entries = ring.bytes.subarray(span.start, span.end);
    retryingReads(options.readRetryMs, () => file.append(sequence, entries, indexedSequence));
    marker.record(sequence);
    ring.markStaged(span.next, beganMs, sharedNowMs());
    collection.poll(beganMs);
  }
} catch (error) {
  const reason = describeError(error);
  if (isFull(error) || isBusy(error)) throw new Error(reason, { cause: error });
  post({ type: "failed", reason });
} finally {
  marker.close();
  file.close();
}
