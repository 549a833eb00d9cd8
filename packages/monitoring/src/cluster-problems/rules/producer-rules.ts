/** Clients whose batches the brokers keep rejecting (PB29), or that keep requesting a missing topic (PB30). */
import type { MissingTopicFields, WriterFields } from "@vitrine/api";
import { amount, clusterViewers, type Finding, MISSING_TOPIC_MS, SUSTAINED_MS, topicViewers } from "./finding.ts";

/** Rejections that follow each other within `QUIET_MS`. */
interface Series {
  readonly writer: WriterFields;
  /** The writer's counter before the series. */
  readonly initial: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

const QUIET_MS = 60_000;
const REJECTIONS_MIN = 3;

const NEXT_STEPS = new Map([
  ["MESSAGE_TOO_LARGE", "Send smaller records or batches, or raise the topic's max.message.bytes."],
  ["INVALID_TIMESTAMP", "Check the producer's clock, and the topic's limits on timestamps."],
]);

export class ProducerRules {
  #series = new Map<string, Series>();

  /** `writers` has at least those with a rejection. */
  *findings(writers: readonly WriterFields[], nowMs: number): Generator<Finding> {
    this.#series = new Map(writers.map((writer) => [writer.id, continued(this.#series.get(writer.id), writer, nowMs)]));
    const recent = this.#series.values().filter(({ lastMs }) => nowMs - lastMs < QUIET_MS);
    for (const [topic, all] of Map.groupBy(recent, ({ writer }) => writer.topic)) {
      const sinceMs = Math.min(...all.map(({ firstMs }) => firstMs));
      const count = all.reduce((sum, series) => sum + countOf(series), 0);
      if (count < REJECTIONS_MIN || !all.some(({ lastMs }) => lastMs - sinceMs >= SUSTAINED_MS)) continue;
      const errors = [...new Set(all.map(({ writer }) => writer.rejection))];
      yield {
        kind: "records-rejected",
        resource: { type: "topic", name: topic },
        severity: "warning",
        sinceMs,
        title: `Topic ${topic} keeps rejecting records`,
        evidence: [
          `The leaders rejected ${amount(count, "write")} with ${errors.join(", ")}`,
          ...[...new Set(all.map(({ writer }) => writer.client_id))].flatMap((id) =>
            id ? { text: `From client ${id}`, audience: clusterViewers } : [],
          ),
        ],
        nextStep: NEXT_STEPS.get(errors[0]!) ?? "Check the producer's log for the reason.",
        audience: topicViewers(topic),
      };
    }
  }
}

export function* requestedTopicFindings(requests: readonly MissingTopicFields[]): Generator<Finding> {
  for (const [topic, all] of Map.groupBy(requests, (request) => request.topic))
    yield {
      kind: "topic-missing",
      resource: { type: "topic", name: topic },
      severity: "warning",
      title: `A client waits for ${topic}, which does not exist`,
      evidence: [
        "It keeps requesting the topic's metadata",
        ...[...new Set(all.map(({ client_id: id }) => id))].flatMap((id) =>
          id ? { text: `From client ${id}`, audience: clusterViewers } : [],
        ),
      ],
      nextStep: "Create the topic, or correct its name in the client.",
      audience: topicViewers(topic),
      pendingMs: MISSING_TOPIC_MS,
    };
}

const countOf = ({ writer, initial }: Series) => writer.rejected - initial;

function continued(before: Series | undefined, writer: WriterFields, nowMs: number): Series {
  const earlier = before?.writer.rejected ?? 0;
  if (before && earlier === writer.rejected) return before;
  // The counter starts again with its broker.
  if (before && earlier < writer.rejected && nowMs - before.lastMs < QUIET_MS)
    return { ...before, writer, lastMs: nowMs };
  return { writer, initial: earlier < writer.rejected ? earlier : 0, firstMs: nowMs, lastMs: nowMs };
}
