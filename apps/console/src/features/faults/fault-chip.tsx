import { nodeColumns } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { Zap } from "lucide-react";
import { useStore } from "zustand";
import { plural } from "../../format/numbers.ts";
import { liveStore } from "../../live/store.ts";

/** The active rules of all gateways. Every broker reports them, also to users who may not list them. */
export function useFaultRuleCount(): number {
  return useStore(liveStore, ({ views }) => {
    let count = 0;
    for (const { row } of views.get("cluster")?.rows.values() ?? [])
      count = Math.max(count, nodeColumns.get(row, "fault_rules") ?? 0);
    return count;
  });
}

/** Shows on every page that requests may fail on purpose. */
export function FaultChip() {
  const count = useFaultRuleCount();
  if (count === 0) return null;
  return (
    <Link
      from="/c/$id"
      to="/c/$id/clients"
      title="Active fault rules fail, delay or disconnect client requests. They do not apply to the console."
      data-testid="fault-status"
      className="inline-flex h-6 min-w-6 shrink-0 items-center justify-center gap-1 rounded-full bg-warn-soft px-1 text-xs font-medium whitespace-nowrap text-warn hover:underline lg:px-2"
    >
      <Zap aria-hidden size={14} strokeWidth={2.25} />
      <span className="max-lg:sr-only">{plural(count, "fault rule")}</span>
    </Link>
  );
}
