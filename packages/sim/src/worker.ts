/** A worker thread that runs the seeds it receives, one at a time. */
import { parentPort } from "node:worker_threads";
import type { PlantedBug } from "./faults/planted-bugs.ts";
import type { Profile } from "./faults/profiles.ts";
import { runSeed } from "./run.ts";

export interface Job {
  readonly seed: number;
  readonly profile: Profile;
  readonly bug: PlantedBug | null;
}

parentPort?.on("message", ({ seed, profile, bug }: Job) => {
  parentPort?.postMessage(runSeed({ seed, profile, ...(bug ? { bugs: new Set([bug]) } : {}) }));
});
