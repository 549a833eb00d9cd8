import { groupColumns, LiveTables, transactionColumns, type ViewSpec } from "@vitrine/api";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { expect, test, vi } from "vitest";
import { alarm, healthOf, trending } from "../../../test/measured-groups.ts";
import { ViewEngine } from "../../../test/view-engine.ts";
import { LiveCluster } from "../live-cluster.ts";
import { ViewHub, type ViewMessage, type ViewSink } from "./view-hub.ts";
import { viewQuery } from "./view-query.ts";

const restricted: Visibility = {
  canSee: (_type, name) => !name.startsWith("secret"),
  seesCluster: true,
  seesClusterConfig: true,
};

test("a transaction lists only visible partitions, and a hidden transactional id is not reported as gone", () => {
  const tables = new LiveTables();
  const fields = {
    state: "Ongoing",
    since: 1,
    timeout_ms: 1,
    producer_id: 1,
    producer_epoch: 0,
    coordinator: 1,
    partitions: ["secret/0", "orders/1"],
    first_offsets: [5, 6],
    held_back: [7, 8],
    partitions_count: 2,
  };
  for (const id of ["billing", "secret-id"]) tables.set("transactions", id, transactionColumns.row({ ...fields, id }));
  tables.setInfo("transactions", { held: [{ topic: "secret" }, { topic: "orders" }] });
  const query = viewQuery(tables, { kind: "transactions" }, null, restricted);
  const visible = { ...fields, id: "billing", partitions: ["orders/1"], first_offsets: [6], held_back: [8] };
  expect(query.snapshot()).toEqual({ rows: [transactionColumns.row(visible)], info: { held: [{ topic: "orders" }] } });
  const { version } = tables;
  tables.remove("transactions", "secret-id");
  expect(query.changesSince(version)).toBeNull();
});

test.each([
  ["secret-2/0", "on 1 partition,"],
  ["orders-2/0", "on orders-2-0,"],
])("a group's status names partition %s only if its topic is visible", (name, expected) => {
  const topic = name.split("/")[0]!;
  const { text } = healthOf([{ ...trending(7, {}), topic }], [{ ...alarm("stalled", "warning", 0), topic }]);
  const tables = new LiveTables();
  tables.set("groups", "g", groupColumns.patch([], { id: "g", topics: [], worst: name, verdict_text: text }));
  expect(JSON.stringify(viewQuery(tables, { kind: "groups" }, null, restricted).snapshot())).toContain(expected);
});

test("the health status does not link to a hidden topic", () => {
  const engine = new ViewEngine();
  engine.create("secret", 1);
  engine.setPartition("secret", 0, { leader: -1 });
  const cluster = new LiveCluster({ engine, version: "1", run: "r" });
  cluster.refresh();
  const text = (visibility?: Visibility) =>
    JSON.stringify(viewQuery(cluster.tables, { kind: "cluster" }, null, visibility).snapshot());
  expect(text()).toContain("/topics/secret");
  expect(text(restricted)).not.toContain("secret");
});

test("a delta is built once per visibility, and has only that visibility's rows and events", () => {
  const engine = new ViewEngine();
  const cluster = new LiveCluster({ engine, version: "1", run: "r" });
  const hub = new ViewHub(cluster);
  const view: ViewSpec = { kind: "topics" };
  const received = [undefined, restricted, undefined, restricted].map((visibility) => {
    const messages: string[] = [];
    const sink: ViewSink = { blocked: () => false, write: (all) => void messages.push(...all.map(summary)) };
    hub.subscribe({ view, sink }, () => visibility).begin();
    return messages;
  });
  engine.create("orders", 1);
  engine.create("secret", 1);
  cluster.applyMetadata();
  cluster.refresh();
  const changesSince = vi.spyOn(cluster.tables, "changesSince");
  hub.tick(Date.now());
  hub.close();
  expect(changesSince.mock.calls.filter(([table]) => table === "topics")).toHaveLength(2);
  const all = ["snap", "event orders", "event secret", "delta orders secret"];
  const some = ["snap", "event orders", "delta orders"];
  expect(received).toEqual([all, some, all, some]);
});

function summary({ t, body }: ViewMessage): string {
  return [t, ...new Set(body.match(/orders|secret/g))].join(" ");
}
