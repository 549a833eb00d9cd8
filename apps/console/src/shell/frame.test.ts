import { createEvent, fireEvent, within } from "@testing-library/react";
import { createElement as h, Fragment, type ReactNode } from "react";
import { expect, test, vi } from "vitest";
import { ago, clusterView, problem, problemsView } from "../../test/fixtures.ts";
import { failure, NOW, show, showHook } from "../../test/page.ts";
import { connection } from "../live/connection.ts";
import { eventLog } from "../live/event-log.ts";
import { publish } from "../live/store.ts";
import { setPreferences } from "../prefs/preferences.ts";
import { Announcer } from "./announcer.tsx";
import { ConnectionBanner } from "./connection-banner.tsx";
import { navPages } from "./nav-pages.ts";
import { Nav } from "./nav.tsx";
import { lazyPage, PageError } from "./page-error.tsx";
import { useShortcuts } from "./shortcuts.ts";
import { TopBar } from "./top-bar.tsx";
import { preservePointInTime } from "./use-url-point-in-time.ts";

type LazyPage = (() => ReactNode) & { preload(): Promise<void> };

test("each entry of the sidebar counts the problems of its own pages, and names the worst", async () => {
  const problems = problemsView(
    problem("group-stalled", ["group", "a"]),
    problem("group-stalled", ["group", "b"], { severity: "critical" }),
    problem("under-replicated", ["topic", "orders"]),
  );
  const page = await show(h(Nav), { views: { problems } });
  const counts = page.all(/^nav-.*-problems$/).map(({ dataset }) => dataset["testid"]);
  expect(counts).toEqual(["nav-overview-problems", "nav-topics-problems", "nav-groups-problems"]);
  expect(page.texts(/^nav-.*-problems$/)).toEqual(["3", "1", "2"]);
  expect(within(page.find("nav-groups")).getAllByTitle("group-stalled of b")).toHaveLength(1);
});

test("a lost connection is reported after a moment, with the age of the data", async () => {
  const page = await show(null, { views: { cluster: clusterView() } });
  await page.update(h(Fragment, null, h(TopBar, { onMenu() {}, onPalette() {} }), h(ConnectionBanner)));
  expect(page.text("data-age")).toBe("live");
  vi.mocked(connection).ageMs.mockReturnValue(12_000);
  await page.pass(500);
  expect(page.text("data-age")).toBe("stale 12 s");
  await page.run(() => publish({ link: { state: "lost" } }));
  await page.pass(500);
  expect(page.has("connection-banner")).toBe(false);
  await page.pass(500);
  expect(page.text("connection-banner")).toMatch(/^Connection to the gateway lost\. The data shown is 12 s old\./);
  await page.run(() => publish({ link: { state: "open" } }));
  expect(page.has("connection-banner")).toBe(false);
});

test("events are announced once, and those that the connection replays are not", async () => {
  const page = await show(h(Announcer));
  const shrink = (seq: number, ts: number) =>
    eventLog.add({
      seq,
      ts,
      next: `${seq}`,
      e: { type: "isr", topic: "orders", p: seq, isr: [1], added: [], removed: [2] } as never,
    });
  shrink(1, ago(60));
  shrink(2, NOW + 1);
  shrink(3, NOW + 2);
  await page.pass(5_000);
  expect(page.text()).toBe("2 ISRs shrank.");
  shrink(4, NOW + 6_000);
  await page.pass(5_000);
  expect(page.text()).toBe("1 ISR shrank.");
});

test("`g` and a key open a page if they follow each other, unless the shortcuts are off", async () => {
  let palettes = 0;
  const openPalette = () => palettes++;
  const { page } = await showHook(() => useShortcuts({ openPalette }));
  const press = (key: string, timeStamp: number, details = {}) => {
    const event = createEvent.keyDown(document.body, { key, ...details });
    return page.run(() => fireEvent(document.body, Object.defineProperty(event, "timeStamp", { value: timeStamp })));
  };
  const urlAfter = async (key: string, startMs: number, delayMs: number, details = {}) => {
    await press("g", startMs);
    await press(key, startMs + delayMs, details);
    return page.url;
  };
  expect(await urlAfter("t", 0, 100)).toBe("/topics");
  expect(await urlAfter("b", 10_000, 2_000)).toBe("/topics");
  expect(await urlAfter("b", 20_000, 100, { altKey: true })).toBe("/topics");
  expect(await urlAfter("g", 30_000, 100)).toBe("/groups");
  await page.run(() => setPreferences({ shortcuts: false }));
  expect(await urlAfter("b", 40_000, 100)).toBe("/groups");
  await press("K", 50_000, { metaKey: true });
  expect(palettes).toBe(1);
  expect(new Set(navPages.map(({ chord }) => chord)).size).toBe(navPages.length);
});

test("a page whose script is missing reloads only after the gateway has returned and serves it", async () => {
  const Page = lazyPage<"page">(() => Promise.reject(new Error("offline")), "page") as LazyPage;
  await Page.preload();
  let reloads = 0;
  const page = await show(null, { http: { "GET /": {} } });
  vi.spyOn(location, "reload").mockImplementation(() => reloads++);
  await page.update(h(Page));
  const reconnect = async () => {
    for (const state of ["lost", "open"] as const) await page.run(() => publish({ link: { state } }));
    return reloads;
  };
  expect([page.has("page-absent"), reloads]).toEqual([true, 0]);
  expect(await reconnect()).toBe(1);
  page.respond({ "GET /": failure(502, "Bad gateway.") });
  expect(await reconnect()).toBe(1);
});

test.each([
  ["Failed to fetch dynamically imported module: /assets/charts-a1.js", "page-absent"],
  ["error loading dynamically imported module: /assets/charts-a1.js", "page-absent"],
  ["Importing a module script failed.", "page-absent"],
  ["rows is not iterable", "page-fault"],
])("the error %s inside a page shows %s", async (message, shown) => {
  const page = await show(null, { http: { "GET /": {} } });
  vi.spyOn(location, "reload").mockImplementation(() => {});
  await page.update(h(PageError, { error: new TypeError(message), reset() {} }));
  expect(["page-absent", "page-fault"].filter((id) => page.has(id))).toEqual([shown]);
});

test.each([
  ["70", undefined, "70"],
  ["70", "-5m", "-5m"],
  ["70", "now", undefined],
  ["a1:70", undefined, undefined],
])("from at=%s, a link with at=%s leads to at=%s", (from, link, at) => {
  const next = () => ({ q: "x", ...(link !== undefined && { at: link }) });
  expect(preservePointInTime({ search: { at: from }, next })).toEqual({ q: "x", at });
});
