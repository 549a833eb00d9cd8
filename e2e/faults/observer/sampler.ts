/** Reads several pages of the console, frame by frame, while something happens to the cluster. */
import { type BrowserContext, expect, type Page } from "@playwright/test";
import { watchBrowserErrors } from "../../fixtures/browser/browser-cluster.ts";
import { sum } from "./books.ts";
import type { SampledPage } from "./page-pairs.ts";
import { allOf, textOf } from "./pairs.ts";
import { type Reading, readPage } from "./screen.ts";
import { BUSY_GROUP, IDLE_GROUP } from "./traffic.ts";

/** A page that does not change is read again after this long. */
const CHANGE_WAIT_MS = 500;
/** A step must be seen in this many samples of every page. */
const SAMPLES_MIN = 10;

/** What the books rule out at any moment. The clients never stop or hang, and every log has records. */
const FALSEHOODS: readonly (readonly [reason: string, shown: RegExp])[] = [
  ["the consumer processes all that it can fetch", /\b[Ss]talled\b|\bhang(s|ing)?\b|\bSkip(?! to content)\b/],
  ["the consumer is running", new RegExp(`Group ${BUSY_GROUP} (has stopped|is falling behind)`)],
  ["clients are connected", /No (producers|consumers|Kafka clients)|\b0 applications/],
  ["the group has had members", /Generation 0/],
  ["the idle group has read nothing", new RegExp(`${IDLE_GROUP} (lag )?0\\b(?! members| offsets/s)`)],
  ["the logs have records", /(?:Size|Disk used) 0 B|\b0 offsets(?!\/s)|High watermark 0\b/],
];

function falsehoods(reading: Reading): string[] {
  const cells = allOf(reading, /^(partition-\d+$|lane-)/).flatMap((row) => Object.entries(row.cells));
  const text = [reading.text, ...cells.map((cell) => cell.join(" "))].join(". ");
  return FALSEHOODS.flatMap(([reason, shown]) => {
    const match = shown.exec(text);
    return match === null ? [] : `it says "${match[0]}", but ${reason}`;
  });
}

interface Tab extends SampledPage {
  readonly name: string;
  readonly page: Page;
  readonly errors: readonly string[];
  samples: number;
  latest: Reading | null;
}

export class Sampler {
  readonly #tabs: Tab[] = [];
  /** The quantities that were compared in the current step. */
  readonly #compared = new Set<string>();
  #pairs = 0;
  #sampledMs = 0;
  /** The first sample with each kind of finding. */
  readonly #findings = new Map<string, string>();

  /** Each page gets a tab, and is sampled once it has loaded. */
  async open(context: BrowserContext, rootUrl: string, pages: Readonly<Record<string, SampledPage>>): Promise<void> {
    for (const [name, sampled] of Object.entries(pages)) {
      const page = await context.newPage();
      this.#tabs.push({ ...sampled, name, page, errors: watchBrowserErrors(page), samples: 0, latest: null });
      await page.goto(rootUrl + sampled.path);
    }
    for (const { name, page, pairs, pairsMin } of this.#tabs) {
      const count = async () => {
        const reading = await readPage(page, "body");
        return /Loading|Waiting for/.test(reading.text) ? 0 : pairs(reading).length;
      };
      await expect.poll(count, { message: `the pairs of ${name}` }).toBeGreaterThanOrEqual(pairsMin);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#tabs.map(({ page }) => page.close()));
  }

  get summary(): string {
    const seconds = Math.round(this.#sampledMs / 1_000);
    return `${sum(this.#tabs.map(({ samples }) => samples))} samples and ${this.#pairs} pairs in ${seconds} s`;
  }

  /** The text of an element in the latest sample of a page. */
  shown(pageName: string, testId: string): string {
    const { latest } = this.#tabs.find(({ name }) => name === pageName)!;
    return (latest && textOf(latest, testId)) ?? "";
  }

  /** Samples until the action ends. The step must have shown each of the `quantities` twice. */
  async during(quantities: readonly string[], action: () => Promise<unknown>): Promise<void> {
    this.#compared.clear();
    const startMs = performance.now();
    const state = { isDone: false };
    const sampling = this.#tabs.map(async (tab) => {
      for (let taken = 0; !state.isDone || taken < SAMPLES_MIN;) {
        const reading = await readPage(tab.page, "body", CHANGE_WAIT_MS);
        // On an overloaded machine, a page may say that it is stale. It then claims nothing, and is not a sample.
        if (textOf(reading, "data-age")?.startsWith("stale") === true) continue;
        this.#check(tab, reading);
        taken++;
      }
    });
    const results = await Promise.allSettled([action().finally(() => (state.isDone = true)), ...sampling]);
    this.#sampledMs += performance.now() - startMs;
    // A finding may be the reason why the action failed.
    expect([...this.#findings.values()], "samples that contradict themselves or the books").toEqual([]);
    for (const result of results) if (result.status === "rejected") throw result.reason;
    const neverCompared = quantities.filter((quantity) => !this.#compared.has(quantity));
    expect(neverCompared, "quantities that no sample showed twice").toEqual([]);
    expect(
      this.#tabs.flatMap(({ errors }) => errors),
      "errors in the browser",
    ).toEqual([]);
  }

  #check(tab: Tab, reading: Reading): void {
    tab.samples++;
    tab.latest = reading;
    const pairs = tab.pairs(reading);
    this.#pairs += pairs.length;
    const report = (kind: string, detail = "") => {
      const key = `${tab.name}: ${kind}`;
      if (!this.#findings.has(key)) this.#findings.set(key, `${key}${detail}. The page: ${reading.text}`);
    };
    for (const { quantity, agrees, description } of pairs) {
      this.#compared.add(quantity);
      if (!agrees) report(quantity, `: ${description}`);
    }
    if (pairs.length < tab.pairsMin) report("too few pairs", `: ${pairs.length} instead of ${tab.pairsMin}`);
    for (const falsehood of falsehoods(reading)) report(falsehood);
  }
}
