/** Gives every property test a fixed seed, so that a failure repeats. `VITRINE_TEST_SEED=N` explores other inputs. */
import * as fc from "fast-check";

const DEFAULT_SEED = 1;

const text = process.env["VITRINE_TEST_SEED"] ?? String(DEFAULT_SEED);
if (!/^-?\d{1,10}$/.test(text)) throw new Error(`VITRINE_TEST_SEED is "${text}"; use an integer of up to ten digits`);
fc.configureGlobal({ seed: Number(text) });
