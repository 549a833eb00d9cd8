import type { Browser, Locator, Page } from "@playwright/test";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";

const SIZE = { width: 1360, height: 850 } as const;
/** Time for a page's requests to finish and its rates to settle. */
const SETTLE_MS = 2_500;
const BUILD_TIMEOUT_MS = 120_000;
const CROP_MARGIN_PX = 8;

/** A browser page that is signed in through the link printed at startup. */
export class Camera {
  readonly page: Page;
  /** The console's base URL for this cluster. */
  readonly #root: string;

  private constructor(page: Page, root: string) {
    this.page = page;
    this.#root = root;
  }

  static async enter(from: Browser, cluster: RunningCluster): Promise<Camera> {
    // A checkout builds the console when its sources have changed.
    const fetchConsole = () => cluster.fetch("/", { headers: { accept: "text/html" } });
    await waitFor(async () => (await fetchConsole()).ok, {
      what: "the console to be built",
      timeoutMs: BUILD_TIMEOUT_MS,
    });
    const printed = /https?:\/\/\S+\?ticket=[\w-]+/.exec(cluster.output)?.[0];
    if (printed === undefined) throw new Error(`the start printed no address with a ticket:\n${cluster.output}`);
    const page = await from.newPage({ locale: "en-US", viewport: SIZE });
    await page.goto(printed);
    // During the first build, a placeholder page reloads until the console is there.
    await page.waitForURL(/\/c\/[^/?]+/, { waitUntil: "commit", timeout: BUILD_TIMEOUT_MS });
    return new Camera(page, /^.*?\/c\/[^/?]+/.exec(page.url())![0]);
  }

  async open(path: string): Promise<void> {
    await this.page.goto(`${this.#root}${path}`);
    await this.page.locator("[data-testid=data-age][data-state=live]").waitFor();
    await this.page.waitForTimeout(SETTLE_MS);
  }

  /** Returns a PNG, cropped to `subjects` if there are any. */
  async take(colorScheme: "light" | "dark", subjects: readonly Locator[] = []): Promise<Buffer> {
    await this.page.emulateMedia({ colorScheme });
    // Charts resize asynchronously after the window.
    await waitFor(() => this.page.evaluate<boolean>(chartsFitTheirBoxes), { what: "the charts to fit their boxes" });
    const crop = subjects.length === 0 ? {} : { clip: await boxAround(subjects) };
    return this.page.screenshot({ animations: "disabled", ...crop });
  }
}

async function boxAround(subjects: readonly Locator[]): Promise<Record<"x" | "y" | "width" | "height", number>> {
  const boxes = [];
  for (const subject of subjects) {
    const box = await subject.boundingBox();
    if (box === null) throw new Error("a subject of the picture is not visible");
    boxes.push(box);
  }
  const x = Math.min(...boxes.map((box) => box.x)) - CROP_MARGIN_PX;
  const y = Math.min(...boxes.map((box) => box.y)) - CROP_MARGIN_PX;
  const right = Math.max(...boxes.map((box) => box.x + box.width)) + CROP_MARGIN_PX;
  const bottom = Math.max(...boxes.map((box) => box.y + box.height)) + CROP_MARGIN_PX;
  return { x, y, width: right - x, height: bottom - y };
}

const chartsFitTheirBoxes = `[...document.querySelectorAll(".recharts-responsive-container")].every((box) => {
  const chart = box.querySelector("svg.recharts-surface");
  return chart === null || Math.abs(chart.clientWidth - box.clientWidth) <= 1;
})`;
