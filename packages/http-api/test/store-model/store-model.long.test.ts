/** More seeds of `store-model.test.ts`, and the faults that a store needs seconds to notice. */
import { test } from "vitest";
import { startSite } from "../page-site.ts";
import { playActions } from "./actions.ts";
import { LONG_ACTIONS, loseResponsesPermanently } from "./long-actions.ts";
import { playSeeds, seedsOf } from "./play.ts";
import type { Run } from "./run.ts";

const site = await startSite();

async function script(run: Run): Promise<void> {
  const actions = [...LONG_ACTIONS];
  while (actions.length > 0) {
    await playActions(run, 100);
    await run.settle();
    await actions.splice(run.below(actions.length), 1)[0]!(run);
  }
}

test("stores are right, or say that they are not current (CS11 CS13 PW4)", async ({ annotate }) => {
  const required = ["stale: transaction", "stale: lagging", "write behind a transaction"] as const;
  await annotate(await playSeeds(site, seedsOf(10, 9), script, required));
}, 600_000);

test("a write whose response never arrives does not deny that it is stored (PW6)", async ({ annotate }) => {
  const lose = async (run: Run) => {
    await playActions(run, 300);
    await run.settle();
    await loseResponsesPermanently(run);
    await playActions(run, 300);
  };
  await annotate(await playSeeds(site, seedsOf(20, 9), lose, ["stored write that gave up"]));
}, 600_000);
