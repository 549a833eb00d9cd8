/**
 * `pnpm pictures` retakes the manual's screenshots of the console, on a cluster with traffic. `--all DIR` instead takes
 * every page for review: in both themes, at three widths, and with and without a failed broker.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { chromium, type Locator } from "@playwright/test";
import { findChromium } from "../chromium.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import buildConsole from "../runner/build-console.ts";
import { recordGif } from "./animation.ts";
import { Camera } from "./camera.ts";
import { withSystemFonts } from "./fonts.ts";
import { ANIMATION, IMAGES, saveImage } from "./images.ts";
import { writeSampleLog } from "./sample-log.ts";
import { Scene } from "./scene.ts";

/** Allows for a busy machine. */
const CLUSTER = { readyTimeoutMs: 180_000 };
const WIDTHS = [1440, 900, 390, 320] as const;
const THEMES = ["light", "dark"] as const;
const PAGES: readonly (readonly [name: string, path: string])[] = [
  ["overview", ""],
  ["live-map", "?view=map"],
  ["flow", "/flow"],
  ["flow-table", "/flow?as=table"],
  ["topics", "/topics"],
  ["topic", "/topics/orders"],
  ["messages", "/topics/orders?tab=messages"],
  ["columns", "/topics/orders?tab=messages&cols=value.item,value.amount,value.city"],
  ["import", "/topics/orders?import=1"],
  ["produce", "/topics/orders?tab=produce"],
  ["topic-groups", "/topics/payments?tab=groups"],
  ["traffic", "/topics/orders?tab=traffic"],
  ["config", "/topics/orders?tab=config"],
  ["partition", "/topics/orders/p/0"],
  ["groups", "/groups"],
  ["group", "/groups/billing"],
  ["group-stopped", "/groups/night-report"],
  ["queues", "/queues"],
  ["queue-create", "/queues?create=1"],
  ["queue", "/queues/labels"],
  ["queue-dead", "/queues/labels?tab=dead"],
  ["transactions", "/transactions"],
  ["connectors", "/connectors"],
  ["connector", "/connectors?connector=orders-to-file"],
  ["streams", "/streams"],
  ["streams-application", "/streams/sales-by-city"],
  ["sql", "/sql"],
  ["sql-queries", "/sql?tab=queries"],
  ["schemas", "/schemas"],
  ["schema", "/schemas/orders-value"],
  ["brokers", "/brokers"],
  ["broker-config", "/brokers/1?tab=config"],
  ["reassign", "/reassignments?goal=empty&broker=1&fewer=1"],
  ["broker", "/brokers/2"],
  ["quorum", "/quorum"],
  ["clients", "/clients"],
  ["events", "/events"],
  ["actions", "/actions"],
  ["lab", "/lab"],
  ["settings", "/settings"],
];
/** Time for the charts to fill. */
const RUN_IN_MS = 90_000;
/** Time for the killed broker's replicas to fall visibly behind. */
const FALL_BEHIND_MS = 15_000;
const FLOW_SIZE = { width: 1360, height: 680 };
/** Makes a panel about as wide as the manual's text, so that its picture stays legible. */
const PANEL_SIZE = { width: 1100, height: 1000 };
const ANIMATION_SIZE = { width: 1200, height: 720 };
const ANIMATION_MAX_BYTES = 1_500_000;

const USAGE = `Usage: pnpm pictures [--demo | --animation | --lab | --pages | --all DIR [--only PAGE,PAGE]]

Retakes the manual's screenshots of the console, on a temporary cluster with traffic. Fails if the
manual's images then exceed their size budget.

  --demo              retake only the data flow of the demo pipeline
  --animation         retake only the README's animation
  --lab               retake only the lab's result and the sample log
  --pages             retake only the other screenshots
  --all DIR           save every page to DIR instead: both themes, ${WIDTHS.join(", ")} px wide, healthy and with a failed broker
  --only PAGE,PAGE    only these pages: ${PAGES.map(([name]) => name).join(", ")}
`;

const { values } = parseArgs({
  options: {
    demo: { type: "boolean" },
    animation: { type: "boolean" },
    lab: { type: "boolean" },
    pages: { type: "boolean" },
    all: { type: "string" },
    only: { type: "string" },
    help: { type: "boolean", short: "h" },
  },
});
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}
// A checkout would otherwise serve its previous build of the console while it builds the new one.
await buildConsole();
const scratch = mkdtempSync(join(tmpdir(), "vitrine-pictures-"));
const { executablePath, args } = await findChromium();
const browser = await chromium.launch({
  executablePath,
  args: [...args],
  env: { ...(process.env as Record<string, string>), ...withSystemFonts(scratch) },
});
try {
  const takesEverything = !values.demo && !values.animation && !values.lab && !values.pages && values.all === undefined;
  if (takesEverything || values.demo) await takeDemoPipeline();
  if (takesEverything || values.animation) await takeLostWrite();
  if (takesEverything || values.lab) await takeLabAndLog();
  if (takesEverything || values.pages || values.all !== undefined) await takeScene();
} finally {
  await browser.close();
  rmSync(scratch, { recursive: true, force: true });
}
// The scene's clients can keep the process alive after their cluster has stopped.
process.exit(0);

/** The README's animation, made with the partition view's own controls. The pauses give the reader time to look. */
async function takeLostWrite(): Promise<void> {
  await using cluster = await startCluster(CLUSTER);
  await createTopic(cluster, "clicks", { partitions: 3 });
  const camera = await Camera.enter(browser, cluster);
  await using page = camera.page;
  await page.setViewportSize(ANIMATION_SIZE);
  await camera.open("/topics/clicks");
  const broker = await page.getByTestId("log-0").getAttribute("data-leader");
  const row = page.getByTestId(`log-0-replica-${broker}`);
  const click = async (target: Locator, pauseMs: number) => {
    await target.click();
    await page.waitForTimeout(pauseMs);
  };
  const confirm = async () => {
    await page.getByTestId("preflight").waitFor();
    await click(page.getByTestId("process-confirm"), 0);
  };
  await click(page.getByTestId("practice-add-consumer"), 1_000);
  await page.getByTestId("log").evaluate((view) => view.scrollIntoView());
  const gif = await recordGif(page, async () => {
    await click(page.getByTestId("practice-write"), 2_000);
    await click(page.locator("label", { has: page.getByTestId("setting-practice-acks-1") }), 500);
    await click(page.getByTestId("practice-flow"), 1_000);
    await click(row.getByTestId("log-break"), 1_000);
    await click(page.getByTestId("log-break-isolate"), 500);
    await confirm();
    await row.and(page.locator("[data-role=former-leader]")).waitFor();
    await page.waitForTimeout(1_000);
    await click(page.getByTestId("practice-flow"), 3_000);
    await click(row.getByTestId("log-restore"), 500);
    await confirm();
    await page.getByTestId(`log-0-discarded-${broker}`).waitFor();
    await page.waitForTimeout(5_000);
  });
  if (gif.length > ANIMATION_MAX_BYTES)
    throw new Error(`the animation has ${gif.length} bytes, more than ${ANIMATION_MAX_BYTES}; shorten its pauses`);
  const file = join(IMAGES, ANIMATION);
  writeFileSync(file, gif);
  console.log(file);
}

async function takeDemoPipeline(): Promise<void> {
  await using cluster = await startCluster(CLUSTER);
  const camera = await Camera.enter(browser, cluster);
  await using page = camera.page;
  await page.setViewportSize(FLOW_SIZE);
  await page.getByTestId("demo-open").click();
  await page.getByTestId("demo-start").click();
  await page.waitForURL(/\/flow$/, { timeout: 120_000 });
  await runIn(camera);
  await takeBothThemes(camera, "data-flow");
}

async function takeLabAndLog(): Promise<void> {
  await using cluster = await startCluster(CLUSTER);
  const camera = await Camera.enter(browser, cluster);
  await using page = camera.page;
  await page.setViewportSize(PANEL_SIZE);
  await camera.open("/lab?scenario=delivery-semantics");
  await page.getByTestId("lab-play").click();
  const output = page.getByTestId("lab-output");
  await output.waitFor({ timeout: 120_000 });
  await output.scrollIntoViewIfNeeded();
  await takeBothThemes(camera, "lab", output);

  await using _log = await writeSampleLog(cluster, "accounts");
  await camera.open("/topics/accounts");
  await page.getByTestId("log-group-audit").waitFor();
  await takeBothThemes(camera, "log", page.getByTestId("log"));
}

/** Also waits until the cluster is healthy, because a busy machine can cause problems. */
async function runIn({ page }: Camera): Promise<void> {
  await page.waitForTimeout(RUN_IN_MS);
  await page.locator("[data-testid=problem-status][data-level=ok]").waitFor();
}

async function takeBothThemes(camera: Camera, name: string, ...subjects: Locator[]): Promise<void> {
  // Compression comes last, so that both pictures show the same moment.
  const pictures = new Map<string, Buffer>();
  for (const theme of THEMES) pictures.set(`${name}-${theme}`, await camera.take(theme, subjects));
  for (const [file, png] of pictures) saveImage(file, png);
}

async function takeScene(): Promise<void> {
  await using cluster = await startCluster(CLUSTER);
  const scene = new Scene(cluster);
  try {
    await scene.play();
    const camera = await Camera.enter(browser, cluster);
    if (values.all === undefined) await takeForManual(cluster, scene, camera);
    else {
      await scene.useServices();
      await scene.runQueueWorkers();
      await scene.runStreamsApplication(scratch);
      await takeAll(cluster, camera, values.all);
    }
  } finally {
    await scene.stop();
  }
}

async function takeForManual(cluster: RunningCluster, scene: Scene, camera: Camera): Promise<void> {
  const { page } = camera;
  await camera.open("");
  await runIn(camera);
  await takeBothThemes(camera, "console");

  await page.setViewportSize(PANEL_SIZE);
  await camera.open("/groups/billing");
  await scene.join({ group: "billing", topic: "payments", clientId: "billing-c" });
  await page.locator("[data-slides][data-member='3']").first().waitFor();
  const members = page.locator(".panel", { has: page.getByTestId("group-member-count") });
  await takeBothThemes(camera, "group", page.getByTestId("group-verdict"), members);

  await camera.open("/brokers");
  await page.getByTestId("broker-2-kill").click();
  await page.getByTestId("preflight").waitFor();
  await takeBothThemes(camera, "preflight", page.getByTestId("preflight"));

  await camera.open("?view=map");
  await killBroker(cluster);
  await page.getByTestId("live-map-departure").getByText("No loss was detected").waitFor();
  await page.waitForTimeout(FALL_BEHIND_MS);
  await takeBothThemes(camera, "live-map-kill", page.getByTestId("live-map-departure"), page.getByTestId("live-map"));
}

async function takeAll(cluster: RunningCluster, camera: Camera, dir: string): Promise<void> {
  mkdirSync(dir, { recursive: true });
  const only = values.only?.split(",");
  for (const state of ["whole", "broken"]) {
    if (state === "broken") await killBroker(cluster);
    for (const [name, path] of PAGES.filter(([page]) => only?.includes(page) ?? true)) {
      await camera.open(path);
      for (const width of WIDTHS)
        for (const theme of THEMES) {
          await camera.page.setViewportSize({ width, height: 800 });
          const file = join(dir, `${name}-${state}-${width}-${theme}.png`);
          writeFileSync(file, await camera.take(theme));
          console.log(file);
        }
    }
  }
}

async function killBroker(cluster: RunningCluster): Promise<void> {
  const { status } = await cluster.control("/brokers/2/kill");
  if (status !== 200) throw new Error(`broker 2 was not killed: ${status}`);
}
