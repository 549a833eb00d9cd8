import { createElement as h } from "react";
import { expect, onTestFinished, test, vi } from "vitest";
import { clusterView, topic, topicsView } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { DemoChip } from "./demo-chip.tsx";
import * as consumers from "./demo-consumers.ts";
import { demoNames } from "./demo-names.ts";
import { demoStore, setConsuming } from "./demo-store.ts";

const { current, legacy } = demoNames("a");
const topics = (...names: string[]) => topicsView(...names.map((name, n) => topic(name, n)));

/** `running` holds the groups whose consumers run in the tab. */
async function showChip({ sourceTopic, resultTopic }: typeof current, config: object) {
  onTestFinished(() => demoStore.setState(demoStore.getInitialState()));
  const page = await show(null, {
    views: { cluster: clusterView(undefined, { cluster_id: "a" }), topics: topics(sourceTopic, resultTopic) },
    http: { [`GET /topics/${sourceTopic}`]: { config }, [`GET /topics/${resultTopic}`]: { config } },
  });
  const running = new Set<string>();
  vi.spyOn(consumers, "startConsumers").mockImplementation(({ group }) => {
    running.add(group);
    return () => void running.delete(group);
  });
  await page.update(h(DemoChip));
  return { page, running: () => [...running] };
}

test("a user's topic with the demo's name is not taken for the pipeline", async () => {
  const { page, running } = await showChip(current, {});
  await page.run(() => setConsuming(true));
  expect([page.has("demo-chip"), running()]).toEqual([false, []]);
});

test.each([current, legacy])("$group runs in the tab that started it, while its topic exists", async (names) => {
  const { page, running } = await showChip(names, names.topicMark);
  await page.click("demo-chip");
  expect([page.text("demo-start"), running()]).toEqual(["Resume", []]);
  await page.run(() => setConsuming(true));
  expect([page.has("demo-start"), running()]).toEqual([false, [names.group]]);
  await page.push({ topics: topics(names.sourceTopic) });
  expect(running()).toEqual([]);
});

test("the dialog marks the step that failed, and those before and after it", async () => {
  const { page } = await showChip(current, current.topicMark);
  await page.run(() => demoStore.setState({ isOpen: true, progress: { action: "start", step: 1 }, error: "No SQL." }));
  expect(
    page
      .all("demo-step")
      .map(({ dataset }) => dataset["state"])
      .join(" "),
  ).toBe("done failed pending pending pending");
  expect([page.text("demo-error"), page.disabledReason("demo-remove")]).toEqual(["No SQL.", null]);
});
