/** One directory of each kind (DK1 to DK5), and what the commands find in it and advise for it. */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { ignoreInGit } from "../node/git-ignore.ts";
import { findRecoveryTarget } from "../quorum/recovery-target.ts";
import { processIdentity } from "../supervisor/process-identity.ts";
import { findNodes } from "../verify/find-nodes.ts";
import { createAtomically, readIfExists, removeFile, writeAtomically } from "./atomic-file.ts";
import { newClusterFile, storedClusterFile } from "./cluster-file.ts";
import { randomIdentity } from "./data-directory.ts";
import { ownerOf, redirection, strayNotice } from "./directory-advice.ts";
import { refusalOfUp } from "./refusal-of-up.ts";
import { recognizeDirectory } from "./directory-kind.ts";
import { ignoreClusterFiles, sharingWarning } from "./own-files.ts";
import { setStrayClusterAside } from "./stray-cluster.ts";

type Files = Record<string, string | object>;
const under = (dir: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`${dir}/${name}`, content]));

const CLUSTER = newClusterFile({ brokers: 3, controllers: 0 }, randomIdentity());
const NODE = { "directory.json": {}, "metadata.db": "" };
const UP = { "cluster.json": storedClusterFile(CLUSTER), ...under("broker-1", NODE), ...under("broker-3", NODE) };
const AUTHORITY = { "security/cluster-ca.pem": "" };
const HOST = { ...AUTHORITY, "broker.json": { "cluster.id": "other" }, "gateway.json": { "cluster.id": "other" } };
const BUNDLE = {
  ...under("operator", { ...AUTHORITY, "bundle.json": { clusterId: "other" } }),
  ...under("a", { ...HOST, ...under("data", NODE) }),
  ...under("b", HOST),
  ...under("c", { ...HOST, ...under("data", NODE) }),
};
const tree = () =>
  temporaryDirectory({
    ...under("up", UP),
    ...under("bundle", BUNDLE),
    ...under("backup", { ...BUNDLE, "RESTORE-PENDING": "" }),
    ...under("alone", NODE),
    ...under("stray", { ...HOST, ...UP }),
    "unfinished/cluster.json": { incompleteBackup: true },
    "member/cluster.json": { member: {} },
    "project/bundle.json": {},
    // Before the host's certificates were copied, and with a gateway.json that leaves the cluster's ID to a flag.
    "bare-host/broker.json": { "cluster.id": "other" },
    "bare-host/gateway.json": {},
  });

test("each directory has its kind, and `up` names the command that starts it instead", () => {
  const root = tree();
  const cases = [
    ["missing", "none", false, null],
    ["project", "none", false, null],
    ["up", "cluster", false, null],
    ["member", "cluster", false, "restart its container"],
    ["unfinished", "incomplete-backup", false, "Use a completed backup"],
    ["up/broker-3", "node", false, `up --data-dir ${join(root, "up")}\``],
    ["alone", "node", false, "broker --config FILE"],
    ["bundle", "bundle", true, `status --data-dir ${join(root, "bundle")}\``],
    ["bundle/operator", "operator", true, `status --data-dir ${join(root, "bundle/operator")}\``],
    ["bundle/a", "host", true, `host ${join(root, "bundle/a")}\``],
    ["bundle/a/data", "node", false, `host ${join(root, "bundle/a")}\``],
    ["bundle/b/data", "node", false, `host ${join(root, "bundle/b")}\``],
    ["backup", "bundle-backup", true, `cp -a ${join(root, "backup")} bundle`],
    ["backup/c", "host", true, `cp -a ${join(root, "backup")} bundle`],
    ["bare-host", "host", false, `host ${join(root, "bare-host")}\``],
    ["stray", "host", true, `host ${join(root, "stray")}\``],
  ] as const;
  for (const [name, kind, reachesHosts, advice] of cases) {
    const path = join(root, name);
    const directory = recognizeDirectory(path);
    const flags = { isMember: name === "member", hasStrayCluster: name === "stray" };
    expect(directory).toEqual({ path, kind, reachesHosts, ...flags });
    expect(refusalOfUp(directory), name).toEqual(advice && expect.stringContaining(advice));
    expect(strayNotice(directory) !== null, name).toBe(name === "stray");
  }
  const at = (name: string) => recognizeDirectory(join(root, name));
  expect(["up/broker-1", "alone", "bundle/a"].map((name) => ownerOf(at(name))?.kind)).toEqual([
    "cluster",
    undefined,
    undefined,
  ]);
  expect(redirection("down", at("up/broker-1"))).toContain(`down --data-dir ${join(root, "up")}\``);
  expect(redirection("down", at("bundle"))).toContain("down --data-dir DIR` on a host");
});

test("`verify` finds the log directories that exist, and `recover` all that the cluster should have", () => {
  const root = tree();
  const found = (name: string) => {
    const { dirs, problems, hasPeers } = findNodes(join(root, name));
    return [dirs.map((dir) => relative(root, dir).replaceAll("\\", "/")), problems, hasPeers];
  };
  expect(["up", "up/broker-3", "alone", "backup"].map(found)).toEqual([
    [["up/broker-1", "up/broker-3"], [`${join(root, "up/broker-2")} is missing or empty.`], true],
    [["up/broker-3"], [], true],
    [["alone"], [], false],
    [["backup/a/data", "backup/c/data"], [], true],
  ]);
  expect(() => found("project")).toThrow("has no Vitrine data");
  expect(findRecoveryTarget(join(root, "up"))).toEqual({
    path: join(root, "up"),
    clusterId: CLUSTER.clusterId,
    nodes: [1, 2, 3].map((id) => ({ id, dir: join(root, `up/broker-${id}`) })),
    voters: [1, 2, 3],
    config: null,
  });
  expect(() => findRecoveryTarget(join(root, "up/broker-1"))).toThrow(`recover --data-dir ${join(root, "up")}\``);
  expect(() => findRecoveryTarget(join(root, "bundle"))).toThrow("on a host");
});

test("DK5 a stray cluster moves to a new subdirectory, and the host's own files stay", () => {
  const earlier = under("stray-cluster", UP);
  const root = temporaryDirectory({
    ...HOST,
    ...UP,
    ...earlier,
    established: "other",
    "last-run.json": {},
    "charts.ndjson": "",
  });
  expect(setStrayClusterAside(root)).toContain(`It was moved to ${join(root, "stray-cluster-2")}.`);
  const kept = ["broker.json", "charts.ndjson", "established", "gateway.json", "security"];
  expect(readdirSync(root).toSorted()).toEqual([...kept, "stray-cluster", "stray-cluster-2"]);
  const moved = [".gitignore", "broker-1", "broker-3", "cluster.json", "last-run.json"];
  expect(readdirSync(join(root, "stray-cluster-2")).toSorted()).toEqual(moved);
  expect(setStrayClusterAside(root)).toBeNull();
});

const RUNNING = { pid: process.ppid, identity: processIdentity(process.ppid) };
const EXITED = { pid: process.ppid, identity: "an earlier process with this pid" };
const CALLER = { pid: process.pid, identity: processIdentity(process.pid) };

test.each([
  ["its supervisor runs", RUNNING, [EXITED], false],
  ["only its first node runs", EXITED, [RUNNING, EXITED], false],
  ["only its last node runs", EXITED, [EXITED, EXITED, RUNNING], false],
  ["the caller holds its lock and a node runs", CALLER, [RUNNING], false],
  ["the caller holds its lock and no node runs", CALLER, [EXITED], true],
  ["all have exited", EXITED, [EXITED, EXITED], true],
])("DK5 a stray cluster moves only if no other process uses it: %s", (_, supervisor, processes, moves) => {
  const root = temporaryDirectory({ ...HOST, ...UP, "cluster.lock": { ...supervisor, processes } });
  const notice = strayNotice(recognizeDirectory(root));
  expect(setStrayClusterAside(root)).toEqual(moves ? expect.stringContaining("It was moved") : notice);
  expect(readdirSync(root).includes("broker-1")).toBe(!moves);
});

test("git ignores the cluster's files and none of the user's", () => {
  const own = ["broker-12/a.db", "cluster.json.7.new", "logs/gateway.log.1", "logs/controller-1.out", "sql-state/a"];
  const users = ["broker-notes/a.md", "logs/app.log", "orders.csv", "seeding-plan.json", "src/cluster.json"];
  const root = temporaryDirectory({
    ...Object.fromEntries([...own, ...users].map((name) => [name, ""])),
    ".gitignore": "/old",
  });
  ignoreClusterFiles(root);
  const once = readFileSync(join(root, ".gitignore"), "utf8");
  ignoreClusterFiles(root);
  ignoreInGit(root, ["/old", "/new"]);
  expect(readFileSync(join(root, ".gitignore"), "utf8")).toBe(`${once}/new\n`);
  // A git hook that runs the tests sets variables that name its own repository.
  const git = (...args: string[]) =>
    spawnSync("git", args, { cwd: root, encoding: "utf8", env: { PATH: process.env["PATH"] } });
  git("init", "--quiet");
  expect(git("ls-files", "--others", "--exclude-standard").stdout.trim().split("\n")).toEqual([".gitignore", ...users]);
  expect(sharingWarning(root, ["broker-1", "logs", "cluster.lock", ".gitkeep"])).toBeNull();
  expect(sharingWarning(root, ["broker-1", "orders.csv", "logs"])).toContain('such as "orders.csv"');
});

test("a file is created only once, is replaced whole, and leaves no temporary file", () => {
  const root = temporaryDirectory();
  const file = join(root, "state.json");
  expect([createAtomically(file, 1), createAtomically(file, 2), readIfExists(file)]).toEqual([true, false, "1\n"]);
  writeAtomically(file, 3);
  expect([readIfExists(file), readdirSync(root)]).toEqual(["3\n", ["state.json"]]);
  removeFile(file);
  removeFile(file);
  expect(readIfExists(file)).toBeNull();
});
