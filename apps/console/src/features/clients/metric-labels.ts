/** What the metrics of Kafka's clients say, in plain words (the standard ones of KIP-714; others by their own name). */

const words: readonly (readonly [part: string, words: string])[] = [
  ["node.request.latency", "Time until a broker answers"],
  ["connection.creation", "Connections made"],
  ["produce.throttle.time", "Wait that a quota asked for"],
  ["record.queue.time", "Time that records wait to be sent"],
  ["poll.idle.ratio", "Share of time spent waiting for the next poll"],
  ["coordinator.commit.latency", "Time that a commit takes"],
  ["coordinator.assigned.partitions", "Partitions it has in its group"],
  ["coordinator.rebalance.latency", "Time that a rebalance takes"],
  ["fetch.manager.fetch.latency", "Time that a fetch takes"],
];

const endings: readonly (readonly [ending: string, words: string])[] = [
  [".avg", "on average"],
  [".max", "at most"],
  [".rate", "per second"],
  [".total", "in all"],
];

export interface MetricLabel {
  readonly text: string;
  /** Stands for a time in milliseconds. */
  readonly isTime: boolean;
  /** One of those that every client should have. */
  readonly isStandard: boolean;
}

export function metricLabel(metric: string): MetricLabel {
  const name = metric.replace(/^org\.apache\.kafka\.(?:producer|consumer|admin)\./, "");
  const known = words.find(([part]) => name.startsWith(part));
  const ending = endings.find(([end]) => name.endsWith(end));
  const isTime = /\b(?:latency|time)\b/.test(name) && ending !== undefined && ending[0] !== ".rate";
  if (known === undefined) return { text: name.replaceAll(".", " "), isTime, isStandard: false };
  return { text: ending === undefined ? known[1] : `${known[1]}, ${ending[1]}`, isTime, isStandard: true };
}

/** What a number is about: `node.id=2`, and `node_id=node-2` of the Java client, are broker 2; the rest as the client says it. */
export function attributeLabel(attributes: string): string {
  const broker = /^node[._]id=(?:node-)?(\d+)$/.exec(attributes);
  return broker === null ? attributes : `broker ${broker[1]}`;
}
