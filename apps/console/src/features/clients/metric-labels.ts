/** Display names of the standard client metrics of KIP-714. Other metrics keep their own names. */

const standardLabels: readonly (readonly [part: string, standardLabels: string])[] = [
  ["node.request.latency", "Request latency"],
  ["connection.creation", "Connections created"],
  ["produce.throttle.time", "Produce throttle time"],
  ["record.queue.time", "Record queue time"],
  ["poll.idle.ratio", "Poll idle ratio"],
  ["coordinator.commit.latency", "Commit latency"],
  ["coordinator.assigned.partitions", "Assigned partitions"],
  ["coordinator.rebalance.latency", "Rebalance latency"],
  ["fetch.manager.fetch.latency", "Fetch latency"],
];

const endings: readonly (readonly [ending: string, standardLabels: string])[] = [
  [".avg", "average"],
  [".max", "maximum"],
  [".rate", "per second"],
  [".total", "total"],
];

export interface MetricLabel {
  readonly text: string;
  /** The value is a duration in milliseconds. */
  readonly isTime: boolean;
  /** The metric is defined by KIP-714. */
  readonly isStandard: boolean;
}

export function metricLabel(metric: string): MetricLabel {
  const name = metric.replace(/^org\.apache\.kafka\.(?:producer|consumer|admin)\./, "");
  const known = standardLabels.find(([part]) => name.startsWith(part));
  const ending = endings.find(([end]) => name.endsWith(end));
  const isTime = /\b(?:latency|time)\b/.test(name) && ending !== undefined && ending[0] !== ".rate";
  if (known === undefined) return { text: name.replaceAll(".", " "), isTime, isStandard: false };
  return { text: ending === undefined ? known[1] : `${known[1]}, ${ending[1]}`, isTime, isStandard: true };
}

/** Shows `node.id=2` and the Java client's `node_id=node-2` as `broker 2`. Other attributes are unchanged. */
export function attributeLabel(attributes: string): string {
  const broker = /^node[._]id=(?:node-)?(\d+)$/.exec(attributes);
  return broker === null ? attributes : `broker ${broker[1]}`;
}
