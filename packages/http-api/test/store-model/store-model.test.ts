/**
 * Drives latest stores with seeded actions on a real broker, and compares every promise and snapshot with the log.
 * A seed fixes the actions but not their timing, so a failure may need several runs to repeat.
 */
import { test } from "vitest";
import { startSite } from "../page-site.ts";
import { clearQuietTopic, playActions, playQuietOpening } from "./actions.ts";
import { playSeeds, seedsOf } from "./play.ts";
import type { Run } from "./run.ts";
import { type Situation, SITUATIONS } from "./situations.ts";

const site = await startSite();
/** These take many seconds, and are left to the long tier. */
const SLOW: readonly Situation[] = ["stale: transaction", "stale: lagging", "stored write that gave up"];

async function script(run: Run): Promise<void> {
  await playQuietOpening(run);
  await playActions(run, 300);
  await clearQuietTopic(run);
}

test("promises and snapshots agree with the log (PW1-PW5 PW10 PW11 SO5 CS2 CS13)", async ({ annotate }) => {
  const required = SITUATIONS.filter((situation) => !SLOW.includes(situation));
  await annotate(await playSeeds(site, seedsOf(0, 4), script, required));
}, 300_000);
