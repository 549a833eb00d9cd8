/**
 * Instrumented code reads the active mutant from shared memory and marks there what it reached. All threads of a test
 * inherit that memory, so a mutant also takes effect in the storage threads.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const KEY = "vitrine mutation state";
/** Slot 0 holds the active mutant. Each place has three probes after it: for `true`, `false` and any other value. */
export const FIRST_PROBE = 1;
export const PROBES_PER_PLACE = 3;
export const NO_MUTANT = 0;

/** Appended to each instrumented file. The declarations are hoisted, so they also work within an import cycle. */
export const RUNTIME = `
var mutationMemory;
function mutationState() {
  return (mutationMemory ??=
    globalThis.process?.getBuiltinModule("node:worker_threads").getEnvironmentData("${KEY}") ?? new Int32Array(1));
}
function mutationProbe(first, value) {
  const state = mutationState();
  const probe = first + (value === true ? 0 : value === false ? 1 : 2);
  if (state[probe] === 0) state[probe] = 1;
  return value;
}
`;

export function createState(slots: number): Int32Array {
  const state = new Int32Array(new SharedArrayBuffer(slots * Int32Array.BYTES_PER_ELEMENT));
  setEnvironmentData(KEY, state);
  return state;
}

/** The probes that were reached since the last call, in ascending order. */
export function takeProbes(): Uint32Array {
  const state = getEnvironmentData(KEY) as Int32Array;
  const probes: number[] = [];
  for (let probe = FIRST_PROBE; probe < state.length; probe++) {
    if (state[probe] === 0) continue;
    state[probe] = 0;
    probes.push(probe);
  }
  return Uint32Array.from(probes);
}
