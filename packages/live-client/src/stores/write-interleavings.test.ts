import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import { outcomeOf, problem, scriptNetwork, tick } from "../../test/scripted-network.ts";

scriptNetwork();

const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 0) * 12;
const SEEDS = Array.from({ length: 12 }, (_, at) => FIRST_SEED + at);
const UNKNOWN = [0, 412].map((status) => problem(status, "unknown", { retriable: true, side_effects: "possible" }));
const REJECTED = [problem(403), problem(503, "busy", { retriable: true })];

type Page = ModelPage<number[]>;

/** Runs random events, and then completes the writes. `check` follows each event. */
async function run(
  seed: number,
  pageCount: number,
  write: (page: Page, id: number, kind: number) => void,
  check: (page: Page) => void,
) {
  const random = seededRandom(seed);
  const below = (count: number) => randomBelow(random, count);
  const topic = new ModelTopic<number[]>();
  const pages = Array.from({ length: pageCount }, () => new ModelPage(topic));
  for (const page of pages) page.store.subscribe(() => {});
  await tick();
  for (let id = 0; id < 300; id++) {
    const [page, event] = [pages[below(pageCount)]!, below(100)];
    if (event < 15) write(page, id, below(5));
    else if (event < 38) page.serve();
    else if (event < 42) page.serve(REJECTED[below(2)]);
    else if (event < 46 && pageCount > 1) page.serve(UNKNOWN[below(2)], below(2) === 0);
    else if (event < 70) await page.respond(below(page.responses.length));
    else if (event < 91) await page.deliver(1 + below(3));
    else if (event < 94) page.reconnect();
    else if (event < 96) {
      for (const one of pages) one.reconnect();
      topic.compact();
    } else await tick(1_000);
    pages.forEach(check);
  }
  for (let round = 0; pages.some(({ store }) => store.getSnapshot().isPending); round++) {
    expect(round).toBeLessThan(200);
    await tick(100);
    for (const page of pages) await page.roundTrip().then(() => pages.forEach(check));
  }
  return topic.last("k")?.value;
}

test.each(SEEDS)(
  "updates of three pages show and are stored once, in order, without flicker: seed %d (PW2, PW5)",
  async (seed) => {
    const calls: { page: Page; id: number; outcome: { value?: unknown; error?: unknown } }[] = [];
    const seen = new Map<Page, { list: number[]; failures: number }>();
    const stored = await run(
      seed,
      3,
      (page, id) => calls.push({ page, id, outcome: outcomeOf(page.store.update("k", (list = []) => [...list, id])) }),
      (page) => {
        const list = page.shown() ?? [];
        const own = calls.filter((call) => call.page === page);
        const ids = own.filter(({ outcome }) => !outcome.error).map(({ id }) => id);
        const [before, failures] = [seen.get(page), own.length - ids.length];
        const vanished = before?.failures === failures ? before.list.filter((id) => !list.includes(id)) : [];
        expect([list.filter((id) => ids.includes(id)).join(), new Set(list).size, vanished]).toEqual([
          ids.join(),
          list.length,
          [],
        ]);
        seen.set(page, { list, failures });
      },
    );
    for (const { id, outcome } of calls) {
      const effects = (outcome.error as { side_effects: string } | undefined)?.side_effects;
      expect(effects === "possible" ? [0, 1] : effects === "none" ? [0] : [1]).toContain(
        stored!.filter((one) => one === id).length,
      );
      expect(outcome.value).toEqual(effects ? undefined : stored!.slice(0, stored!.indexOf(id) + 1));
    }
  },
);

test.each(SEEDS)(
  "sets, deletes and updates equal a variable that got those that did not fail: seed %d (PW1, PW3)",
  async (seed) => {
    const calls: { apply(list?: number[]): number[] | undefined; outcome: { error?: unknown } }[] = [];
    const expected = () =>
      calls.reduce<number[] | undefined>((list, call) => (call.outcome.error ? list : call.apply(list)), undefined);
    const stored = await run(
      seed,
      1,
      ({ store }, id, kind) => {
        const apply = (list: number[] = []) => (kind === 0 ? undefined : kind < 3 ? [id] : [...list, id]);
        const done = kind === 0 ? store.delete("k") : kind < 3 ? store.set("k", [id]) : store.update("k", apply);
        calls.push({ apply, outcome: outcomeOf(done) });
      },
      (page) => expect(page.shown()).toEqual(expected()),
    );
    expect(stored).toEqual(expected());
  },
);
