/** Steps that misconfigure one host. The others must keep serving, and everything must name the right host. */
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { HostFaultReason } from "@vitrine/core";
import { expect } from "vitest";
import { hasExited, outputOf } from "./hosts.ts";
import type { Operator } from "./operator.ts";

/** Beyond the default retention of seven days. */
const CLOCK_ERROR_MS = 10 * 86_400_000;
/** No host has this address. */
const SPARE_HOST = 200;

/** Shifts `Date` by the number in a file, so that a test can correct the clock of a running process. */
const shiftedClock = (file: string) => `
  const read = () => Number(require("node:fs").readFileSync(${JSON.stringify(file)}, "utf8"));
  let errorMs = read();
  setInterval(() => (errorMs = read()), 200).unref();
  const Real = Date, now = () => Real.now() + errorMs;
  globalThis.Date = new Proxy(Real, {
    construct: (target, args, kind) => Reflect.construct(target, args.length > 0 ? args : [now()], kind),
    get: (target, name) => (name === "now" ? now : target[name]),
  });`;

const CAUSES: Partial<Record<HostFaultReason, RegExp>> = {
  clock: /clock is 10\.0 days ahead/,
  unreachable: /cannot connect to its peer port/,
  "duplicate-id": /claims its id/,
  installation: /installation was replaced or removed/,
};

/** The fault is named by `status`, `wait`, readiness and the metric, and the fit hosts have taken over. */
async function expectUnfit(operator: Operator, id: number, reason: HostFaultReason): Promise<void> {
  const { hosts, books } = operator;
  const unfit = async () => (await operator.problems()).filter(({ kind }) => kind === "host-unfit");
  await hosts.until(async () => (await unfit()).length > 0, `host ${id} to be unfit`);

  const sharedTopics = async () => {
    const topics: string[] = [];
    for (const topic of ["orders", "prices"]) {
      const layout = await books.layoutOf(topic);
      const led = layout.filter(({ leader, replicas }) => leader === id && replicas.length > 1);
      expect(led, `the partitions of ${topic} that host ${id} leads`).toEqual([]);
      if (layout.every(({ replicas }) => replicas.some((other) => other !== id))) topics.push(topic);
    }
    return topics;
  };
  await books.untilWritable(await hosts.until(sharedTopics, `host ${id} to lose its leaderships`));

  const status = await hosts.until(async () => {
    const output = await operator.succeed("vitrine status");
    return CAUSES[reason]!.test(output.replaceAll(/\s+/g, " ")) ? output : null;
  }, "status to show the fault");
  expect(status.match(/Broker \d+ on \S+ is not fit to lead/g)).toEqual([
    `Broker ${id} on ${hosts.addressOf(id)} is not fit to lead`,
  ]);
  expect((await hosts.text("/metrics")).match(/^vitrine_broker_host_fault.*/gm)).toEqual([
    `vitrine_broker_host_fault{broker="${id}",reason="${reason}"} 1`,
  ]);
  for (const other of hosts.serving)
    expect(await hosts.text("/readyz", other), `host ${other}`).toMatch(other === id ? /^not ready/ : /^ready/);
  const isReplaced = reason === "installation";
  const wait = await operator.run(`vitrine wait --allow-downtime --timeout ${isReplaced ? 100 : 1}`);
  expect(wait).toMatchObject({ code: isReplaced ? 0 : 1, output: expect.stringContaining(`broker ${id} is not fit`) });
}

async function untilFit(operator: Operator): Promise<void> {
  const isFit = async () => (await operator.problems()).every(({ kind }) => kind !== "host-unfit");
  await operator.hosts.until(isFit, "all hosts to be fit");
  await operator.succeed("vitrine wait --allow-downtime");
}

/** Changes the addresses that a host binds, but not those that it advertises. Returns a function that undoes that. */
function rebind(file: string, from: string, to: string): () => void {
  const before = readFileSync(file, "utf8");
  const settings = JSON.parse(before) as { listeners: string };
  writeFileSync(file, JSON.stringify({ ...settings, listeners: settings.listeners.replaceAll(from, to) }));
  return () => writeFileSync(file, before);
}

/** Stops a host, and sometimes all others with it. They then start with the leaders that they had. */
async function stopSome(operator: Operator, id: number): Promise<number[]> {
  const others = operator.pick([[], [], [...operator.hosts.serving].filter((other) => other !== id)]);
  await operator.stop([id, ...others]);
  return others;
}

export const UNFIT_HOST_STEPS = {
  async "fast-clock"(operator) {
    const { hosts } = operator;
    const [id, dir] = [operator.anyHost(), mkdtempSync(join(hosts.root, "clock-"))];
    const [errorFile, script] = [join(dir, "error"), join(dir, "clock.cjs")];
    writeFileSync(errorFile, String(CLOCK_ERROR_MS));
    writeFileSync(script, shiftedClock(errorFile));
    const others = await stopSome(operator, id);
    const variables = `NODE_OPTIONS='--require ${script}' VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS=500`;
    await Promise.all([operator.start(others), operator.start([id], { variables })]);
    hosts.useLast(id);
    await expectUnfit(operator, id, "clock");
    operator.note(`correcting the clock of host ${id}`);
    writeFileSync(errorFile, "0");
    await untilFit(operator);
  },

  async "closed-peer-port"(operator) {
    const { hosts } = operator;
    const id = operator.anyHost();
    await operator.stop([id]);
    const [own, spare] = [id, SPARE_HOST].map((one) => `PEER://${hosts.addressOf(one)}:`);
    const undo = rebind(join(hosts.dirOf(id), "broker.json"), own!, spare!);
    await operator.start([id]);
    await expectUnfit(operator, id, "unreachable");
    await operator.stop([id]);
    undo();
    await operator.start([id]);
    await untilFit(operator);
  },

  async "copied-directory"(operator) {
    const { hosts } = operator;
    const [id, copy] = [operator.anyHost(), join(mkdtempSync(join(hosts.root, "copy-")), "host")];
    await operator.stop([id]);
    cpSync(hosts.dirOf(id), copy, { recursive: true });
    await operator.start([id]);
    for (const file of ["broker.json", "gateway.json"])
      rebind(join(copy, file), `//${hosts.addressOf(id)}:`, `//${hosts.addressOf(SPARE_HOST)}:`);
    const started = operator.begin(`vitrine host ${copy}`);
    try {
      await expectUnfit(operator, id, "duplicate-id");
      await operator.crash(id);
      await expectUnfit(operator, id, "duplicate-id");
      await hosts.until(
        () => outputOf(started).includes("runs on a copy"),
        () => `the copy to explain itself; it printed: ${outputOf(started)}`,
      );
      expect(hasExited(started)).toBe(false);
    } finally {
      started.child.kill("SIGTERM");
      await started.finished;
    }
    await untilFit(operator);
  },

  async "replaced-installation"(operator) {
    const { hosts } = operator;
    const id = operator.anyHost();
    // Beside the original, where it finds the same dependencies.
    const installed = `${dirname(hosts.entry)}-${basename(hosts.root)}`;
    const retired = `${installed}-retired`;
    cpSync(dirname(hosts.entry), installed, { recursive: true });
    try {
      await operator.stop([id]);
      await operator.start([id], { entry: join(installed, basename(hosts.entry)) });
      operator.note(`removing the installation of host ${id}`);
      renameSync(installed, retired);
      await expectUnfit(operator, id, "installation");
      await operator.stop([id]);
    } finally {
      for (const dir of [installed, retired]) rmSync(dir, { recursive: true, force: true });
    }
    await operator.start([id]);
    await untilFit(operator);
  },
} satisfies Record<string, (operator: Operator) => Promise<void>>;
