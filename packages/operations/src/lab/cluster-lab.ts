/** The lab of one cluster. Runs one scenario at a time and restores the cluster after each. */
import { expectedProblem, httpProblem, type LabLine, labScenario, type LabScenarioName } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Lab, LabPreview, LabRun, ProcessControl } from "@vitrine/operations";
import { chooseRoles, healthProblem } from "./cluster-health.ts";
import type { NodeCredentials } from "./producer.ts";
import { SCRIPTS } from "./scenarios/index.ts";
import { type FollowEvents, LabStopped, ScenarioContext, type ScenarioOptions } from "./scenario-context.ts";

export class ClusterLab implements Lab {
  readonly topics: ReadonlySet<string> = new Set(Object.values(SCRIPTS).flatMap(({ topics }) => topics));
  readonly #processControl: ProcessControl;
  readonly #credentials: NodeCredentials;
  readonly #followEvents: FollowEvents;
  #running: { readonly scenario: LabScenarioName; readonly stop: AbortController } | null = null;

  constructor(processControl: ProcessControl, followEvents: FollowEvents, credentials: NodeCredentials = () => ({})) {
    this.#followEvents = followEvents;
    this.#credentials = credentials;
    this.#processControl = processControl;
  }

  get running(): LabScenarioName | null {
    return this.#running?.scenario ?? null;
  }

  preview(name: LabScenarioName, engine: Engine): LabPreview {
    const { victim } = chooseRoles(engine);
    const acts = labScenario(name).verbs.map((action) => ({ verb: action, node: victim }));
    return { acts, hindrance: this.#blockedReason(name, engine) };
  }

  #blockedReason(name: LabScenarioName, engine: Engine): string | null {
    const processControl = this.#processControl;
    const { brokers, verbs } = labScenario(name);
    if (this.#running !== null)
      return `the scenario ${this.#running.scenario} is running; wait for it to finish, or stop it`;
    const brokerCount = engine.brokers().length;
    if (brokerCount < brokers)
      return `the scenario requires ${brokers} brokers, but this cluster has ${brokerCount}; start one with --brokers ${brokers}`;
    const existing = [...engine.topics()].find((topic) => SCRIPTS[name].topics.includes(topic.name));
    if (existing !== undefined)
      return `topic ${existing.name} already exists, possibly from an earlier run; delete it first`;
    for (const action of verbs) {
      const reason = processControl.rows().find((row) => row.unsupported[action] !== undefined)?.unsupported[action];
      if (reason !== undefined) return `the scenario must ${action} a broker: ${reason}`;
    }
    if (name === "full-disk" && processControl.playFullDisk === undefined)
      return "this cluster cannot simulate a full disk; start it with `vitrine up`, without --ephemeral or with more brokers";
    if (name === "damaged-replica" && processControl.damageLabReplica === undefined)
      return "this cluster cannot damage a replica; start it with `vitrine up`";
    const problem = healthProblem(engine, processControl);
    return problem === null ? null : `the cluster is not healthy: ${problem}`;
  }

  stop(): void {
    this.#running?.stop.abort();
  }

  /** Resolves when the cluster has been restored. Never rejects. */
  async run(
    scenario: LabScenarioName,
    { engine, emit, onProcessChange, gone, closing, keepsTopics }: LabRun,
  ): Promise<void> {
    const stop = new AbortController();
    this.#running = { scenario, stop };
    try {
      const stopped = AbortSignal.any([stop.signal, gone, closing]);
      await this.#execute(scenario, keepsTopics, {
        engine,
        processControl: this.#processControl,
        credentials: this.#credentials,
        followEvents: this.#followEvents,
        roles: chooseRoles(engine),
        emit,
        onProcessChange,
        stopped,
        closing,
      });
    } finally {
      this.#running = null;
    }
  }

  async #execute(scenario: LabScenarioName, keepsTopics: boolean, options: ScenarioOptions): Promise<void> {
    const { emit, stopped } = options;
    const context = new ScenarioContext(options);
    const { topics, groups, run } = SCRIPTS[scenario];
    emit({ lab: "begins", scenario, topics, groups });
    let end: Pick<LabLine & { lab: "ends" }, "outcome" | "clients" | "seen" | "problem">;
    try {
      const { clients, seen } = await run(context);
      end = { outcome: "done", clients, seen };
    } catch (error) {
      const wasStopped = error instanceof LabStopped || stopped.aborted;
      end = { outcome: wasStopped ? "stopped" : "failed", clients: context.clients, seen: [] };
      if (!wasStopped) end = { ...end, problem: problemOf(scenario, error) };
    }
    const healthy = await context.close({ keepsTopics }).catch(() => false);
    emit({ lab: "ends", at_ms: context.atMs, healthy, ...end });
  }
}

function problemOf(scenario: LabScenarioName, error: unknown) {
  const expected = expectedProblem(error);
  if (expected !== null) return expected;
  return httpProblem(
    "lab-failed",
    `${scenario} did not finish: ${error instanceof Error ? error.message : String(error)}`,
  );
}
