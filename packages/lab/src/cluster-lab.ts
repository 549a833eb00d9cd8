/** The lab of one cluster. Runs one scenario at a time and restores the cluster after each. */
import { httpProblem, type LabLine, type LabScenarioName, labScenario } from "@vitrine/api";
import type { Engine } from "@vitrine/engine";
import { foreseenProblem, type Lab, type LabPrognosis, type LabRun, type ProcessControl } from "@vitrine/operations";
import { castOf, sickness } from "./cluster-health.ts";
import type { NodeCredentials } from "./producer.ts";
import { SCRIPTS } from "./scenarios/index.ts";
import { type FollowEvents, LabStopped, Stage, type StageParts } from "./stage.ts";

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

  prognosis(name: LabScenarioName, engine: Engine): LabPrognosis {
    const { victim } = castOf(engine);
    const acts = labScenario(name).verbs.map((verb) => ({ verb, node: victim }));
    return { acts, hindrance: this.#hindrance(name, engine) };
  }

  #hindrance(name: LabScenarioName, engine: Engine): string | null {
    const processControl = this.#processControl;
    const { brokers, verbs } = labScenario(name);
    if (this.#running !== null)
      return `the scenario ${this.#running.scenario} is running; wait for it to finish, or stop it`;
    const there = engine.brokers().length;
    if (there < brokers)
      return `the scenario requires ${brokers} brokers, but this cluster has ${there}; start one with --brokers ${brokers}`;
    const taken = [...engine.topics()].find((topic) => SCRIPTS[name].topics.includes(topic.name));
    if (taken !== undefined) return `topic ${taken.name} already exists, possibly from an earlier run; delete it first`;
    for (const verb of verbs) {
      const reason = processControl.rows().find((row) => row.unsupported[verb] !== undefined)?.unsupported[verb];
      if (reason !== undefined) return `the scenario must ${verb} a broker: ${reason}`;
    }
    if (name === "full-disk" && processControl.playFullDisk === undefined)
      return "this cluster cannot simulate a full disk; start it with `vitrine up`";
    if (name === "damaged-replica" && processControl.damageLabReplica === undefined)
      return "this cluster cannot damage a replica; start it with `vitrine up`";
    const missing = sickness(engine, processControl);
    return missing === null ? null : `the cluster is not healthy: ${missing}`;
  }

  stop(): void {
    this.#running?.stop.abort();
  }

  /** Resolves when the cluster is whole again. Never rejects. */
  async run(scenario: LabScenarioName, { engine, tell, acted, gone, closing, keepsTopics }: LabRun): Promise<void> {
    const stop = new AbortController();
    this.#running = { scenario, stop };
    try {
      const stopped = AbortSignal.any([stop.signal, gone, closing]);
      await this.#play(scenario, keepsTopics, {
        engine,
        processControl: this.#processControl,
        credentials: this.#credentials,
        followEvents: this.#followEvents,
        cast: castOf(engine),
        tell,
        acted,
        stopped,
        closing,
      });
    } finally {
      this.#running = null;
    }
  }

  async #play(scenario: LabScenarioName, keepsTopics: boolean, parts: StageParts): Promise<void> {
    const { tell, stopped } = parts;
    const stage = new Stage(parts);
    const { topics, groups, play } = SCRIPTS[scenario];
    tell({ lab: "begins", scenario, topics, groups });
    let end: Pick<LabLine & { lab: "ends" }, "outcome" | "clients" | "seen" | "problem">;
    try {
      const { clients, seen } = await play(stage);
      end = { outcome: "done", clients, seen };
    } catch (error) {
      const wasStopped = error instanceof LabStopped || stopped.aborted;
      end = { outcome: wasStopped ? "stopped" : "failed", clients: stage.clients, seen: [] };
      if (!wasStopped) end = { ...end, problem: problemOf(scenario, error) };
    }
    const healthy = await stage.close({ keepsTopics }).catch(() => false);
    tell({ lab: "ends", at_ms: stage.atMs, healthy, ...end });
  }
}

function problemOf(scenario: LabScenarioName, error: unknown) {
  const foreseen = foreseenProblem(error);
  if (foreseen !== null) return foreseen;
  return httpProblem({
    status: 500,
    slug: "lab-failed",
    title: "The scenario failed",
    detail: `${scenario} did not finish: ${error instanceof Error ? error.message : String(error)}`,
  });
}
