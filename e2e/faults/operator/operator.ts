/** How the hurried operator works: on any host, twice, with interruptions, and by pasting the printed commands. */
import type { BrokerSummary, OngoingReassignments, ProblemList, ProblemSymptom } from "@vitrine/api";
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import { expect } from "vitest";
import type { Started } from "../../fixtures/cluster/command-line.ts";
import type { Books } from "./books.ts";
import { hasExited, type Hosts, outputOf, type StartOptions, VOTERS } from "./hosts.ts";

const MANNERS = ["once", "twice", "twice at once", "command killed", "host killed"] as const;
const ACCEPTS_LOSS = /--accept-|--force/;
export const CRAWL_BYTES_PER_SECOND = 1_000;
export const FAST_BYTES_PER_SECOND = 100_000_000;

export interface Result {
  readonly code: number | null;
  readonly output: string;
}

/** The commands in a message that can be pasted as they are, except those that accept a loss. */
export function adviceIn(message: string): string[] {
  return [...message.matchAll(/`(?:npx [^`/]*?)?(vitrine \w+ [^`]+)`/g)]
    .map((match) => match[1]!)
    .filter((command) => !ACCEPTS_LOSS.test(command) && !/ [A-Z]+\b/.test(command));
}

export class Operator {
  readonly hosts: Hosts;
  readonly books: Books;
  /** What was done and printed, for the report of a failure. */
  readonly transcript: string[] = [];
  readonly #random: Random;

  constructor(hosts: Hosts, books: Books, seed: number) {
    this.hosts = hosts;
    this.books = books;
    this.#random = seededRandom(seed);
  }

  note(text: string): void {
    this.transcript.push(`${new Date().toISOString().slice(11, 19)} ${text.trim()}`);
  }

  shuffled<Item>(items: Iterable<Item>): Item[] {
    const left = [...items];
    return Array.from({ length: left.length }, () => left.splice(randomBelow(this.#random, left.length), 1)[0]!);
  }

  pick<Item>(items: Iterable<Item>): Item {
    return this.shuffled(items)[0]!;
  }

  /** Chooses from `members`, because the order of `serving` depends on timing. */
  anyHost(): number {
    return this.pick([...this.hosts.members].filter((id) => this.hosts.serving.has(id)));
  }

  #anyDirectory(): string {
    return this.pick([this.hosts.dirOf(this.anyHost()), this.hosts.dirOf(this.anyHost()), "bundle/operator"]);
  }

  /** A command that addresses the cluster is typed on any host, or on the operator's machine. */
  begin(command: string): Started {
    expect(command).not.toMatch(ACCEPTS_LOSS);
    const needsHost = /^vitrine (brokers|wait|status|dismiss)/.test(command) && !/--data-dir|--url/.test(command);
    const line = needsHost ? `${command} --data-dir ${this.#anyDirectory()}` : command;
    this.note(`$ ${line}`);
    return this.hosts.shell(line);
  }

  async finish(started: Started): Promise<Result> {
    await this.hosts.until(
      () => hasExited(started),
      () => `the end of a command that printed: ${outputOf(started).slice(-1_000)}`,
    );
    const { code } = await started.finished;
    const output = outputOf(started);
    this.note(`exit ${code}: ${output.slice(-1_200)}`);
    expect(output, "a stack trace").not.toMatch(/^ +at .*:\d+:\d+/m);
    return { code, output };
  }

  run(command: string): Promise<Result> {
    return this.finish(this.begin(command));
  }

  async succeed(command: string): Promise<string> {
    const { code, output } = await this.run(command);
    expect(code, `${command}: ${output}`).toBe(0);
    return output;
  }

  /** Kills a command as soon as it has printed this, or a host instead. */
  async interrupt(command: string, printed: RegExp, victim: "command" | "host" = "command"): Promise<Started> {
    const started = this.begin(command);
    const reached = Promise.withResolvers<true>();
    for (const stream of [started.child.stdout, started.child.stderr])
      stream.on("data", () => printed.test(outputOf(started)) && reached.resolve(true));
    await this.hosts.until(() => Promise.race([reached.promise, started.finished]), `${printed} from ${command}`);
    if (victim === "host") await this.crash(this.anyHost());
    else started.child.kill("SIGKILL");
    return started;
  }

  /** Runs a command that moves replicas, in a random manner. Returns the result of a run that succeeded, if any did. */
  async hurry(command: string): Promise<Result> {
    const manner = this.pick(MANNERS);
    const [slow, fast] = [CRAWL_BYTES_PER_SECOND, FAST_BYTES_PER_SECOND].map((rate) => `${command} --throttle ${rate}`);
    this.note(`(${manner})`);
    if (manner === "once") return this.run(command);
    const first = manner.endsWith("killed")
      ? await this.interrupt(slow!, this.pick([/BROKER/, / left/]), manner === "host killed" ? "host" : "command")
      : this.begin(command);
    const firstResult = this.finish(first);
    if (manner === "twice") await firstResult;
    const results = await Promise.all([this.run(fast!), firstResult]);
    return results.find(({ code }) => code === 0) ?? results[0];
  }

  async crash(id: number): Promise<void> {
    await this.stop([id], "SIGKILL");
    await this.start([id]);
  }

  async stop(ids: Iterable<number>, signal = this.pick(["SIGKILL", "SIGTERM"] as const)): Promise<void> {
    this.note(`${signal} to the hosts ${[...ids].join()}`);
    await Promise.all([...ids].map((id) => this.hosts.stop(id, signal)));
  }

  async start(ids: Iterable<number>, options?: StartOptions): Promise<void> {
    this.note(`starting the hosts ${[...ids].join()}`);
    await Promise.all([...ids].map(async (id) => expect(await this.hosts.start(id, options), `host ${id}`).toBeNull()));
  }

  /** Starts a host that may refuse to run. It must then print a command after which it does. */
  async startAsAdvised(id: number): Promise<void> {
    const refusal = await this.hosts.start(id);
    if (refusal === null) return;
    this.note(`host ${id} exited: ${refusal}`);
    const [command] = adviceIn(refusal);
    expect(command, `a command in: ${refusal}`).toBeDefined();
    await this.succeed(command!);
    if (this.pick([true, false])) await this.run(command!);
    await this.start([id]);
  }

  async problems(): Promise<ProblemSymptom[]> {
    const { problems } = await this.hosts.json<ProblemList>("GET", "/cluster/problems");
    return problems.flatMap((problem) => [problem, ...problem.symptoms]);
  }

  /** Resolves when no move is left, and every replica of the books' topics is in sync. */
  async untilInSync(): Promise<void> {
    await this.hosts.until(async () => {
      expect(await this.hosts.json<OngoingReassignments>("GET", "/reassignments")).toHaveProperty("partitions", 0);
      for (const topic of this.books.factors.keys())
        for (const { replicas, isr } of await this.books.layoutOf(topic))
          expect(new Set(isr), `the ISR of ${topic}`).toEqual(new Set(replicas));
      return true;
    }, "the replicas to be in sync");
  }

  /** The topics that have fewer replicas than the operator chose. */
  async weakenedTopics(): Promise<string[]> {
    const weakened: string[] = [];
    for (const [topic, factor] of this.books.factors)
      if ((await this.books.layoutOf(topic)).some(({ replicas }) => replicas.length < factor)) weakened.push(topic);
    return weakened;
  }

  /** Missing replicas must be a listed problem, and its commands must bring them back. */
  async restoreReplication(): Promise<void> {
    await this.untilInSync();
    if ((await this.weakenedTopics()).length === 0) return;
    // The list is computed every few seconds, so it may not know of the latest cordon yet.
    const { data } = await this.hosts.json<{ data: BrokerSummary[] }>("GET", "/brokers");
    const needsCancel = data.filter(({ cordoned }) => !cordoned).length < VOTERS.length;
    const status = `vitrine status --data-dir ${this.#anyDirectory()}`;
    const advice = await this.hosts.until(async () => {
      const line = /To restore it.*/.exec((await this.run(status)).output)?.[0];
      return line?.includes("--cancel") === needsCancel ? line : null;
    }, "a problem about the missing replicas");
    for (const command of adviceIn(advice)) await this.succeed(command);
    await this.untilInSync();
    expect(await this.weakenedTopics()).toEqual([]);
  }
}
