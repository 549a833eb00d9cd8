import { quorumColumns, type QuorumFields } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { clusterView } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { memberName } from "./member-name.ts";
import { QuorumPage } from "./quorum-page.tsx";

const member = (node: number, role: QuorumFields["role"], leo: number, fetchAgeMs: number | null) =>
  quorumColumns.row({
    node,
    role,
    voter: role !== "observer",
    epoch: 14 + node,
    voted: role === "observer" ? -1 : 4 - node,
    leader: 2,
    leo,
    durable: leo - 1,
    hw: leo - 4,
    lag: 134 - leo,
    fetch_age: fetchAgeMs,
    snapshot: 90 + node,
  });
const rows = [
  member(0, "observer", 120, 700),
  member(3, "follower", 126, 4_500),
  member(2, "leader", 134, 0),
  member(1, "follower", 131, 200),
];

test("the figures are the leader's, and each member has its own row, voters first", async () => {
  const page = await show(h(QuorumPage), { views: { cluster: clusterView(), quorum: { rows } } });
  expect(page.figures()).toEqual({
    Quorum: "available",
    Leader: "node 2",
    Epoch: "17",
    Voters: "3 (majority 2)",
    "Metadata log end": "134",
    "High watermark": "130",
  });
  expect(page.table("quorum-table")).toEqual([
    "Node | Type | State | Epoch | Voted for | Log end | On disk | High watermark | Lag | Last fetch | Snapshot",
    "node 1 | voter | follower | 15 | 3 | 131 | 130 | 127 | 3 | 0.2 s ago | 91",
    "node 2 | voter | leader | 16 | 2 | 134 | 133 | 130 | 0 | – | 92",
    "node 3 | voter | follower | 17 | 1 | 126 | 125 | 122 | 8 | 4.5 s ago | 93",
    "gateway | observer | observer | 14 | – | 120 | 119 | 116 | 14 | 0.7 s ago | 90",
  ]);
  expect(page.links("quorum-table")).toEqual(["/brokers/1", "/brokers/2", "/brokers/3"]);
});

test("the bars end at each log end, and the ring joins the leader to each follower", async () => {
  const page = await show(h(QuorumPage), { views: { cluster: clusterView(), quorum: { rows } } });
  expect(page.lines()).toEqual(
    expect.arrayContaining(["node 1 131", "gateway 120", "100 Vertical line: high watermark, 130 140"]),
  );
  const offsets = (style: "width" | "left") =>
    page
      .select("[style]")
      .filter((bar) => bar.style[style].endsWith("%"))
      .map((bar) => 100 + Math.round(parseFloat(bar.style[style]) * 0.4));
  expect([offsets("width"), offsets("left")]).toEqual([
    [131, 134, 126, 120],
    [130, 130, 130, 130],
  ]);

  const voters = page.select("g[transform]").map((voter) => voter.getAttribute("transform"));
  const voterAt = (line: Element, end: 1 | 2) =>
    voters.indexOf(`translate(${line.getAttribute(`x${end}`)} ${line.getAttribute(`y${end}`)})`) + 1;
  const lines = page.select("line[opacity]");
  expect(lines.map((line) => [voterAt(line, 1), voterAt(line, 2), !line.getAttribute("stroke-dasharray")])).toEqual([
    [2, 1, true],
    [2, 3, false],
  ]);
  expect(page.text()).toContain("1 e15 2 e16 3 e17");
});

test.each([
  [{ has: false, leader: -1 }, "no quorum", "none"],
  [{ has: true, leader: 2, unknown: true as const }, "unknown", "–"],
])("a quorum of %j has no leader to show", async (quorum, state, leader) => {
  const cluster = clusterView(undefined, { quorum: { epoch: 17, voters: [1, 2, 3], ...quorum } });
  const page = await show(h(QuorumPage), { views: { cluster, quorum: { rows: rows.slice(0, 2) } } });
  expect(page.figures()).toMatchObject({ Quorum: state, Leader: leader, "Metadata log end": "–" });
});

test("only an observer that is not among the known nodes is the gateway", () => {
  const names = (nodes: string[]) =>
    [true, false].flatMap((voter) => [1, 9].map((node) => memberName({ node, voter }, nodes)));
  expect(names(["1"])).toEqual(["node 1", "node 9", "node 1", "gateway"]);
  expect(names([])).not.toContain("gateway");
});
