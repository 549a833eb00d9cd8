import { ArrowRight, Crown, Minus, Plus } from "lucide-react";
import { classNames } from "../../ui/class-names.ts";

const chip = "inline-flex h-5 items-center gap-0.5 rounded-full border px-1.5 text-2xs font-semibold num";

/**
 * A partition's replicas before and after: minus for removed, plus for added, a crown for the preferred leader. Narrow
 * tables show only the new list and the removed replicas.
 */
export function ReplicaChange({ before, after }: { before: readonly number[]; after: readonly number[] }) {
  return (
    <span className="inline-flex items-center gap-1.5">
      <span className="hidden items-center gap-1.5 lg:inline-flex">
        <Replicas ids={before} others={after} change="removed" />
        <ArrowRight aria-label="to" size={12} className="shrink-0 text-ink-3" />
      </span>
      <Replicas ids={after} others={before} change="added" />
      <span className="lg:hidden">
        <Replicas ids={before.filter((id) => !after.includes(id))} others={after} change="removed" isRest />
      </span>
    </span>
  );
}

function Replicas({
  ids,
  others,
  change,
  isRest = false,
}: {
  ids: readonly number[];
  others: readonly number[];
  change: "removed" | "added";
  /** `ids` is a subset, so its first entry is not the preferred leader. */
  isRest?: boolean;
}) {
  const Icon = change === "removed" ? Minus : Plus;
  const changed =
    change === "removed" ? "border-dashed border-g-red text-bad" : "border-transparent bg-accent text-accent-ink";
  return (
    <span className="inline-flex gap-1">
      {ids.map((id, at) => {
        const isChanged = !others.includes(id);
        return (
          <span key={id} className={classNames(chip, isChanged ? changed : "border-line-strong text-ink")}>
            {isChanged && <Icon aria-hidden size={10} strokeWidth={3} />}
            {id}
            {at === 0 && !isRest && <Crown aria-label="preferred leader" size={10} />}
            {isChanged && <span className="sr-only">{change}</span>}
          </span>
        );
      })}
    </span>
  );
}
