/** Entry of a thread that runs the steps that are too slow for an event loop. */
import { deserialize, serialize } from "node:v8";
import { parentPort } from "node:worker_threads";
import { withinBudget } from "@vitrine/formats/budget";
import { runSteps, type Step } from "./run-steps.ts";

const port = parentPort!;

port.on("message", (message: Uint8Array) => {
  const steps = deserialize(message) as readonly Step[];
  let outputs: readonly object[] = [];
  const unfinished = withinBudget((limitMs) => {
    const slice = runSteps(steps.slice(outputs.length), limitMs);
    outputs = [...outputs, ...slice.outputs];
    return slice.interruptedAfterMs;
  });
  port.postMessage(serialize(unfinished === null ? outputs : [...outputs, unfinished]));
});
