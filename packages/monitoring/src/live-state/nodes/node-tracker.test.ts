import { LiveTables, nodeColumns, type ProcessRow } from "@vitrine/api";
import { expect, test } from "vitest";
import { NodeTracker } from "./node-tracker.ts";

const processIs = (state: ProcessRow["state"], pid: number): ProcessRow => ({
  kind: "broker",
  id: 2,
  roles: ["broker"],
  pid,
  state,
  since_ms: 0,
  exit: null,
  verbs: [],
  unsupported: {},
});

const report = {
  pid: 1,
  up_since: 5_000,
  in_msgs: 10,
  in_bytes: 100,
  out_msgs: 10,
  out_bytes: 100,
  disk_used: 700,
  disk_free: 900,
  rss: 1,
  cpu: 0,
  connections: 3,
  uncommitted: 0,
  durability: null,
  commit_ms: 2,
  write_ms: null,
  certificate_expiry: null,
  certificate_rejected: null,
  stray_logs: null,
  fault_rules: null,
  forgotten_producers: null,
  untracked_fetches: null,
  unexpected_exits: null,
  refused_connections: null,
  open_files_max: null,
  superseding_voters: null,
  disruptions: null,
};

test("a starting process does not show the previous process's uptime or connections", () => {
  const tables = new LiveTables();
  const nodes = new NodeTracker(tables);
  const shown = () => nodeColumns.fields([...tables.rows("nodes")][0]!);
  nodes.setProcess(processIs("running", 1), 0);
  nodes.setReport(2, report, 0);
  expect(shown()).toMatchObject({ pid: 1, up_since: 5_000, connections: 3 });
  nodes.setProcess(processIs("exited", 1), 0);
  nodes.setProcess(processIs("starting", 9), 0);
  expect(shown()).toMatchObject({ pid: 9, up_since: null, connections: null, disk_used: 700 });
});

test("without a supervisor, a voter that registers is a broker too", () => {
  const tables = new LiveTables();
  const nodes = new NodeTracker(tables);
  const address = { host: "a", peerPort: 1, kafkaPort: 2, httpPort: 3 };
  for (const id of [1, 2]) nodes.setKnown({ id, roles: ["controller"], ...address }, 0);
  nodes.setBroker({ id: 2, epoch: 0, rack: null, fenced: false, inControlledShutdown: false, ...address }, 0);
  const rolesOf = (id: string) => nodeColumns.get(tables.get("nodes", id)!, "roles");
  expect([rolesOf("1"), rolesOf("2")]).toEqual([["controller"], ["broker", "controller"]]);
});
