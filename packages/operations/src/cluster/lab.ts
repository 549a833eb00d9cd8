/** The interface between the lab, which runs failure scenarios, and its routes. */
import type { LabLine, LabScenarioName, ProcessAction } from "@vitrine/api";
import type { Engine } from "@vitrine/engine";

/** What a scenario of the lab would do, and why it cannot run now; null: it can. */
export interface LabPrognosis {
  readonly acts: readonly { readonly verb: ProcessAction; readonly node: number }[];
  readonly hindrance: string | null;
}

export interface LabRun {
  /** Bound to the principal that runs the scenario. */
  readonly engine: Engine;
  readonly tell: (line: LabLine) => void;
  /** Reports a broker process's state change for the audit log. */
  readonly acted: (broker: number, before: string, after: string) => void;
  /** The caller does not listen any more: the scenario ends, and the cluster is made whole all the same. */
  readonly gone: AbortSignal;
  /** This server ends. */
  readonly closing: AbortSignal;
  /** The scenario's topics and groups stay, to be looked at. */
  readonly keepsTopics: boolean;
}

/** Plays scenarios on this cluster, one at a time. Only the gateway has one. */
export interface Lab {
  readonly running: LabScenarioName | null;
  /** Those of its scenarios: whoever writes to them is nobody to be disturbed. */
  readonly topics: ReadonlySet<string>;
  prognosis(scenario: LabScenarioName, engine: Engine): LabPrognosis;
  /** Resolves when the cluster is whole again. Never rejects. */
  run(scenario: LabScenarioName, run: LabRun): Promise<void>;
  /** Ends what runs; whoever listens to it hears the end. */
  stop(): void;
}
