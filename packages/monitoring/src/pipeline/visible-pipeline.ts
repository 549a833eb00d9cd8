/** Which parts of the pipeline a caller may describe (PL8). An undefined visibility sees everything. */
import type {
  ObservedApplication,
  ObservedConnector,
  ObservedQuery,
  ObservedQueue,
  PipelineSnapshot,
} from "@vitrine/api";
import type { Visibility } from "@vitrine/kafka-client/engine";

type Viewer = Visibility | undefined;

const HIDDEN = "the error may quote records, so it needs READ on the topics";

const seesTopics = (viewer: Viewer, topics: readonly string[]) =>
  topics.every((topic) => viewer?.canSee("topic", topic) !== false);

export function seesServices(viewer: Viewer): boolean {
  return viewer?.seesCluster !== false;
}

export function seesConnector(viewer: Viewer, { topics, deadLetterTopic }: ObservedConnector): boolean {
  return seesServices(viewer) && seesTopics(viewer, topics.concat(deadLetterTopic ?? []));
}

export function seesQuery(viewer: Viewer, { sourceTopics, sinkTopics }: ObservedQuery): boolean {
  return seesTopics(viewer, [...sourceTopics, ...sinkTopics]);
}

/** As in `GET /streams`. The status topic contains everything that is known about the application. */
export function seesApplication(viewer: Viewer, { group }: ObservedApplication): boolean {
  return viewer?.canSee("records", `${group}-streams-status`) !== false;
}

export function seesQueue(viewer: Viewer, { detail }: ObservedQueue): boolean {
  return viewer?.canSee("group", detail.queue) !== false && seesTopics(viewer, detail.topics);
}

/** The errors of a connector or query may quote the records of its `topics` or `sourceTopics`. */
export function seesErrors(viewer: Viewer, topics: readonly string[]): boolean {
  // A source that has not written yet may have no known topic, so it takes an ACL for all topics.
  return (topics.length === 0 ? ["*"] : topics).every((topic) => viewer?.canSee("records", topic) !== false);
}

export function visiblePipeline(viewer: Viewer, all: PipelineSnapshot): PipelineSnapshot {
  if (viewer === undefined) return all;
  return {
    ...all,
    services: seesServices(viewer) ? all.services : [],
    connectors: all.connectors.filter((one) => seesConnector(viewer, one)).map((one) => shownConnector(viewer, one)),
    queries: all.queries.filter((one) => seesQuery(viewer, one)).map((one) => shownQuery(viewer, one)),
    applications: all.applications.filter((one) => seesApplication(viewer, one)),
    queues: all.queues.filter((one) => seesQueue(viewer, one)).map((one) => shownQueue(viewer, one)),
  };
}

function shownConnector(viewer: Visibility, connector: ObservedConnector): ObservedConnector {
  const { error, lastError, tasks, topics } = connector;
  const group = connector.group !== null && viewer.canSee("group", connector.group) ? connector.group : null;
  if (seesErrors(viewer, topics)) return { ...connector, group };
  return {
    ...connector,
    group,
    error: error && HIDDEN,
    lastError: lastError && HIDDEN,
    ...(connector.problems && { problems: connector.problems.slice(0, 1).map(() => HIDDEN) }),
    tasks: tasks.map((task) => ({ ...task, error: task.error && HIDDEN, retryError: task.retryError && HIDDEN })),
  };
}

function shownQuery(viewer: Visibility, query: ObservedQuery): ObservedQuery {
  if (seesErrors(viewer, query.sourceTopics)) return query;
  return { ...query, error: query.error && HIDDEN, skipped: query.skipped.map((one) => ({ ...one, message: null })) };
}

function shownQueue(viewer: Visibility, queue: ObservedQueue): ObservedQueue {
  const { dead_letter_error: _error, settings, ...detail } = queue.detail;
  const seesConfig = viewer.canSee("group-config", detail.queue);
  const topic = settings.dead_letter_topic;
  if (seesConfig && (topic === null || viewer.canSee("topic", topic))) return queue;
  const paused = seesConfig ? detail.paused : null;
  return { ...queue, detail: { ...detail, paused, dead: null, settings: { ...settings, dead_letter_topic: null } } };
}
