import { createElement as h } from "react";
import { expect, test, vi } from "vitest";
import {
  clusterView,
  group,
  groupsView,
  node,
  partition,
  topic,
  topicsView,
  topicView,
} from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import LiveMap from "./live-map.tsx";
import { ROW_HEIGHT_PX } from "./map-columns.ts";

const partitions = [
  partition(10),
  partition(2, { isr: 0b011, leo: [357, 353, 300] }),
  partition(3, { topic: "audit", in_msgs: 0 }),
  partition(4, { topic: "__consumer_offsets" }),
];
const views = {
  cluster: clusterView([node(1), node(2), node(3)]),
  topics: topicsView(topic("audit", 1), topic("orders", 2, { urp: 1 }), topic("__consumer_offsets", 3)),
  groups: groupsView(
    group("archive", 1, { topics: ["audit"] }),
    group("billing", 2),
    group("other", 3, { topics: ["x"] }),
  ),
  "topic:*": topicView("*", partitions),
};

/** Returns the texts of the last frame by row, from left to right. */
async function showMap(url: string) {
  const page = await show(null, { url, views });
  let texts: { text: string; x: number; y: number }[] = [];
  const drawing = {
    clearRect: () => (texts = []),
    fillText: (text: string, x: number, y: number) => texts.push({ text, x, y }),
    measureText: (text: string) => ({ width: 7 * text.length }),
  };
  const context = new Proxy(drawing, { get: (target, name) => Reflect.get(target, name) ?? (() => {}) });
  vi.spyOn(HTMLCanvasElement.prototype, "getContext").mockReturnValue(context as never);
  await page.update(h(LiveMap));
  const [canvas] = page.select("canvas");
  const drawn = async () => {
    await page.pass(50);
    const rows = Object.groupBy(
      texts.toSorted((a, b) => a.x - b.x),
      ({ y }) => Math.floor(y / ROW_HEIGHT_PX),
    );
    return Object.values(rows).map((row) => row!.map(({ text }) => text).join(" | "));
  };
  return { page, drawn, canvas: canvas! };
}

test("each log end is drawn under its own broker, below the topic that has a problem", async () => {
  const { page, drawn, canvas } = await showMap("/");
  expect(await drawn()).toEqual([
    "orders | 1 under-replicated",
    "2 | 22.0 | 353 | 300 | 47 behind | 357",
    "10 | 30.0 | 1,150 | 1,157 | 1,153",
    "audit | 11 partitions",
    "3 | 457 | 453 | 450",
  ]);
  expect(page.texts(/^map-broker-\d-leads$/)).toEqual(["1", "1", "1"]);
  expect(page.text("live-map")).toMatch(/billing lag 902 archive lag 901 (?!other)/);
  const opened: string[] = [];
  for (const row of [0, 2, 4]) {
    await page.click(canvas, { clientY: row * ROW_HEIGHT_PX + 5 });
    opened.push(page.url);
  }
  expect(opened).toEqual(["/topics/orders", "/topics/orders/p/10", "/topics/audit/p/3"]);
});

test("a broker that goes offline leads nothing, and its replicas are drawn as behind", async () => {
  const { page, drawn } = await showMap("/?q=ORD");
  await page.push({ cluster: clusterView([node(1), node(2), node(3, { state: "frozen" })]) });
  expect(page.texts(/^map-broker-\d-leads$/)).toEqual(["0", "1", "0"]);
  expect((await drawn()).at(-1)).toBe("10 | 30.0 | 1,150 | 1,157 | 1,153 | 4 behind");
});

test.each([
  ["", ["orders/2", "orders/10", "audit/3"]],
  ["&q=o&internal=1", ["orders/2", "orders/10", "__consumer_offsets/4"]],
  ["&q=__consumer_offsets", ["__consumer_offsets/4"]],
])("the table view%s lists the same partitions", async (query, keys) => {
  const { page } = await showMap(`/?as=table${query}`);
  expect(page.keys("live-map-table")).toEqual(keys);
});
