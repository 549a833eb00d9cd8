export type DemoNames = ReturnType<typeof demoNames>;

/**
 * The resources of the demo pipeline. Their suffix is a hash of the cluster ID, so that a user's names do not collide
 * with them, and any browser finds them again without stored state.
 */
export function demoNames(clusterId: string) {
  let hash = 0x811c9dc5;
  for (const character of clusterId) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  const suffix = (hash >>> 8).toString(16).padStart(6, "0");
  return {
    connector: `demo-shop-${suffix}`,
    /** It is created first and deleted last, so it exists while any other resource does. */
    sourceTopic: `demo-orders-${suffix}`,
    sourceStream: `DEMO_ORDERS_${suffix.toUpperCase()}`,
    resultStream: `DEMO_LARGE_${suffix.toUpperCase()}`,
    resultTopic: `demo-large-${suffix}`,
    group: `demo-billing-${suffix}`,
    queue: `demo-packing-${suffix}`,
  };
}
