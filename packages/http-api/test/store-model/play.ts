/** Plays a set of seeded runs, and applies all checks to the books of each. */
import * as fc from "fast-check";
import { expect } from "vitest";
import type { Site } from "../page-site.ts";
import { KEYS } from "./books.ts";
import { explainWrites, faultOfFailure, faultOfRead } from "./check-calls.ts";
import { faultOfAgreement, faultOfSequence, faultOfSnapshot } from "./check-snapshots.ts";
import { Run } from "./run.ts";
import { type PlacedCall, type Situation, situationsOf } from "./situations.ts";

/** One fault often causes many more. */
const REPORTED_FAULTS_MAX = 3;

interface Report {
  readonly faults: readonly string[];
  readonly situations: readonly Situation[];
}

/** Each value of `VITRINE_TEST_SEED` gives other seeds, and so does each `first` below 100. */
export function seedsOf(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, run) => fc.readConfigureGlobal().seed! * 100 + first + run);
}

/** The seeds run together, because each spends most of its time in pauses. Returns how often each situation arose. */
export async function playSeeds(
  site: Site,
  seeds: readonly number[],
  script: (run: Run) => Promise<void>,
  required: readonly Situation[],
): Promise<string> {
  const runs = await Promise.all(seeds.map((seed) => playSeed(site, seed, script)));
  // Only now, because the checks block the thread, and the connections of a run in progress would time out.
  const reports = runs.map((run) => check(run));
  const faults = reports.flatMap((report, run) =>
    report.faults.slice(0, REPORTED_FAULTS_MAX).map((fault) => `seed ${seeds[run]}: ${fault}`),
  );
  if (faults.length > 0) expect.fail(faults.join("\n\n").replaceAll(/x{100,}/g, "xxx"));
  const reached = Map.groupBy(
    reports.flatMap(({ situations }) => situations),
    (situation) => situation,
  );
  const missing = required.filter((situation) => !reached.has(situation));
  expect(missing, "situations that no run has reached").toEqual([]);
  return Array.from(reached, ([situation, { length }]) => `${situation}: ${length}`).join(", ");
}

async function playSeed(site: Site, seed: number, script: (run: Run) => Promise<void>): Promise<Run> {
  const run = await Run.start(site, seed);
  try {
    await script(run);
    await run.settle();
    // Each store must also find its way back from the state in which it was left.
    for (const page of run.pages) for (const store of page.stores) page.mount(store);
    await run.settle();
  } catch (error) {
    run.books.faults.push((error as Error).message);
  }
  for (const page of run.pages) page.close();
  await run.log.stop();
  return run;
}

function check(run: Run): Report {
  const { books } = run;
  // A run that was cut short has open calls, which the checks cannot judge.
  if (books.faults.length > 0) return { faults: books.faults, situations: [] };
  const loads = books.sightings.filter(({ stableOffsets }) => stableOffsets);
  const distinct = [...new Map([...books.sightings, ...loads].map((one) => [one.snapshot, one])).values()];
  const placed: PlacedCall[] = [];
  const faults = distinct.map(faultOfSnapshot);
  for (const { name } of run.pages)
    for (const key of KEYS)
      faults.push(...checkKey(run, name, key, placed).map((fault) => fault && `${name}, key ${key}: ${fault}`));
  return { faults: faults.filter((fault) => fault !== undefined), situations: situationsOf(placed, distinct, books) };
}

/** Returns undefined for each check that passes, and adds the calls to `placed`. */
function checkKey(run: Run, client: string, key: string, placed: PlacedCall[]): (string | undefined)[] {
  const { books } = run;
  const history = run.historyOf(key);
  const calls = books.calls.filter((call) => call.client === client && call.key === key);
  const placements = explainWrites(client, calls, history);
  if (typeof placements === "string") return [placements];
  for (const call of calls) {
    const index = placements.get(call) ?? -1;
    placed.push({ call, stored: history[index], before: history[index - 1] });
  }
  const facts = { key, history, placements, writes: calls.filter(({ method }) => method !== "read") };
  const sightings = books.sightings.filter((one) => one.client === client && one.selectedKeys.includes(key));
  const atRest = sightings.filter(({ isAtRest }) => isAtRest);
  return [
    ...calls.map((call) => faultOfRead(call, history) ?? faultOfFailure(call, books, placements)),
    ...Array.from(Map.groupBy(sightings, ({ store }) => store).values(), (ofStore) => faultOfSequence(ofStore, facts)),
    ...Array.from(Map.groupBy(atRest, ({ at }) => at).values(), (ofMoment) => faultOfAgreement(ofMoment, facts)),
  ];
}
