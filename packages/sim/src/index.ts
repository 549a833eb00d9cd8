export { PLANTED_BUGS, type PlantedBug } from "./faults/planted-bugs.ts";
export { type Profile, PROFILES } from "./faults/profiles.ts";
export { runSeed, type RunOptions, type RunReport } from "./run.ts";
