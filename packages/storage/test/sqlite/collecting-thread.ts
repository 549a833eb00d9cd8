/** Runs its first garbage collection as soon as the gate opens, then reports the result. */
import { parentPort, workerData } from "node:worker_threads";
import { ShortLivedGarbage } from "../../src/sqlite/transfer/shared-garbage.ts";

const gate = workerData as Int32Array;
parentPort!.postMessage("ready");
Atomics.wait(gate, 0, 0);
try {
  new ShortLivedGarbage().record(2 ** 24);
  parentPort!.postMessage("collected");
} catch (error) {
  parentPort!.postMessage(String(error));
}
