/** Describes connectors, queries, Streams applications and queues in one form, with the resources that they own. */
import type { FlowKind, ObservedApplication, ObservedQuery, PipelineSnapshot } from "@vitrine/api";
import { counted } from "@vitrine/core";

export interface Stage {
  readonly kind: FlowKind;
  readonly name: string;
  readonly detail: string;
  readonly isStale: boolean;
  /** A user has paused or stopped it. */
  readonly isPaused: boolean;
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  readonly deadLetterTopic: string | null;
  readonly internalTopics: readonly string[];
  readonly group: string | null;
  /** Other stages may use the same ids. */
  readonly clientIds: readonly string[];
}

/** Stands for `node-1`, `node-2` and so on, with which brokers write dead letters. */
export const BROKER_CLIENT_ID = "node-N";
export const SQL_CLIENT_ID = "vitrine-sql";
export const CONNECT_CLIENT_ID = "vitrine-connect";
export const SERVICE_CLIENT_IDS: ReadonlySet<string> = new Set([BROKER_CLIENT_ID, SQL_CLIENT_ID, CONNECT_CLIENT_ID]);

export function stagesOf({ connectors, queries, applications, queues }: PipelineSnapshot): Stage[] {
  return [
    ...connectors.map(({ name, type, state, tasks, topics, isStale, deadLetterTopic, group }): Stage => {
      const shown = isStale ? "state unknown" : tasks.some((task) => task.state === "FAILED") ? "failed" : state;
      return {
        kind: "connector",
        name,
        detail: `${type === "unknown" ? "" : `${type}, `}${shown.toLowerCase()}`,
        isStale,
        isPaused: shown === "PAUSED" || shown === "STOPPED",
        inputs: type === "sink" ? topics : [],
        outputs: type === "source" ? topics : [],
        deadLetterTopic,
        internalTopics: [],
        group,
        clientIds: [CONNECT_CLIENT_ID],
      };
    }),
    ...queries.map((query) => topologyStage("query", query.id, SQL_CLIENT_ID, query)),
    ...applications.map((application) => topologyStage("streams", application.group, application.group, application)),
    ...queues.map(({ detail: { queue, topics, paused, settings }, workers, isStale }): Stage => ({
      kind: "queue",
      name: queue,
      detail: isStale ? "state unknown" : paused ? "paused" : workers === null ? "" : counted(workers, "worker"),
      isStale,
      isPaused: !isStale && paused === true,
      inputs: topics,
      outputs: [],
      deadLetterTopic: settings.dead_letter_topic,
      internalTopics: [],
      group: queue,
      clientIds: [BROKER_CLIENT_ID],
    })),
  ];
}

function topologyStage(kind: FlowKind, name: string, clientId: string, of: ObservedQuery | ObservedApplication): Stage {
  const { state, isStale, sourceTopics: inputs, sinkTopics: outputs, internalTopics, group } = of;
  const detail = isStale ? "state unknown" : state.toLowerCase();
  return {
    kind,
    name,
    detail,
    isStale,
    isPaused: detail === "paused",
    inputs,
    outputs,
    deadLetterTopic: null,
    internalTopics,
    group,
    clientIds: [clientId],
  };
}
