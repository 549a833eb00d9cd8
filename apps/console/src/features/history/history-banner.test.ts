import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { pointInTimeStore } from "../../live/point-in-time.ts";
import HistoryBanner from "./history-banner.tsx";
import { NoHistory } from "./no-history.tsx";
import TimeSlider from "./time-slider.tsx";

const data = [10, 20, 30].map((at) => ({
  at,
  ts: ago(60 - at),
  changes: 1,
  events: [{ text: `Change ${at}`, e: {} }],
}));
const http = { "GET /cluster/history": { data, quorum_losses: [] } };
const goTo = (offset: number) => () =>
  pointInTimeStore.setState({ pointInTime: { at: `${offset}`, offset, ts: ago(60 - offset), error: null } });

test("the banner names the last change up to its time, and steps to the neighbours of that change", async () => {
  const page = await show(h(HistoryBanner), { http });
  await page.run(goTo(24));
  expect(page.texts(/^past-wh/)).toEqual(["As of 11:59:24, 36 s ago.", "Change 20"]);
  const urls = [];
  for (const button of ["past-earlier", "past-later", "past-now"]) {
    await page.click(button);
    urls.push(page.url.split("?")[1]);
  }
  expect(urls).toEqual(["at=10", "at=30", "at=now"]);
  await page.fire(document.body, "keyDown", { key: "ArrowLeft" });
  expect(page.url).toMatch(/at=10$/);
  await page.run(goTo(10));
  expect(page.disabledReason("past-earlier")).toBe("No earlier changes are listed.");
});

test("the slider has a position for each change, and one more for the live view", async () => {
  const page = await show(h(TimeSlider), { http });
  expect([
    page.value("moment-slider"),
    page.find("moment-slider").getAttribute("max"),
    page.text("moment-first"),
  ]).toEqual(["3", "3", "11:59:10"]);
  await page.fill("moment-slider", "2");
  expect(page.url).toMatch(/at=30$/);
  await page.run(goTo(20));
  expect([page.value("moment-slider"), page.text("moment-words")]).toEqual(["1", "11:59:20: Change 20"]);
  await page.update(h(NoHistory, { what: "queues" }));
  await page.click("Back to live");
  expect([page.lines()[0], page.url.split("?")[1]]).toEqual(["No history for queues", "at=now"]);
});
