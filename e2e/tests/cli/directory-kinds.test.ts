/** Every command that takes a directory, against every kind of directory (DK1 to DK5). The product makes them all. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { INCOMPLETE_BACKUP } from "../../../apps/server/src/data-directory/cluster-file.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { jsonLines } from "../../fixtures/cluster/rolling-hosts.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const TIMEOUT = { timeout: 180_000 };
const root = mkdtempSync(join(tmpdir(), "vitrine-kinds-"));
// With this variable, which a CI runner may have, a host counts as a service of systemd.
const { run, start } = await commandLine(() => ({ cwd: root, env: { INVOCATION_ID: "" } }));
// The address is this test's own, and the ports are below those that other tests bind on all addresses.
const HOST = `127.${randomInt(1, 255)}.${randomInt(255)}.1`;
const PORT = String(bundlePort());
const made = (name: string) => join(root, "made", name);

/** Returns the exit code and the output. A host that becomes ready counts as 0, and keeps running. */
async function outcomeOf(...args: string[]): Promise<string> {
  const { child, stdout, stderr, finished } = start(args);
  let isDone = false;
  void finished.then(() => (isDone = true));
  const isReady = () => args[0] === "host" && stdout().includes("The host is ready");
  await waitFor(() => isDone || isReady(), { what: args.join(" "), timeoutMs: 90_000 });
  return `${child.exitCode ?? 0} ${stdout()}${stderr()}`;
}

async function succeed(...args: string[]): Promise<string> {
  const outcome = await outcomeOf(...args);
  expect(outcome).toMatch(/^0 /);
  return outcome;
}

/** The arguments of the printed commands, which are in backquotes. */
const commandsIn = (text: string) => Array.from(text.matchAll(/`[^`]*?vitrine ([^`]+)`/g), (one) => one[1]!.split(" "));

/** Runs the image's entry point on a volume until it is ready. With a secret, it is a member of a cluster. */
async function runContainer(name: string, variables: Record<string, string>): Promise<void> {
  const [clients, controller] = [1_012, 1_112].map((offset) => `${HOST}:${Number(PORT) + offset}`);
  const env = {
    KAFKA_LOG_DIRS: made(name),
    KAFKA_NODE_ID: "1",
    KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_LISTENERS: `PLAINTEXT://${clients},CONTROLLER://${controller}`,
    KAFKA_CONTROLLER_QUORUM_VOTERS: `1@${controller}`,
    ...variables,
  };
  const { child, stdout, finished } = start(["container", "--json", "--host", HOST, "--port", PORT], { env });
  await waitFor(() => /"event":"(?:ready|refused)"/.test(stdout()), { what: name, timeoutMs: 90_000 });
  child.kill("SIGTERM");
  expect((await finished).stdout).toContain('"event":"ready"');
}

beforeAll(async () => {
  const [cluster, host] = [made("cluster"), made(`bundle/${HOST}`)];
  await succeed("up", "--detach", "--brokers", "1", "--port", "0", "--topic", "of-up", "--data-dir", cluster);
  await succeed("down", "--data-dir", cluster);
  await succeed("backup", made("backup"), "--data-dir", cluster);
  await succeed("bundle", "--host", HOST, "--port", PORT, "--out", made("bundle"));
  await succeed("host", host);
  await succeed("topics", "create", "of-host", "--data-dir", host);
  await succeed("backup", made("hosts-backup"), "--data-dir", made("bundle/operator"));
  await succeed("down", "--data-dir", host);
  await runContainer("container", {});
  // The second start finds a member's volume, which only a container may start.
  for (let count = 0; count < 2; count++) await runContainer("member", { VITRINE_CLUSTER_SECRET: "s".repeat(32) });
  for (const name of ["empty", "incomplete"]) mkdirSync(made(name));
  writeFileSync(made("incomplete/cluster.json"), JSON.stringify(INCOMPLETE_BACKUP));
  cpSync(made("bundle/operator"), made("incomplete/operator"), { recursive: true });
}, TIMEOUT.timeout);

afterAll(async () => {
  for (const name of ["cluster", `bundle/${HOST}`]) await run(["down", "--data-dir", made(name)]);
  rmSync(root, { recursive: true, force: true, maxRetries: 20 });
});

function stopAfterTest(dir: string): void {
  onTestFinished(async () => {
    await run(["down", "--data-dir", dir]);
  });
}

/** Copies the outermost directory of `path`. With `isStray`, adds what the `up` of release 0.5.0 wrote there. */
function copyOf(path: string, isStray = false): string {
  const [top, copy] = [path.split("/")[0]!, mkdtempSync(join(root, "copy-"))];
  if (existsSync(made(top))) cpSync(made(top), join(copy, top), { recursive: true });
  const dir = join(copy, path);
  if (isStray) cpSync(made("cluster"), dir, { recursive: true });
  stopAfterTest(dir);
  return dir;
}

const filesIn = (dir: string) =>
  existsSync(dir) ? new Set(readdirSync(dir, { recursive: true, encoding: "utf8" })) : null;

/** Those that may start something come last. */
const COMMANDS = {
  status: (dir: string) => ["status", "--data-dir", dir],
  wait: (dir: string) => ["wait", "--timeout", "0", "--data-dir", dir],
  topics: (dir: string) => ["topics", "list", "--data-dir", dir],
  report: (dir: string) => ["report", "--data-dir", dir],
  logs: (dir: string) => ["logs", "--tail", "1", "--data-dir", dir],
  down: (dir: string) => ["down", "--data-dir", dir],
  backup: (dir: string) => ["backup", mkdtempSync(join(root, "backup-")), "--data-dir", dir],
  verify: (dir: string) => ["verify", dir],
  recover: (dir: string) => ["recover", "--dry-run", dir],
  password: (dir: string) => ["reset-password", "--data-dir", dir],
  restart: (dir: string) => ["restart", "--data-dir", dir],
  up: (dir: string) => ["up", "--detach", "--brokers", "1", "--port", "0", "--data-dir", dir],
  host: (dir: string) => ["host", dir],
  bundle: (dir: string) => ["bundle", "--out", dir],
};
type Outcomes = Record<keyof typeof COMMANDS, RegExp>;

const NONE: Outcomes = {
  status: /^1 No cluster is running/,
  wait: /^3 .*vitrine up --data-dir/s,
  topics: /^3 .*vitrine up --data-dir/,
  report: /^0 .*no cluster is ready/s,
  logs: /^2 .*has no logs/,
  down: /^0 No cluster is running/,
  backup: /^1 .*contains no cluster/s,
  verify: /^1 .*(?:is not a directory|has no Vitrine data)/,
  recover: /^1 .*(?:does not exist|neither a valid cluster.json)/,
  password: /^1 .*contains no secured cluster/,
  restart: /^1 .*(?:does not exist|no remembered options)/,
  up: /^0 .*a new cluster/s,
  host: /^1 .*data directory of a cluster. Start it with `.*vitrine up --data-dir/,
  bundle: /^1 .*is not empty/,
};
const CLUSTER: Outcomes = {
  ...NONE,
  logs: /^0 /,
  backup: /^0 Backup complete/,
  verify: /^0 .*no damage/s,
  recover: /no rebuild is needed|nothing to recover|majority/i,
  restart: /^0 .*for the cluster in/s,
  up: /^0 .*for the cluster in/s,
};
const INCOMPLETE = /^[13] .*a backup that is still running or was interrupted/s;
const OF_BUNDLE = {
  status: /^1 The cluster of .* is unavailable: 0 of 1/,
  wait: /^3 .*does not respond/s,
  backup: /^1 .*needs a majority of the voters/s,
};
const HOST_OUTCOMES: Outcomes = {
  ...OF_BUNDLE,
  topics: /^3 .*Start one with `.*vitrine host /s,
  report: /^0 .*no cluster is ready/s,
  logs: /^0 /,
  down: /^0 No host is running/,
  verify: /^0 .*on 1 node: no damage/s,
  recover: /of-host|no rebuild is needed|nothing to recover|majority/i,
  password: /^0 .*a stopped one when it starts/s,
  restart: /^1 .*vitrine down --data-dir .*vitrine host /s,
  up: /^1 .*directory of one host. Start it with `.*vitrine host /s,
  host: /^0 .*The host is ready/s,
  bundle: /^1 .*vitrine bundle --out \S+bundle`/s,
};
const onAHost = (command: string) => new RegExp(`vitrine ${command} --data-dir DIR\` on a host`);
const OPERATOR: Outcomes = {
  ...OF_BUNDLE,
  topics: new RegExp(`^3 .*${HOST}`, "s"),
  report: onAHost("report"),
  logs: /^2 .*has no logs/,
  down: onAHost("down"),
  verify: onAHost("verify"),
  recover: onAHost("recover"),
  password: /^0 .*copy that file to the security directory of any host/s,
  restart: onAHost("restart"),
  up: /^1 .*vitrine host DIR` on each host/s,
  host: /^1 .*vitrine host DIR` on each host/s,
  bundle: HOST_OUTCOMES.bundle,
};
const BUNDLE: Outcomes = {
  ...OPERATOR,
  verify: HOST_OUTCOMES.verify,
  password: /^1 .*vitrine reset-password --data-dir \S+operator`/s,
  bundle: /^0 Renewed the certificates/,
};
const RESTORE = /^1 .*is a backup of several hosts. To restore it:.*vitrine bundle --out bundle/s;
const inOwner = (command: string, owner: string) => new RegExp(`one node.*${command}.*--data-dir \\S+/${owner}[\`.]`);
const ofNode = (owner: string): Outcomes => ({
  ...NONE,
  status: inOwner("status", owner),
  wait: inOwner("Pass", owner),
  topics: inOwner("Pass", owner),
  report: inOwner("report", owner),
  down: inOwner("down", owner),
  backup: inOwner("backup", owner),
  verify: HOST_OUTCOMES.verify,
  recover: inOwner("recover", owner),
  password: inOwner("reset-password", owner),
  restart: inOwner("restart", owner),
  up: HOST_OUTCOMES.up,
  host: HOST_OUTCOMES.up,
});
const MEMBER = /^[13] .*one node of a cluster of containers. Start or restart its container/s;
/** The stray cluster has logs. */
const STRAY = { logs: /^0 / };

const KINDS: [kind: string, path: string, outcomes: Outcomes, isStray?: true][] = [
  ["a missing directory", "missing", NONE],
  ["an empty directory", "empty", NONE],
  ["a cluster", "cluster", CLUSTER],
  [
    "a cluster's backup",
    "backup",
    { ...CLUSTER, logs: NONE.logs, restart: NONE.restart, up: /^0 .*Restored from a backup/s },
  ],
  [
    "a cluster's node",
    "cluster/broker-1",
    {
      ...ofNode("cluster"),
      recover: /^1 /,
      up: NONE.host,
      host: NONE.host,
    },
  ],
  [
    "an incomplete backup",
    "incomplete",
    {
      ...NONE,
      wait: INCOMPLETE,
      topics: INCOMPLETE,
      backup: INCOMPLETE,
      restart: INCOMPLETE,
      up: INCOMPLETE,
      host: INCOMPLETE,
      bundle: INCOMPLETE,
    },
  ],
  [
    "a container's volume",
    "container",
    { ...CLUSTER, restart: /^1 .*Restart a container in the way that you started/ },
  ],
  [
    "the volume of a container in a cluster",
    "member",
    {
      ...CLUSTER,
      wait: MEMBER,
      topics: MEMBER,
      backup: /^1 .*one node of a cluster of containers/s,
      restart: MEMBER,
      up: MEMBER,
      host: MEMBER,
    },
  ],
  ["a host", `bundle/${HOST}`, HOST_OUTCOMES],
  ["a host's node", `bundle/${HOST}/data`, ofNode(HOST)],
  ["an operator's directory", "bundle/operator", OPERATOR],
  ["a bundle", "bundle", BUNDLE],
  [
    "a backup of hosts",
    "hosts-backup",
    {
      ...BUNDLE,
      report: NONE.report,
      down: NONE.down,
      restart: RESTORE,
      up: RESTORE,
      host: RESTORE,
      bundle: /^0 Restored from a backup/,
    },
  ],
  ["a host with a stray cluster", `bundle/${HOST}`, { ...HOST_OUTCOMES, ...STRAY }, true],
  ["a host's node with a stray cluster", `bundle/${HOST}/data`, { ...ofNode(HOST), ...STRAY }, true],
  ["an operator's directory with a stray cluster", "bundle/operator", { ...OPERATOR, ...STRAY }, true],
  ["a bundle with a stray cluster", "bundle", { ...BUNDLE, ...STRAY }, true],
];

test.for(KINDS)("DK3 every command in %s", TIMEOUT, async ([, path, outcomes, isStray]) => {
  const dir = copyOf(path, isStray);
  for (const name of Object.keys(COMMANDS) as (keyof Outcomes)[]) {
    const before = filesIn(dir);
    const outcome = await outcomeOf(...COMMANDS[name](dir));
    expect.soft(outcome, name).toMatch(outcomes[name]);
    if (!["host", "bundle"].includes(name)) expect.soft(outcome.includes("stray cluster"), name).toBe(!!isStray);
    if (!["restart", "up", "host"].includes(name)) continue;
    if (outcome.startsWith("0")) await succeed("down", "--data-dir", dir);
    else expect.soft(filesIn(dir), name).toEqual(before);
  }
});

test.for(["", "/data"])("DK5 the printed commands recover both clusters of HOST%s", TIMEOUT, async (inner) => {
  const dir = copyOf(`bundle/${HOST}${inner}`, true);
  const host = inner === "" ? dir : join(dir, "..");
  stopAfterTest(host);
  const [stop, begin] = commandsIn(await outcomeOf("up", "--data-dir", dir));
  await outcomeOf(...stop!);
  const [read] = commandsIn(await succeed(...begin!));
  stopAfterTest(read!.at(-1)!);
  await succeed(...read!, "--detach");
  expect(await succeed("topics", "list", "--data-dir", read!.at(-1)!)).toContain("of-up");
  const topics = await succeed("topics", "list", "--data-dir", host);
  expect([topics.includes("of-host"), /of-up|stray/.test(topics)]).toEqual([true, false]);
  expect(readFileSync(join(host, "established"))).toEqual(readFileSync(made(`bundle/${HOST}/established`)));
});

test("DK4 a running stray cluster is not taken for the host, and down stops it", TIMEOUT, async () => {
  // This release does not start one, so the host's files arrive while the cluster runs.
  const dir = copyOf("cluster");
  await succeed(...COMMANDS.up(dir));
  for (const name of ["broker.json", "gateway.json", "cluster-secret", "security", "data"])
    cpSync(made(`bundle/${HOST}/${name}`), join(dir, name), { recursive: true });
  for (const name of ["status", "wait", "topics", "backup"] as const)
    expect(await outcomeOf(...COMMANDS[name](dir))).toMatch(HOST_OUTCOMES[name]);
  const [stop] = commandsIn(await outcomeOf("host", dir));
  expect(await succeed(...stop!)).toContain("Stopped the stray cluster");
});

test("LR6 restart keeps a host's options, and stops nothing that it cannot start", TIMEOUT, async () => {
  const dir = copyOf(`bundle/${HOST}`);
  const restart = (...options: string[]) => outcomeOf("restart", "--data-dir", dir, ...options);
  const pidOf = () => (JSON.parse(readFileSync(join(dir, "cluster.lock"), "utf8")) as { pid: number }).pid;
  const startWith = async (env: Record<string, string>) => {
    const { stdout } = start(["host", dir, "--allow-origin", "https://page.test"], { env });
    await waitFor(() => stdout().includes("The host is ready"), { what: "the host", timeoutMs: 90_000 });
    return pidOf();
  };
  const service = await startWith({ INVOCATION_ID: "1" });
  expect([await restart(), pidOf()]).toEqual([expect.stringMatching(/^1 .*started as a service/), service]);
  await succeed("down", "--data-dir", dir);

  const first = await startWith({ INVOCATION_ID: "", VITRINE_SET_NUM_PARTITIONS: "7" });
  expect(await restart("--brokers", "2")).toMatch(/^1 .*--brokers does not apply to a host/s);
  expect(await restart("--connect-config", "missing")).toMatch(/^1 .*Nothing was changed/s);
  expect(pidOf()).toBe(first);
  expect(await restart()).toMatch(/^0 .*Stopped the host.*The host is ready/s);
  expect(pidOf()).not.toBe(first);
  expect(await succeed("topics", "list", "--data-dir", dir)).toContain("of-host");
  await succeed("down", "--data-dir", dir);
  // The restarted host wrote this from its own arguments and variables.
  const reused = /^0 .*settings: VITRINE_SET_NUM_PARTITIONS=7 --allow-origin https:..page.test.*The host is ready/s;
  expect(await restart()).toMatch(reused);
});

test("LR6 a host's restart checks its ports, and has the events and --no-detach of up", TIMEOUT, async () => {
  const dir = copyOf(`bundle/${HOST}`);
  const restart = ["restart", "--data-dir", dir, "--json"];
  const eventsIn = (text: string) => jsonLines<{ event: string; pid?: number; sentence?: string }>(text);
  const pidOf = () => (JSON.parse(readFileSync(join(dir, "cluster.lock"), "utf8")) as { pid: number }).pid;
  await succeed("host", dir);
  const detached = await run(restart);
  const pid = pidOf();
  const ready = { event: "ready", dataDir: dir, gateway: `https://${HOST}:${PORT}`, brokers: [{ id: 1 }] };
  expect([detached.code, eventsIn(detached.stdout).at(-1)]).toMatchObject([0, { ...ready, pid }]);
  expect(detached.stdout).not.toContain(JSON.parse(readFileSync(join(dir, "security/admin.json"), "utf8")).password);

  const taken = Number(PORT) + 20;
  const other = createServer().listen(taken, HOST);
  onTestFinished(() => void other.close());
  await once(other, "listening");
  for (const [name, port] of Object.entries({ "gateway.json": PORT, "broker.json": Number(PORT) + 1_012 })) {
    const settings = readFileSync(join(dir, name), "utf8");
    writeFileSync(join(dir, name), settings.replaceAll(`:${port}`, `:${taken}`));
    const refused = await run(restart);
    const sentence = expect.stringMatching(`^Port ${taken} .* stop that process.\nNothing was changed`);
    expect([refused.code, eventsIn(refused.stdout), pidOf()]).toEqual([1, [{ event: "refused", sentence }], pid]);
    writeFileSync(join(dir, name), settings);
  }

  const attached = start([...restart, "--no-detach"]);
  await waitFor(() => attached.stdout().includes('"ready"'), { what: "the host", timeoutMs: 90_000 });
  expect(eventsIn(attached.stdout()).at(-1)).toMatchObject({ ...ready, pid: attached.child.pid });
  attached.child.kill("SIGTERM");
  expect((await attached.finished).code).toBe(0);

  // Only the start finds this.
  const metadata = join(dir, "data/metadata.db");
  renameSync(metadata, `${metadata}.away`);
  const failed = await run(restart);
  const events = eventsIn(failed.stdout).filter(({ event }) => event !== "progress");
  expect([failed.code, ...events.map(({ event }) => event)]).toEqual([1, "refused", "warning"]);
  renameSync(`${metadata}.away`, metadata);
  expect(await succeed(...commandsIn(events[1]!.sentence!)[0]!)).toContain("The host is ready");
});

test("DK2 a cluster keeps its kind beside files with the names of a host's", TIMEOUT, async () => {
  const dir = copyOf("cluster");
  const { clusterId } = JSON.parse(readFileSync(join(dir, "cluster.json"), "utf8")) as { clusterId: string };
  cpSync(made("bundle/operator/security"), join(dir, "security"), { recursive: true });
  for (const name of ["broker.json", "gateway.json", "bundle.json", "metadata.db"])
    writeFileSync(join(dir, name), JSON.stringify({ "cluster.id": clusterId }));
  expect(await succeed(...COMMANDS.up(dir))).not.toContain("stray");
});
