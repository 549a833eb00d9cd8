/** The consumers of the console's demos end with their browser tab, which cannot clean up after a crash (PB50). */
import type { Finding } from "./finding.ts";

// Release 0.4.0 gave the names a suffix, and a cluster may still store its queues and groups.
const DEMO_QUEUE = /^demo-(?:shop-packing|packing-[\da-f]{6})$/;
const DEMO_GROUP = /^demo-(?:fast|slow|shop-billing|billing-[\da-f]{6})$/;
const DEMO_TOPIC = /^demo-(?:orders|large-orders|large-[\da-f]{6})$/;

interface Groups {
  get(id: string): { readonly members: readonly unknown[]; readonly commits: ReadonlyMap<string, unknown> } | undefined;
}

export function isDemoLeftover({ kind, resource }: Pick<Finding, "kind" | "resource">, groups: Groups): boolean {
  if (resource.type === "queue") return DEMO_QUEUE.test(resource.name);
  const group = resource.type === "group" && DEMO_GROUP.test(resource.name) ? groups.get(resource.name) : undefined;
  if (group === undefined || !group.commits.keys().every((topic) => DEMO_TOPIC.test(topic))) return false;
  // The slow group exists to show this problem.
  return kind !== "group-falling-behind" || group.members.length === 0;
}
