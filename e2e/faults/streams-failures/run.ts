/** Runs three instances under continuous input, injects faults, and checks the results with librdkafka's kcat. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@vitrine/core";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Admin, sleep } from "@vitrine/kafka-client";
import { untilInSync } from "../../references/clients/partition-requests.ts";
import type { Target } from "../../references/clients/target.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { readCommitted } from "../../fixtures/kafka/kcat.ts";
import { openEngine, serversOf } from "./brokers.ts";
import { Instance, type InstanceOptions, SESSION_TIMEOUT_MS, TRANSACTION_TIMEOUT_MS } from "./instance.ts";
import { Load } from "./load.ts";
import { OUTPUTS, PARTITIONS, problemsOf, type Result, type Results } from "./workload.ts";

export const FAULTS = ["kill instance", "freeze instance", "delete state", "kill broker", "freeze broker"] as const;
export type Fault = (typeof FAULTS)[number];

const TASK_COUNT = 2 * PARTITIONS;
const WAIT_MS = 90_000;
const FREEZE_MS = Math.max(SESSION_TIMEOUT_MS, TRANSACTION_TIMEOUT_MS) + 500;

export interface RunOptions extends Pick<InstanceOptions, "applicationId" | "processingGuarantee"> {
  readonly target: Target;
  readonly faults: Iterable<Fault>;
  /** Chooses the victims. */
  readonly seed: number;
  readonly log?: (line: string) => void;
}

export interface RunResult {
  readonly events: number;
  readonly problems: readonly string[];
}

export async function runWithFaults(options: RunOptions): Promise<RunResult> {
  const engine = await openEngine(options.target);
  const run = new Run(options, engine);
  try {
    return await run.run();
  } finally {
    await run.cleanUp();
    engine.close();
  }
}

class Run {
  readonly #options: RunOptions;
  readonly #admin: Admin;
  readonly #load: Load;
  readonly #servers: string;
  readonly #directory = mkdtempSync(join(tmpdir(), "streams-failures-"));
  readonly #instances: Instance[] = [];

  constructor(options: RunOptions, engine: KafkaEngine) {
    this.#options = options;
    this.#admin = new Admin(engine);
    this.#load = new Load(engine, options.applicationId);
    this.#servers = serversOf(options.target);
  }

  async run(): Promise<RunResult> {
    const { applicationId, processingGuarantee, faults, seed, log } = this.#options;
    const spec = { partitions: PARTITIONS, replicationFactor: 3, configs: {} };
    await Promise.all(
      ["events", "receipts", ...OUTPUTS].map((name) => this.#admin.createTopic({ ...spec, name: this.#topic(name) })),
    );
    for (const name of "abc") {
      const stateDir = join(this.#directory, name);
      this.#instances.push(
        new Instance({ applicationId, processingGuarantee, bootstrapServers: this.#servers, stateDir }),
      );
    }
    await this.#load.during(async () => {
      const random = seededRandom(seed);
      await this.#untilHealthy();
      for (const fault of faults) {
        log?.(`${fault}, after ${this.#load.eventCount} events`);
        await this.#inject(fault, random.nextUint32());
        await this.#untilHealthy();
      }
    });
    const { eventCount, startMs } = this.#load;
    log?.("checking the results");
    const isExactlyOnce = processingGuarantee === "exactly_once_v2";
    const check = async () => problemsOf(await this.#readResults(), eventCount, startMs, isExactlyOnce);
    await this.#untilCommitted();
    // The last events may still be in the repartition topic. If results stay wrong, the check below reports them.
    await this.#until("correct results", async () => (await check()).length === 0).catch(() => {});
    await Promise.all(this.#instances.map((instance) => instance.end("SIGTERM")));
    const crashes = this.#instances.filter(({ failure }) => failure !== null).map(({ description }) => description);
    return { events: eventCount, problems: [...crashes, ...(await check())].slice(0, 20) };
  }

  async cleanUp(): Promise<void> {
    this.#load.close();
    await Promise.all(this.#instances.map((instance) => instance.end("SIGKILL")));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Each fault lasts until the application has shown that it was affected and has recovered. */
  async #inject(fault: Fault, pick: number): Promise<void> {
    const { target, applicationId } = this.#options;
    const instance = this.#instances[pick % this.#instances.length]!;
    const others = this.#instances.filter((other) => other !== instance);
    const untilTakenOver = () => this.#until("the other instances to take over", () => runAllTasks(others));
    switch (fault) {
      case "kill instance":
        await instance.signalWhileProcessing("SIGKILL");
        return instance.start();
      case "delete state":
        await instance.signalWhileProcessing("SIGKILL");
        rmSync(instance.options.stateDir, { recursive: true });
        return instance.start();
      case "freeze instance":
        await instance.signalWhileProcessing("SIGSTOP");
        await Promise.all([sleep(FREEZE_MS), untilTakenOver().then(() => this.#untilCommitted())]);
        return instance.resume();
      case "kill broker": {
        const { coordinator } = await this.#until("the group", () => this.#admin.describeGroup(applicationId));
        await target.killBroker(coordinator);
        await this.#untilCommitted();
        await target.restartBroker(coordinator);
        return untilInSync(target);
      }
      case "freeze broker": {
        const { leader } = await this.#until("a partition leader", () => {
          const partition = this.#admin.engine.topic(this.#topic("totals"))?.partitions[pick % PARTITIONS];
          return partition?.leader === -1 ? undefined : partition;
        });
        await target.setFrozen(leader, true);
        await Promise.all([sleep(FREEZE_MS), this.#untilCommitted()]).finally(() => target.setFrozen(leader, false));
        return untilInSync(target);
      }
    }
  }

  async #untilHealthy(): Promise<void> {
    const isBalanced = ({ report }: Instance) => report?.active.length === TASK_COUNT / this.#instances.length;
    const standbyCount = () => this.#instances.flatMap(({ report }) => report?.standby ?? []).length;
    await this.#until(
      "balanced tasks with standbys",
      () => runAllTasks(this.#instances) && this.#instances.every(isBalanced) && standbyCount() === TASK_COUNT,
    );
    await this.#untilCommitted();
  }

  /** Waits until every task has committed input that it had not processed at the time of the call. */
  async #untilCommitted(): Promise<void> {
    const { applicationId } = this.#options;
    const rounds = this.#load.eventCount / PARTITIONS + (this.#load.isProducing ? 1 : 0);
    let first: Map<number, number> | undefined;
    await this.#until("commits by all tasks", async () => {
      const committed = await this.#admin.fetchOffsets(applicationId);
      const repartitioned = committed.filter(({ topic }) => topic.endsWith("-repartition"));
      const inputs = committed.filter((row) => !repartitioned.includes(row));
      first ??= new Map(repartitioned.map(({ partition, offset }) => [partition, offset]));
      const hasAdvanced = repartitioned.every(({ partition, offset }) => offset > (first!.get(partition) ?? 0));
      return (
        committed.length === 3 * PARTITIONS &&
        inputs.every(({ offset }) => offset >= rounds) &&
        (hasAdvanced || !this.#load.isProducing)
      );
    });
  }

  #until<T>(what: string, condition: () => T | Promise<T>): Promise<NonNullable<T>> {
    const describe = () => `${what}\n${this.#instances.map(({ description }) => description).join("\n")}`;
    return waitFor(condition, { what: describe, timeoutMs: WAIT_MS, everyMs: 100 }, () => {
      const failed = this.#instances.find(({ failure, report }) => failure !== null || report?.state === "ERROR");
      if (failed !== undefined) throw new Error(`an instance failed while waiting for ${what}\n${failed.description}`);
    });
  }

  async #readResults(): Promise<Results> {
    const read = async (name: string): Promise<Result[]> => {
      const lines = await readCommitted(this.#servers, this.#topic(name), "%k\t%s");
      return lines.map((line) => line.split("\t")).map(([key, value]) => ({ key: key!, value: JSON.parse(value!) }));
    };
    const [totals, windows, joined] = await Promise.all([read("totals"), read("windows"), read("joined")]);
    return { totals, windows, joined };
  }

  #topic(name: string): string {
    return `${this.#options.applicationId}.${name}`;
  }
}

function runAllTasks(instances: readonly Instance[]): boolean {
  const active = instances.flatMap(({ report }) => report?.active ?? []);
  return active.length === TASK_COUNT && new Set(active).size === TASK_COUNT;
}
