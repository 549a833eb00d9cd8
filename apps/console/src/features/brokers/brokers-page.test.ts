import type { PreflightReport } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, alice, clusterView, node, problem, problemsView } from "../../../test/fixtures.ts";
import { failure, type Setup, show } from "../../../test/page.ts";
import { publish } from "../../live/store.ts";
import { BrokersPage } from "./brokers-page.tsx";
import { RecoverButton } from "./node-controls.tsx";

const nodes = [
  node(3, { state: "frozen" }),
  node(9, { roles: ["controller"], state: "down" }),
  node(1, { roles: ["broker", "controller"], active_controller: true, durability: "buffered" }),
  node(2, { urp: 9, rack: "east", write_ms: [1, 2, 3, 4, 5, 16, 7, 32] }),
  node(8, { roles: ["controller"] }),
];
const internal_load = [
  { id: 1, leaders: 10, replicas: 20, urp: 0 },
  { id: 2, leaders: 4, replicas: 6, urp: 2 },
];
const views = {
  cluster: clusterView(nodes, { internal_load }),
  problems: problemsView(problem("disk-low", ["broker", "2"], { severity: "critical" })),
};
const releases = {
  mixed: true,
  processes: [
    { role: "broker", name: "1", release: "0.4.0" },
    { role: "broker", name: "2", release: "0.5.0" },
  ],
};
const showNodes = (url = "/brokers", setup: Setup = {}) =>
  show(h(BrokersPage), { url, route: url === "/brokers" ? url : "/brokers/$broker", views, ...setup });

test("each card has its own node's load, without internal topics, and the headline names the worst first", async () => {
  const page = await showNodes();
  await page.run(() =>
    publish({
      ages: new Map([
        [1, 900],
        [3, 4_200],
        [9, 8_000],
      ]),
    }),
  );
  expect(page.all(/^(broker|controller)-\d$/).map((card) => card.getAttribute("aria-label"))).toEqual([
    "Broker 1",
    "Broker 2",
    "Broker 3",
    "Controller 8",
    "Controller 9",
  ]);
  expect(["broker-1", "broker-2", "broker-3", "controller-8"].map((card) => page.figures(card))).toEqual([
    { Leaders: "31", Replicas: "31", "Disk used": "501 B", "Records in / s": "101" },
    { Leaders: "38", Replicas: "46", "Disk used": "502 B", "Records in / s": "102" },
    { Leaders: "0", Replicas: "53", "Disk used": "503 B", "Records in / s": "103" },
    {},
  ]);
  expect(["broker-1", "broker-3", "controller-9"].map((card) => page.lines(card).slice(0, 3))).toEqual([
    ["Broker 1", "Kill", "online for 11 s active controller durability: buffered"],
    ["Broker 3", "Unfreeze", "frozen for 13 s last seen 4.2 s ago"],
    ["Controller 9", "Restart", "down for 19 s"],
  ]);
  expect(page.texts(/-trouble$/)).toEqual([
    "disk-low of 2",
    "Broker 3 is frozen",
    "Controller 9 is down",
    "disk-low of 2",
  ]);
  expect(page.links("brokers-verdict")).toEqual(["/brokers/2", "/brokers/3", "/brokers/9"]);
  expect(page.text("brokers-verdict-detail")).toBe("2 of 3 brokers online, 2 dedicated controllers");
  expect(page.find("brokers-verdict").dataset["level"]).toBe("critical");
});

test("the recent events are the newest five about nodes", async () => {
  const fenced = (broker: number) => ({ type: "broker", broker, change: "unfenced", epoch: 1, state: null }) as const;
  const events = [1, 2, 3, 4, 5, 6].map((broker) => [ago(60 - broker), fenced(broker)] as const);
  const starting = { type: "process", node: 7, state: "starting", since: 0, from: null, pid: 1, reason: null } as const;
  const page = await showNodes("/brokers", { events: [...events, [ago(1), starting]] });
  expect(page.texts("event-row")).toEqual([6, 5, 4, 3, 2].map((n) => `11:59:0${n}.000 Broker Broker ${n} is online`));
});

test("a broker's page shows each of its figures under its own label", async () => {
  const page = await showNodes("/brokers/2", { http: { "GET /cluster/releases": releases } });
  await page.run(() =>
    publish({
      ages: new Map([
        [1, 900],
        [2, 300],
      ]),
    }),
  );
  expect(page.figures()).toEqual({
    Leaders: "38",
    Replicas: "46 and 6 internal",
    "Records in / s": "102",
    "Bytes in": "202 B/s",
    "Bytes out": "402 B/s",
    "Commit time (fsync)": "82.0 ms",
    "Under-replicated": "7",
    "Disk used, free": "502 B, 602 B",
    "Not yet on disk": "802 B",
    Durability: "fsync",
    "Broker epoch": "32",
    Ports: "Kafka 9092, HTTP 8082",
    Rack: "east",
    "Peer port": "9192",
    Uptime: "22 s",
    Memory: "702 B",
    CPU: "62 %",
    Connections: "72",
    "Process ID": "7002",
    Release: "0.5.0",
    Contact: "last seen 0.3 s ago",
  });
  expect(page.texts("problem-title")).toEqual(["disk-low of 2"]);
  expect(page.lines("broker-2-write")[0]).toMatch(/^Mean write latency 32 ms longest stage: replication .*, 16 ms/);
  const bars = page.select("[title]", "broker-2-write");
  const inMs = (share: string) => (parseFloat(share) * 32) / 100;
  expect(bars.map(({ title, style }) => [title, inMs(style.left), inMs(style.width)])).toEqual([
    ["request queue, 1.00 ms", 0, 1],
    ["waiting for the leader's disk, 2.00 ms", 1, 2],
    ["leader disk write, 3.00 ms", 3, 3],
    ["disk write notification, 4.00 ms", 6, 4],
    ["sending the response, 7.00 ms", 25, 7],
    ["waiting for a follower fetch, 5.00 ms", 1, 5],
    ["replication to a follower's disk, 16 ms", 6, 16],
  ]);
});

test("a process that has exited has no figures, and an unknown node has no page", async () => {
  const page = await showNodes("/brokers/9");
  expect(page.text("node-verdict")).toBe("Degraded: Controller 9 is down: controller, down for 19 s");
  expect(page.figures()).toMatchObject({ Uptime: "–", Memory: "–", CPU: "–", "Process ID": "no process" });
  expect((await showNodes("/brokers/4")).lines("no-node")[0]).toBe("The cluster has no node 4");
});

test("the configuration is that of the broker in the address, and needs DESCRIBE_CONFIGS", async () => {
  const config = (value: string) => ({ data: [{ name: "broker.rack", value, default: false, source: "static" }] });
  const http = { "GET /brokers/1/config": config("west"), "GET /brokers/2/config": config("east") };
  const url = "/brokers/2?tab=config";
  const page = await showNodes(url, { http, user: alice("DESCRIBE_CONFIGS CLUSTER") });
  expect([page.text("page-title"), page.text("config-broker.rack-value")]).toEqual([
    "Configuration of broker 2",
    "east",
  ]);
  expect((await showNodes(url, { http, user: alice("DESCRIBE CLUSTER") })).has("not-permitted")).toBe(true);
});

test("a node's menu offers the actions that its state allows", async () => {
  const page = await showNodes("/brokers", { http: { "GET /cluster/releases": releases } });
  expect(page.text("mixed-releases")).toMatch(/0\.4\.0.*0\.5\.0/);
  const enabled = (name: string) =>
    page
      .select("[role=menuitem]:not([aria-disabled=true])", `${name}-menu`)
      .map(({ dataset }) => dataset["testid"]!.slice(name.length + 1));
  expect(["broker-2", "broker-3", "controller-8", "controller-9"].map(enabled)).toEqual([
    ["stop", "freeze", "isolate", "restart", "config", "empty"],
    ["kill", "restart", "config", "empty"],
    ["stop", "freeze", "isolate", "restart"],
    [],
  ]);
  await page.click("broker-3-empty");
  expect(page.url).toBe("/reassignments?goal=empty&broker=3");
});

test("the dialog previews the chosen action on the chosen node, and sends it once the id is typed", async () => {
  const move = (topic: string, partition: number, to: number) => ({
    topic,
    partition,
    from: 2,
    to,
    epoch: 20 + partition,
  });
  const loss = (partition: number, isr: number[]) => ({ topic: "orders", partition, isr, min_insync_replicas: 2 });
  const report = {
    severity: "danger",
    confirm: true,
    verdict: "Writes would fail.",
    sentences: ["Writes would fail.", "Three leaders move."],
    moves: [move("__consumer_offsets", 7, 1), move("orders", 0, 1), move("orders", 1, 3), move("audit", 5, -1)],
    leaderless: [{ topic: "audit", partition: 5 }],
    below_min_isr: [loss(1, [3]), loss(4, [1, 2])],
    quorum: { voters: [1, 8, 9], alive_after: 1, majority: 2, lost: false, saved_by_controllers: false },
  } satisfies Partial<Record<keyof PreflightReport, unknown>>;
  const http = { "POST /brokers/2/stop?dry_run=1": report, "POST /brokers/2/stop": {} };
  const page = await showNodes("/brokers", { http });
  await page.click("broker-2-stop");
  expect(page.lines("preflight").slice(0, 2)).toEqual(report.sentences);
  expect(page.figures("preflight")).toEqual({
    "Leader changes": "2 partitions (and 1 internal)",
    "Left without a leader": "1 partition",
    "Would reject acks=all": "2 partitions",
    "Remaining controllers": "1 of 3, 2 needed",
  });
  expect(page.table("preflight-table").slice(1)).toEqual([
    "orders-0 | 2 1 | 20 | accepted",
    "orders-1 | 2 3 | 21 | rejected: ISR 1, needs 2",
    "audit-5 | 2 none | 25 | fails: no leader",
    "orders-4 | unchanged | | times out: an in-sync replica is down",
  ]);
  expect(page.text("curl")).toBe('curl -X POST -H "Authorization: Bearer $T" http://console.test/brokers/2/stop');
  await page.fill("process-typed", "1");
  expect(page.disabledReason("process-confirm")).toBe("Type 2 to confirm.");
  await page.fill("process-typed", "2");
  await page.click("process-confirm");
  expect([page.writes.at(-1), page.toasts]).toEqual([["POST /brokers/2/stop"], ["Broker 2 is stopping"]]);
});

test("a node that is down restarts without a preview, and a failed preview asks for the id", async () => {
  const http = { "POST /controllers/9/restart": {}, "POST /brokers/3/unfreeze": failure(503, "no leader") };
  const page = await show(h(RecoverButton, { node: "9" }), { views, http });
  await page.click("problem-restart");
  await page.click("process-confirm");
  expect([page.writes, page.toasts]).toEqual([[["POST /controllers/9/restart"]], ["Controller 9 is restarting"]]);
  await page.update(h(RecoverButton, { node: "3" }));
  await page.click("problem-unfreeze");
  expect(page.disabledReason("process-confirm")).toBe("Type 3 to confirm.");
});
