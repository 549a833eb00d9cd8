/** What the operator does. A command may be rejected, but each step ends with all remaining hosts running. */
import { cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { giveUpBackup } from "../../fixtures/cluster/backups.ts";
import type { BrokerSummary, ReassignBody } from "@vitrine/api";
import { expect } from "vitest";
import { PLENTY_BYTES, VOTERS } from "./hosts.ts";
import { adviceIn, CRAWL_BYTES_PER_SECOND, FAST_BYTES_PER_SECOND, type Operator } from "./operator.ts";
import { UNFIT_HOST_STEPS } from "./unfit-host-steps.ts";

const HOSTS_MAX = 5;
/** Less than the reserve, so the broker rejects writes. */
const NEARLY_FULL_BYTES = 300e6;

const addedHosts = ({ hosts }: Operator) => [...hosts.members].filter((id) => !VOTERS.includes(id));

/** Prepares a new host, and returns its id. */
export async function addHost(operator: Operator): Promise<number> {
  const { hosts } = operator;
  let id = VOTERS.length + 1;
  while (existsSync(hosts.dirOf(id))) id++;
  await operator.succeed(`vitrine bundle --add-host ${hosts.addressOf(id)} --out bundle`);
  hosts.install(id);
  return id;
}

/** Adds `--fewer-replicas` if the command suggests it. That flag loses no record. */
async function empty(operator: Operator, verb: "drain" | "remove", id: number): Promise<number | null> {
  const command = `vitrine brokers ${verb} ${id}`;
  const { code, output } = await operator.hurry(command);
  if (code === 0 || !output.includes("--fewer-replicas")) return code;
  return (await operator.hurry(`${command} --fewer-replicas`)).code;
}

/** Erases the disk of a host whose removal was reported, as the command advises. */
async function retire(operator: Operator, id: number): Promise<void> {
  await operator.stop([id]);
  operator.hosts.install(id);
  operator.hosts.members.delete(id);
}

async function liftCordons(operator: Operator): Promise<void> {
  const { data } = await operator.hosts.json<{ data: BrokerSummary[] }>("GET", "/brokers");
  for (const { id, cordoned } of data) if (cordoned) await operator.succeed(`vitrine brokers drain ${id} --cancel`);
}

/** Returns whether the request was accepted. */
async function reassign(operator: Operator, body: ReassignBody): Promise<boolean> {
  const reply = await operator.hosts.send("POST", "/reassignments", body, operator.anyHost());
  operator.note(`POST /reassignments ${JSON.stringify(body)}: ${JSON.stringify(reply).slice(0, 300)}`);
  return reply.status < 300;
}

/** Replaces the disks of these hosts, which stay stopped. */
async function loseDisks(operator: Operator, ids: readonly number[]): Promise<void> {
  await operator.restoreReplication();
  await operator.succeed("vitrine wait --allow-downtime");
  await operator.books.pause();
  await operator.books.writeOff(ids);
  await operator.stop(ids, "SIGKILL");
  for (const id of ids) operator.hosts.install(id);
  operator.books.resume();
}

export const STEPS = {
  async balance(operator) {
    if (operator.hosts.members.size < HOSTS_MAX) await operator.start([await addHost(operator)]);
    expect(await operator.hurry("vitrine brokers balance --execute")).toMatchObject({ code: 0 });
  },

  async drain(operator) {
    const id = operator.anyHost();
    if ((await empty(operator, "drain", id)) !== 0) return;
    await operator.hosts.until(
      async () => (await operator.hosts.json<BrokerSummary>("GET", `/brokers/${id}`)).replicas === 0,
      `the drained broker ${id} to have no replicas`,
    );
  },

  async "undo-drain"(operator) {
    const command = `vitrine brokers drain ${operator.anyHost()}`;
    const slowly = `${command} --fewer-replicas --throttle ${CRAWL_BYTES_PER_SECOND}`;
    const drain = await operator.interrupt(slowly, / left/, operator.pick(["command", "host"] as const));
    const [advice] = adviceIn(await operator.succeed(`${command} --cancel`));
    await operator.finish(drain);
    await operator.succeed(advice!);
  },

  async remove(operator) {
    const id = operator.pick([...addedHosts(operator), operator.anyHost()]);
    if ((await empty(operator, "remove", id)) === 0) await retire(operator, id);
  },

  async "remove-two"(operator) {
    await liftCordons(operator);
    while (operator.hosts.members.size < HOSTS_MAX) await operator.start([await addHost(operator)]);
    await operator.succeed("vitrine brokers balance --execute");
    const ids = addedHosts(operator);
    await Promise.all(ids.map((id) => operator.succeed(`vitrine brokers remove ${id}`)));
    for (const id of ids) await retire(operator, id);
  },

  async reassign(operator) {
    const { books, hosts } = operator;
    const partitions = ["orders", "prices", "notes"].map((topic) => {
      return { topic, partition: 0, replicas: operator.shuffled(hosts.members).slice(0, books.factors.get(topic)) };
    });
    await reassign(operator, { partitions, throttle: CRAWL_BYTES_PER_SECOND });
    await operator.crash(operator.anyHost());
    if (operator.pick([true, false])) await hosts.json("DELETE", "/reassignments");
    else await hosts.json("POST", "/reassignments", { throttle: null });
  },

  async replication(operator) {
    const [replication, absent] = [operator.pick([1, 2, 3]), operator.anyHost()];
    await operator.stop([absent]);
    if (await reassign(operator, { topics: ["prices"], replication, throttle: FAST_BYTES_PER_SECOND }))
      operator.books.factors.set("prices", replication);
    await operator.start([absent]);
  },

  async "full-disk"(operator) {
    const { hosts, books } = operator;
    await liftCordons(operator);
    const id = operator.anyHost();
    await operator.succeed(`vitrine brokers drain ${id} --fewer-replicas`);
    await operator.succeed(`vitrine brokers drain ${id} --cancel`);
    await operator.crash(id);
    hosts.setFreeSpace(id, NEARLY_FULL_BYTES);
    await hosts.until(async () => (await operator.problems()).some(({ kind }) => /disk/.test(kind)), "a disk problem");
    await operator.run("vitrine brokers balance --execute");
    await operator.run(`vitrine brokers drain ${operator.anyHost()}`);
    await reassign(operator, { partitions: [{ topic: "notes", partition: 0, replicas: [id] }] });
    await operator.untilInSync();
    await books.untilWritable();
    hosts.setFreeSpace(id, PLENTY_BYTES);
    await hosts.until(async () => (await operator.problems()).every(({ kind }) => !/disk/.test(kind)), "free space");
  },

  async "restore-one-host"(operator) {
    const { hosts, books } = operator;
    const [backup, id] = [mkdtempSync(join(hosts.root, "backup-")), operator.anyHost()];
    await operator.succeed(`vitrine backup ${backup} --data-dir bundle/operator`);
    await books.untilWritable();
    await loseDisks(operator, [id]);
    if (operator.pick([true, false])) await operator.run(`vitrine bundle --out ${giveUpBackup(backup)}`);
    cpSync(join(backup, hosts.addressOf(id), "data"), join(hosts.dirOf(id), "data"), { recursive: true });
    rmSync(backup, { recursive: true });
    const restarted = operator.shuffled([...hosts.members].filter((one) => one !== id)).slice(operator.pick([0, 1, 4]));
    await operator.stop(restarted);
    await Promise.all([operator.start(restarted), operator.startAsAdvised(id)]);
  },

  async "needless-recover"(operator) {
    const { hosts } = operator;
    const id = operator.anyHost();
    const command = `vitrine recover ${hosts.dirOf(id)} --yes`;
    expect((await operator.run(command)).code, "a rebuild of a running host").not.toBe(0);
    await operator.stop([id]);
    expect((await operator.run(command)).code, "a rebuild beside a serving majority").not.toBe(0);
    // With the others stopped, the command cannot know that they have their data.
    const others = operator.pick([[], [...hosts.serving]]);
    await operator.stop(others);
    await operator.run(command);
    await Promise.all([operator.start(others), operator.startAsAdvised(id)]);
  },

  async "lose-two-voters"(operator) {
    const { hosts } = operator;
    const [survivor, ...lost] = operator.shuffled(VOTERS);
    const recover = (id: number) => `vitrine recover ${hosts.dirOf(id)} --yes`;
    await loseDisks(operator, lost);
    await operator.stop([...hosts.serving]);
    await operator.run(recover(operator.pick(hosts.members)));
    await operator.finish(await operator.interrupt(recover(survivor!), /lost/i));
    await operator.succeed(recover(survivor!));
    const late = addedHosts(operator).slice(operator.pick([0, 1, 2]));
    await operator.start([...hosts.members].filter((id) => !late.includes(id)));
    await operator.start(late);
  },

  ...UNFIT_HOST_STEPS,
} satisfies Record<string, (operator: Operator) => Promise<void>>;

export type Step = keyof typeof STEPS;
