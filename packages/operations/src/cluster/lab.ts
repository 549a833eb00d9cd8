/** The interface between the lab, which runs failure scenarios, and its routes. */
import type { LabLine, LabScenarioName, ProcessAction } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";

/** What a scenario would do, and what prevents it from running now, if anything. */
export interface LabPreview {
  readonly acts: readonly { readonly verb: ProcessAction; readonly node: number }[];
  readonly hindrance: string | null;
}

export interface LabRun {
  /** Bound to the principal that runs the scenario. */
  readonly engine: Engine;
  readonly emit: (line: LabLine) => void;
  /** Reports a broker process's state change for the audit log. */
  readonly onProcessChange: (broker: number, before: string | null, after: string) => void;
  /** The caller has disconnected. The scenario ends, and the cluster is still restored. */
  readonly gone: AbortSignal;
  /** This server is shutting down. */
  readonly closing: AbortSignal;
  /** Keeps the scenario's topics and groups for inspection. */
  readonly keepsTopics: boolean;
}

/** Runs scenarios on this cluster, one at a time. Only the gateway has one. */
export interface Lab {
  readonly running: LabScenarioName | null;
  /** The scenarios' own topics. Their clients do not count as users that a scenario would disturb. */
  readonly topics: ReadonlySet<string>;
  preview(scenario: LabScenarioName, engine: Engine): LabPreview;
  /** Resolves when the cluster is restored. Never rejects. */
  run(scenario: LabScenarioName, run: LabRun): Promise<void>;
  /** Stops the running scenario. Its caller still receives the final line. */
  stop(): void;
}
