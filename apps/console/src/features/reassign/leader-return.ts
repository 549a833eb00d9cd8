import type { ElectionReply, NodeFields } from "@vitrine/api";
import { formatRetention } from "../../format/time.ts";

/** When the controller gives these brokers their leaderships back (M37). `preview` covers all topics. */
export function describeLeaderReturn(
  brokers: readonly Pick<NodeFields, "id" | "leaders">[],
  preview: ElectionReply,
  config: ReadonlyMap<string, string | null>,
): string {
  if (config.get("auto.leader.rebalance.enable") === "false") return "Automatic leader rebalancing is off.";
  const intervalMs = Number(config.get("leader.imbalance.check.interval.seconds")) * 1_000;
  if (!intervalMs || brokers.length === 0) return "";
  const percentage = Number(config.get("leader.imbalance.per.broker.percentage") ?? 0);
  const moved = [...preview.elected, ...preview.unavailable];
  const tolerated = brokers.filter(({ id, leaders }) => {
    const elsewhere = moved.filter(({ to }) => to === id).length;
    return elsewhere * 100 <= (leaders - moved.filter(({ from }) => from === id).length + elsewhere) * percentage;
  });
  if (tolerated.length === brokers.length)
    return `An imbalance of up to ${percentage}% is not corrected automatically.`;
  const condition = tolerated.length > 0 ? `, where the imbalance exceeds ${percentage}%` : "";
  return `Leadership returns automatically within ${formatRetention(intervalMs)}${condition}.`;
}
