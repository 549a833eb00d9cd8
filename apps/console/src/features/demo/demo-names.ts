import { ownValue } from "@vitrine/core";

export type DemoNames = ReturnType<typeof demoNames>["current"];

const DAY_MS = 86_400_000;

/**
 * The resources of the demo pipeline. A hash of the cluster ID tells them from a user's, so that any browser finds
 * them again without stored state. It is in a topic setting, or in the names of a pipeline that 0.4.0 stored.
 */
export function demoNames(clusterId: string) {
  let hash = 0x811c9dc5;
  for (const character of clusterId) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  const suffix = (hash >>> 8).toString(16).padStart(6, "0");
  const current = {
    connector: "demo-shop",
    /** It is created first and deleted last, so it exists while any other resource does. */
    sourceTopic: "demo-shop-orders",
    sourceStream: "DEMO_SHOP_ORDERS",
    resultStream: "DEMO_LARGE_ORDERS",
    resultTopic: "demo-large-orders",
    group: "demo-shop-billing",
    queue: "demo-shop-packing",
    /** This setting has no effect without compaction. */
    topicMark: { "delete.retention.ms": String(DAY_MS + 1 + (hash >>> 8)) } as Record<string, string>,
  };
  const legacy: typeof current = {
    connector: `demo-shop-${suffix}`,
    sourceTopic: `demo-orders-${suffix}`,
    sourceStream: `DEMO_ORDERS_${suffix.toUpperCase()}`,
    resultStream: `DEMO_LARGE_${suffix.toUpperCase()}`,
    resultTopic: `demo-large-${suffix}`,
    group: `demo-billing-${suffix}`,
    queue: `demo-packing-${suffix}`,
    topicMark: {},
  };
  return { current, legacy };
}

export function isDemoTopic({ config }: { readonly config: Record<string, string> }, names: DemoNames): boolean {
  return Object.entries(names.topicMark).every(([name, value]) => ownValue(config, name) === value);
}
