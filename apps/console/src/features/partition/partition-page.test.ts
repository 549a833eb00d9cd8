import { createElement as h } from "react";
import { expect, test } from "vitest";
import { partition, topicView } from "../../../test/fixtures.ts";
import { failure, show } from "../../../test/page.ts";
import { ndjson } from "../../../test/records.ts";
import { PartitionPage } from "./partition-page.tsx";

const views = { "partition:orders/1": topicView("orders", [partition(1, { leader: 3, leo: [253, 257, 241] })]) };
const showPartition = (http: Record<string, unknown>) =>
  show(h(PartitionPage), { url: "/topics/orders/p/1", route: "/topics/$topic/p/$partition", views, http });

test("the newest leader epoch reaches the leader's log end, and the others their own ends", async () => {
  const epochs = [
    { epoch: 11, start_offset: 230, end_offset: 245 },
    { epoch: 8, start_offset: 212, end_offset: 230 },
  ];
  const page = await showPartition({ "GET /topics/orders/epochs?partitions=1&last=10": { data: [{ epochs }] } });
  expect(page.table("leader-epochs").slice(1)).toEqual(["11 | 230 | 27 offsets", "8 | 212 | 18 offsets"]);
  expect(page.figures()).toEqual({ Leader: "broker 3", "Leader epoch": "11", Size: "701 B", "Records / s": "21.0" });
});

test("a trace lists its stages by time, and a new one starts without them", async () => {
  const stages = [
    { stage: "stored", ms: 150, broker: 2 },
    { stage: "received", ms: 0 },
    { stage: "committed", ms: 2_500, group: "billing" },
    { stage: "stored", ms: 1.5, broker: 3 },
  ];
  const path = "GET /topics/orders/partitions/1/trace";
  const page = await showPartition({ [path]: () => ndjson([{ trace: { state: "waiting", offset: 257 } }, ...stages]) });
  await page.click("trace-start");
  expect(page.texts(/^trace-sta(te|ge)$/)).toEqual([
    "Record at offset 257",
    "0.00 ms Request received by the leader",
    "1.50 ms Written to disk on the leader",
    "150 ms Written to disk on broker 2",
    "2.50 s Committed by group billing",
  ]);
  expect(page.select("[style*=width]", "trace").map(({ style }) => style.width === "100%")).toEqual([
    false,
    false,
    false,
    true,
  ]);
  for (const [response, text] of [
    [() => ndjson([{ trace: { state: "moved", offset: 258 } }]), /^The partition's leader changed/],
    [failure(503, "no leader"), /^no leader\.$/],
  ] as const) {
    page.respond({ [path]: response });
    await page.click("trace-start");
    expect(page.texts(/^trace-sta(te|ge)$/)).toEqual([expect.stringMatching(text)]);
  }
});
