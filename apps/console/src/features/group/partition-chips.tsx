import { partitionKey } from "@vitrine/core";
import { MoveRight } from "lucide-react";
import { classNames } from "../../ui/class-names.ts";
import { memberColour } from "./member-numbers.ts";
import type { TopicOwnership } from "./ownership.ts";
import type { Owner } from "./partition-moves.ts";

interface PartitionChipsProps {
  /** Null for the unassigned partitions. */
  member: string | null;
  topics: readonly TopicOwnership[];
  numbers: ReadonlyMap<string, number>;
  /** The previous owner of each partition that the last rebalance moved. */
  movedFrom: ReadonlyMap<string, Owner>;
}

/** One member's partitions, with a line for each topic. */
export function PartitionChips({ member, topics, numbers, movedFrom }: PartitionChipsProps) {
  const owner = member === null ? null : (numbers.get(member) ?? 1);
  return topics.map(({ topic, partitions }) => {
    const own = partitions.filter((partition) => partition.member === member);
    if (own.length === 0) return null;
    return (
      <p key={topic} className="flex flex-wrap items-center gap-1 py-0.5 text-xs">
        <span className="mr-1 wrap-anywhere text-ink-2">{topic}</span>
        {own.map(({ p, next }) => {
          const key = partitionKey(topic, p);
          const from = movedFrom.get(key) ?? null;
          const to = next === null ? null : numbers.get(next);
          return (
            <span
              key={p}
              data-testid={`ownership-${topic}-${p}`}
              data-member={owner ?? ""}
              data-next={to ?? ""}
              data-slides={key}
              data-lane={member ?? ""}
              title={from === null ? undefined : `Moved from member ${from}`}
              className={classNames(
                "inline-flex h-6 min-w-7 items-center justify-center gap-0.5 rounded border px-1.5 font-medium num",
                owner === null ? "hatched border-dashed" : movedFrom.has(key) ? "bg-selected" : "bg-surface",
              )}
              style={{ borderColor: owner === null ? "var(--line-strong)" : memberColour(owner) }}
            >
              {p}
              {to !== null && <MoveRight role="img" aria-label="moving to member" size={11} className="text-note" />}
              {to}
            </span>
          );
        })}
      </p>
    );
  });
}
