import { topicColumns } from "@vitrine/api";
import type { TopicFields } from "@vitrine/api";
import { Eraser, Plus, SlidersHorizontal, Trash2 } from "lucide-react";
import type { LucideIcon } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { onTopic, onTopicOrCluster, type Permission } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { liveStore } from "../../live/store.ts";
import { ActionButton } from "../../ui/button.tsx";
import { PickedBar } from "../../ui/table/picked-bar.tsx";
import type { TopicActionKind } from "./bulk/topic-action.ts";

const BulkActionDialog = lazy(async () => {
  const { BulkActionDialog: dialog } = await import("./bulk/bulk-action-dialog.tsx");
  return { default: dialog };
});

const actions: readonly (readonly [kind: TopicActionKind, label: string, icon: LucideIcon])[] = [
  ["config", "Configure", SlidersHorizontal],
  ["partitions", "Add partitions", Plus],
  ["empty", "Empty", Eraser],
  ["delete", "Delete", Trash2],
];

const permissions: Readonly<Record<TopicActionKind, (topic: string) => Permission>> = {
  config: (topic) => onTopic("ALTER_CONFIGS", topic),
  partitions: (topic) => onTopic("ALTER", topic),
  empty: (topic) => onTopic("DELETE", topic),
  delete: (topic) => onTopicOrCluster("DELETE", topic),
};

/** Bulk actions on the selected topics. */
export function PickedTopics({
  names,
  noQuorum,
  onPick,
}: {
  /** In the order of the list. */
  names: readonly string[];
  noQuorum: string | null;
  onPick: (picked: ReadonlySet<string>) => void;
}) {
  const [open, setOpen] = useState<{ kind: TopicActionKind; topics: readonly TopicFields[] } | null>(null);
  const close = (done: readonly string[]) => {
    setOpen(null);
    // Failed topics stay selected for a retry.
    if (done.length > 0) onPick(new Set(names.filter((name) => !done.includes(name))));
  };
  return (
    <>
      {names.length > 0 && (
        <PickedBar
          label="Selected topics"
          count={plural(names.length, "topic")}
          onNone={() => onPick(new Set())}
          testId="picked-topics"
        >
          {actions.map(([kind, label, Icon]) => (
            <ActionButton
              key={kind}
              icon={<Icon aria-hidden size={13} className={kind === "delete" ? "text-bad" : ""} />}
              disabledReason={kind === "empty" ? null : noQuorum}
              onClick={() => setOpen({ kind, topics: topicsOf(names) })}
              requires={names.map(permissions[kind])}
              data-testid={`picked-${kind}`}
            >
              {label}
            </ActionButton>
          ))}
        </PickedBar>
      )}
      {open && (
        <Suspense fallback={null}>
          <BulkActionDialog kind={open.kind} topics={open.topics} onClose={close} />
        </Suspense>
      )}
    </>
  );
}

function topicsOf(names: readonly string[]): TopicFields[] {
  const rows = liveStore.getState().views.get("topics")?.rows;
  return names.flatMap((name) => {
    const row = rows?.get(name)?.row;
    return row === undefined ? [] : [topicColumns.fields(row)];
  });
}
