import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, json, produce } from "../../fixtures/cluster/topics.ts";

test("a record is traced from its producer through every replica to the group that commits it", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "traced");
  await untilIsr(cluster, "traced", 3);
  await produce(cluster, "traced", "before");
  const { leader } = (await describeTopic(cluster, "traced")).partitions[0]!;
  const member = "/groups/tracing/members";
  expect((await cluster.fetch(member, json("POST", { topics: ["traced"], member: "m1" }))).status).toBe(201);
  await ui.open("/topics/traced?partition=0");
  await page.getByTestId("partition-microscope").click();
  await page.getByTestId("trace-start").click();
  await expect(page.getByTestId("trace-state")).toHaveAttribute("data-state", "waiting");
  const offset = await produce(cluster, "traced", "followed");
  await expect(page.getByTestId("trace-state")).toContainText(`offset ${offset}`);
  const polled = await cluster.json<{ records: { offset: number }[] }>(`${member}/m1/records?wait=30s`);
  expect(polled.records.map((record) => record.offset)).toContain(offset);
  await cluster.fetch(`${member}/m1/commit`, json("POST", {}));

  const stages = page.getByTestId("trace-stage");
  await expect(stages.last()).toHaveText(/Committed by group tracing/);
  const seen = await stages.evaluateAll((rows) =>
    rows.map((row) => `${row.getAttribute("data-stage")} ${row.getAttribute("data-broker") ?? ""}`.trim()),
  );
  const comesAfter = (later: string, earlier: string) =>
    expect([later, seen.indexOf(earlier) >= 0 && seen.indexOf(later) > seen.indexOf(earlier)]).toEqual([later, true]);
  comesAfter("appended", "received");
  comesAfter(`stored ${leader}`, "appended");
  for (const follower of [1, 2, 3].filter((id) => id !== leader)) {
    comesAfter(`sent ${follower}`, "appended");
    comesAfter(`stored ${follower}`, `sent ${follower}`);
  }
  comesAfter("answered", "readable");
  comesAfter("delivered", "readable");
  comesAfter("committed", "delivered");
  await expect(page.getByTestId(`log-0-replica-${leader}`)).toHaveAttribute("data-log-end", String(offset + 1));
  await cluster.fetch(`${member}/m1`, { method: "DELETE" });
});
