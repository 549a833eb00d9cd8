import type { Page } from "@playwright/test";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { openTransaction } from "../../fixtures/workloads/open-transaction.ts";
import { createTopic, describeTopic, json, produce } from "../../fixtures/cluster/topics.ts";

const PAGES = [
  "",
  "?view=map",
  "/flow",
  "/flow?as=table",
  "/topics",
  "/topics/seen",
  "/topics/seen?tab=messages",
  "/topics/seen?tab=produce",
  "/topics/seen?tab=groups",
  "/topics/seen?tab=config",
  "/topics/seen?partition=0",
  "/topics/seen/p/0",
  "/groups",
  "/groups/seen-by",
  "/queues",
  "/transactions",
  "/connectors",
  "/streams",
  "/sql",
  "/schemas",
  "/schemas/seen-value",
  "/clients",
  "/brokers",
  "/brokers/1",
  "/reassignments?goal=empty&broker=1&fewer=1",
  "/quorum",
  "/events?at=-1s",
  "/lab",
  "/actions",
  "/security",
  "/settings",
];
/** A realistic long topic name. */
const LONG = "com.example.warehouse.inventory-adjustments.v2.enriched-with-supplier-data.production";
const WIDE = { width: 1280, height: 800 } as const;
const NARROW = { width: 320, height: 640 } as const;

/** The only rule that depends on the colour scheme. */
const contrast = (page: Page) => axeViolations(page, (axe) => axe.withRules(["color-contrast"]));

test.beforeAll(async ({ cluster }) => {
  await createTopic(cluster, "seen", { partitions: 3, config: { "cleanup.policy": "compact,delete" } });
  for (let i = 0; i < 12; i++) await produce(cluster, "seen", `value-${i}`, `partition=${i % 3}&key=k${i}`);
  for (const schema of ['"int"', '"long"'])
    await cluster.fetch("/services/schema_registry/subjects/seen-value/versions", json("POST", { schema }));
  await cluster.fetch("/groups/seen-by/offsets", json("PUT", { seen: { 0: 1, 1: 1, 2: 1 } }));
  await createTopic(cluster, "held");
  await createTopic(cluster, LONG);
  await (await openTransaction(cluster, { id: "seen-open", topic: "held" })).leave();
});

/** Three checks per page. The fourth combination of width and colour scheme would find nothing new. */
const AXE_PASSES = [
  { size: WIDE, colorScheme: "light", look: axeViolations },
  { size: WIDE, colorScheme: "dark", look: contrast },
  { size: NARROW, colorScheme: "dark", look: axeViolations },
] as const;

const transitions = `document.getAnimations().filter((one) => one instanceof CSSTransition).length`;
const openTabIsHidden = `[...document.querySelectorAll("main [role=tab][aria-selected=true]")].some((tab) => {
  const [own, list] = [tab, tab.parentElement].map((element) => element.getBoundingClientRect());
  return own.right > list.right + 1 || own.left < list.left - 1;
})`;

/** Checking all pages in one test would exceed its timeout. */
const HALVES = [PAGES.slice(0, PAGES.length / 2), PAGES.slice(PAGES.length / 2)] as const;

for (const [half, pages] of HALVES.entries()) {
  test(`axe finds nothing in light and dark at 1280 and 320 px, and no page scrolls sideways (${half + 1} of 2)`, async ({
    ui,
  }) => {
    test.setTimeout(180_000);
    const { page } = ui;
    await page.emulateMedia({ reducedMotion: "reduce" });
    const found: string[] = [];
    for (const path of pages) {
      await page.setViewportSize(WIDE);
      await ui.open(path);
      await expect(page.getByTestId("page-title").or(page.locator("main h1, main h2")).first()).toBeVisible();
      if (path.endsWith("partition=0")) await expect(page.getByTestId("partition-drawer")).toBeVisible();
      if (path.endsWith("seen-by")) await expect(page.getByTestId("group-verdict")).toBeVisible();
      if (path.startsWith("/reassignments")) await expect(page.getByTestId("reassign-plan")).toBeVisible();
      if (path.startsWith("/flow")) await expect(page.getByTestId(/^flow-(graph|table)$/)).toBeVisible();
      if (path === "/transactions") await expect(page.getByTestId("held-held-0-by")).toHaveText("seen-open");
      if (path.endsWith("tab=config")) await expect(page.getByTestId("topic-compaction")).toBeVisible();
      if (path.endsWith("messages")) await expect(page.getByTestId("tail-row").first()).toBeVisible();
      for (const { size, colorScheme, look: check } of AXE_PASSES) {
        await page.setViewportSize(size);
        await page.emulateMedia({ colorScheme });
        await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
        if ((await page.evaluate<number>(transitions)) > 0)
          found.push(`${path || "/"}: colours fade although motion is reduced`);
        const violations = await check(page);
        for (const { id, help, nodes } of violations)
          found.push(
            `${path || "/"} ${colorScheme} at ${size.width} px: ${id} (${help}) at ${nodes
              .map((node) => node.target.join(" "))
              .slice(0, 3)
              .join(" | ")}`,
          );
        const overflow = (await page.evaluate(
          "document.documentElement.scrollWidth - document.documentElement.clientWidth",
        )) as number;
        if (overflow > 0) found.push(`${path || "/"}: scrolls sideways by ${overflow} px at ${size.width} px`);
        if (await page.evaluate<boolean>(openTabIsHidden))
          found.push(`${path || "/"}: the open tab is out of sight at ${size.width} px`);
      }
    }
    expect(found).toEqual([]);
  });
}

test("axe reports every violation that appears after its first check of a page", async ({ page }) => {
  await page.setContent('<html lang="en"><title>Test</title><p>one</p><p>two</p></html>');
  expect(await axeViolations(page)).toEqual([]);
  await page.addStyleTag({ content: "p { color: #ccc }" });
  expect(await axeViolations(page)).toMatchObject([{ id: "color-contrast", nodes: [{}, {}] }]);
});

test("axe finds nothing in the dialogs, the palette and a degraded cluster's page", async ({ ui }) => {
  const { page, cluster } = ui;
  const check = async (what: string) => {
    const violations = await axeViolations(page);
    expect(
      violations.map(
        ({ id, nodes }) =>
          `${what}: ${id} at ${nodes
            .map((node) => node.target.join(" "))
            .slice(0, 3)
            .join(" | ")}`,
      ),
    ).toEqual([]);
  };
  await page.emulateMedia({ reducedMotion: "reduce" });
  await ui.open("/brokers");
  await page.getByTestId("broker-1-menu").press("Enter");
  await expect(page.getByTestId("broker-1-stop")).toBeFocused();
  await check("menu");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("preflight")).toBeVisible();
  await check("process dialog");
  await page.keyboard.press("Escape");
  await expect(page.getByTestId("broker-1-menu"), "the focus is back on the menu's button").toBeFocused();
  await page.keyboard.press("Control+k");
  await expect(page.getByTestId("palette")).toBeVisible();
  await check("palette");
  await page.keyboard.type("kill 2");
  await expect(page.getByTestId("palette-option").first()).toContainText("Kill broker 2");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("process-dialog")).toContainText("Kill broker 2");
  await page.keyboard.press("Escape");
  await expect(page.getByTestId("process-dialog")).toHaveCount(0);
  await page.keyboard.press("Control+k");
  await expect(page.getByTestId("palette-input")).toBeFocused();
  await page.keyboard.type("broker 3");
  await expect(page.getByTestId("palette-option").first()).toHaveText(/^Broker 3/);
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/\/brokers\/3$/);
  await ui.open("/topics");
  await page.getByTestId("create-topic").first().click();
  await check("create topic");
  await page.keyboard.press("Escape");
  await expect(page.getByTestId("create-topic").first(), "the focus is back where it came from").toBeFocused();
  await page.getByTestId("topic-seen-pick").click();
  await page.getByTestId("picked-delete").click();
  await expect(page.getByTestId("many-topics-dialog")).toBeVisible();
  await check("many topics");
  await page.keyboard.press("Escape");
  const victim = (await describeTopic(cluster, "seen")).partitions[0]!.leader;
  expect((await cluster.control(`/brokers/${victim}/kill`)).status).toBe(200);
  await ui.open("");
  await expect(page.getByTestId("verdict")).toHaveAttribute("data-level", "warning");
  await check("overview in trouble");
  await page.getByTestId("nav-brokers").click();
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("down");
  await check("brokers in trouble");
  expect((await cluster.control(`/brokers/${victim}/restart`)).status).toBe(200);
  await untilIsr(cluster, "seen", 3);
});

test("a broker can be killed and restarted by keyboard, with polite screen reader announcements", async ({ ui }) => {
  const { page, cluster } = ui;
  await untilIsr(cluster, "seen", 3);
  await ui.open("");
  await page.evaluate(
    "globalThis.said = []; const region = document.querySelector('[data-testid=announcer]'); new MutationObserver(() => said.push(region.textContent)).observe(region, { childList: true, characterData: true, subtree: true })",
  );
  await page.keyboard.press("g");
  await page.keyboard.press("b");
  await expect(page.getByTestId("page-title")).toHaveText("Brokers");
  const tabTo = async (testId: string) => {
    for (let i = 0; i < 120; i++) {
      if ((await page.evaluate("document.activeElement?.getAttribute('data-testid')")) === testId) return;
      await page.keyboard.press("Tab");
      const hidden = (await page.evaluate(
        "(() => { const e = document.activeElement; if (!e || e === document.body) return false; const r = e.getBoundingClientRect(); const at = document.elementFromPoint(r.left + r.width / 2, r.top + r.height / 2); return r.width > 0 && at !== null && !e.contains(at) && !at.contains(e); })()",
      )) as boolean;
      expect(hidden, "the focused control is not covered (2.4.11)").toBe(false);
    }
    throw new Error(`Tab does not reach ${testId}`);
  };
  // While the dialog fades in, the backdrop shows through it.
  const untilDialogOpaque = () => expect(page.getByTestId("process-dialog")).toHaveCSS("opacity", "1");
  await tabTo("broker-2-kill");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("preflight")).toBeVisible();
  await untilDialogOpaque();
  await tabTo("process-confirm");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("broker-2-state")).toHaveText("down");
  await expect(page.getByTestId("announcer")).toContainText("Node 2 is down");
  // An earlier test killed a node before this page opened, which must not be announced.
  const announced = ((await page.evaluate("said")) as string[]).join(" ");
  expect(announced.match(/node \d is down/gi)).toEqual(["Node 2 is down"]);
  await expect(page.getByTestId("announcer")).toHaveAttribute("aria-live", "polite");
  // The backdrop disappears slightly after the dialog.
  await expect(page.getByTestId("scrim")).toHaveCount(0);
  await tabTo("broker-2-restart");
  await page.keyboard.press("Enter");
  await untilDialogOpaque();
  await tabTo("process-confirm");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("broker-2-state")).toHaveText("online");
  await untilIsr(cluster, "seen", 3);
});

test("a virtual table reports its size and position to assistive technology, and supports arrow keys", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "walked");
  await cluster.fetch("/topics/walked/values", {
    method: "POST",
    headers: { "content-type": "application/x-ndjson" },
    body: Array.from({ length: 200 }, (_, i) => `${i}\n`).join(""),
  });
  await ui.open("/topics/walked?tab=messages&from=earliest");
  const table = page.getByRole("table", { name: "Records" });
  await expect(table).toHaveAttribute("aria-rowcount", "201");
  expect(await page.getByTestId("tail-row").count()).toBeLessThan(100);
  await table.locator("[data-row][tabindex='0']").focus();
  await page.keyboard.press("Home");
  await expect(page.locator("[data-index='0']")).toBeFocused();
  for (let row = 1; row <= 60; row++) {
    await page.keyboard.press("ArrowDown");
    await expect(page.locator(`[data-index='${row}']`)).toBeFocused();
  }
  await expect(page.locator("[data-index='60']")).toHaveAttribute("aria-rowindex", "62");
  await page.keyboard.press("End");
  await expect(page.locator("[data-index='199']")).toBeFocused();
});
