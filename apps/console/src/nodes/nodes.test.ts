import { expect, onTestFinished, test } from "vitest";
import { alice, clusterView, group, groupsView, node } from "../../test/fixtures.ts";
import { NOW, show, showHook } from "../../test/page.ts";
import { groupHistory, history } from "../live/history.ts";
import { nodeSeriesName, startSampler } from "../live/sampler.ts";
import { publish } from "../live/store.ts";
import { useBootstrapServers } from "./bootstrap-servers.ts";
import { useBrokerConfig } from "./broker-config.ts";

const at = (id: number, fields: Parameters<typeof node>[1] = {}) =>
  node(id, { host: `h${id}`, kafka_port: 9_000 + id, ...fields });
const cluster = clusterView([
  at(0, { roles: ["controller"] }),
  at(1, { state: "frozen" }),
  at(4),
  at(2),
  at(3, { kafka_port: 0 }),
]);

test("the bootstrap servers are brokers with a port, and those that are online are chosen first", async () => {
  const { result } = await showHook(() => [useBootstrapServers(2), useBootstrapServers()], { views: { cluster } });
  expect(result()).toEqual(["h2:9002,h4:9004", "h1:9001,h2:9002,h4:9004"]);
});

test("broker settings are read from an online broker, and only with the permission", async () => {
  const http = {
    "GET /brokers/4/config": {
      data: [
        { name: "a", value: "1" },
        { name: "b", value: null },
      ],
    },
  };
  const views = { cluster: clusterView([at(0, { roles: ["controller"] }), at(1, { state: "frozen" }), at(4)]) };
  const { result } = await showHook(useBrokerConfig, { views, http });
  expect(result()).toEqual(
    new Map([
      ["a", "1"],
      ["b", null],
    ]),
  );
  const { page } = await showHook(useBrokerConfig, { views, http, user: alice() });
  expect(page.requests).toEqual([]);
});

test("each node and group is sampled into its own series, except while the figures are not live", async () => {
  const views = (n: number) => ({
    cluster: clusterView([node(71, { in_msgs: n, in_bytes: null }), node(72, { in_msgs: 10 + n })]),
    groups: groupsView(group("sampled", n)),
  });
  const page = await show(null, { views: views(1) });
  let seconds = 0;
  onTestFinished(startSampler(() => NOW + 1_000 * ++seconds));
  for (const change of [{}, { paused: true }, { paused: false, link: { state: "lost" } }] as const) {
    publish(change);
    await page.pass(1_000);
  }
  publish({ link: { state: "open" } });
  await page.push(views(2));
  await page.pass(1_000);
  const series = [nodeSeriesName(71, "in_msgs"), nodeSeriesName(72, "in_msgs"), nodeSeriesName(71, "in_bytes")];
  expect(series.map((name) => [...history.tail(name, 9)])).toEqual([
    [1, 2],
    [11, 12],
    [Number.NaN, Number.NaN],
  ]);
  expect([...groupHistory.tail("sampled", 9)]).toEqual([901, 902]);
});
