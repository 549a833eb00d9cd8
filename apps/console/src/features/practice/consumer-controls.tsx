import { Plus, Snail, X } from "lucide-react";
import { useId } from "react";
import { useStore } from "zustand";
import { onGroup, onTopic } from "../../access/permission.ts";
import { ActionButton, Button } from "../../ui/button.tsx";
import { type Consumer, CONSUMERS_MAX, type PracticeConsumers } from "./practice-consumers.ts";
import { useBusyReason } from "./use-practice.ts";

const PARTITIONS_NAMED = 4;

/** Adds, slows and removes the members of the practice group, and shows the partitions of each. */
export function ConsumerControls({ topic, consumers: group }: { topic: string; consumers: PracticeConsumers }) {
  const { consumers, error } = useStore(group.store);
  const busyReason = useBusyReason(topic);
  const addId = useId();
  const remove = (number: number) => {
    group.remove(number);
    // The button that had the focus is gone. Add consumer is replaced too if it was disabled, so this waits for that.
    requestAnimationFrame(() => document.getElementById(addId)?.focus());
  };
  return (
    <>
      <ActionButton
        id={addId}
        icon={<Plus aria-hidden size={13} />}
        requires={[onTopic("READ", topic), onGroup("READ", group.group), onGroup("DELETE", group.group)]}
        disabledReason={
          consumers.length >= CONSUMERS_MAX ? `The practice group has ${CONSUMERS_MAX} already.` : busyReason
        }
        onClick={() => group.add()}
        data-testid="practice-add-consumer"
      >
        Add consumer
      </ActionButton>
      {consumers.length === 0 && error === null && (
        <span className="text-ink-2 max-sm:hidden">Consumers join a practice group until you close the console.</span>
      )}
      {consumers.map((consumer) => (
        <div
          key={consumer.number}
          role="group"
          aria-label={`Consumer ${consumer.number}`}
          data-testid={`practice-consumer-${consumer.number}`}
          data-partitions={consumer.partitions?.join()}
          className="flex items-center gap-1 rounded-md border border-line bg-surface pl-2"
        >
          <span className="font-medium">Consumer {consumer.number}</span>
          <span aria-live="polite" className="text-ink-2">
            {/* A new key remounts the element, which replays the highlight. */}
            <span key={assignmentText(consumer)} className="flash rounded px-1">
              {assignmentText(consumer)}
            </span>
          </span>
          <Button
            size="small"
            tone="ghost"
            icon={<Snail aria-hidden size={13} />}
            aria-pressed={consumer.isSlow}
            className="px-1.5! aria-pressed:bg-warn-soft aria-pressed:text-warn"
            onClick={() => group.setSlow(consumer.number, !consumer.isSlow)}
            data-testid="practice-slow"
          >
            Slow
          </Button>
          <Button
            size="small"
            tone="ghost"
            icon={<X aria-hidden size={13} />}
            aria-label={`Remove consumer ${consumer.number}`}
            title="Remove"
            onClick={() => remove(consumer.number)}
            data-testid="practice-remove"
          />
        </div>
      ))}
      {error !== null && (
        <span role="alert" className="text-bad">
          {error}
        </span>
      )}
    </>
  );
}

/** Explains the group's rows in the pictures, while it has members. */
export function ConsumerExplanation({ consumers: group }: { consumers: PracticeConsumers }) {
  if (useStore(group.store, ({ consumers }) => consumers.length === 0)) return null;
  return (
    <p className="text-ink-2 sm:pl-13">
      Each partition has one reader in a group, so the group rebalances when a consumer joins or leaves. A triangle
      marks how far it has read, as of its last commit. Its distance from the line is its lag.
    </p>
  );
}

function assignmentText({ partitions, memberId }: Consumer): string {
  if (partitions === null) return memberId === null ? "joining" : "rebalancing";
  if (partitions.length === 0) return "idle: more consumers than partitions";
  if (partitions.length > PARTITIONS_NAMED) return `${partitions.length} partitions`;
  return `${partitions.length === 1 ? "partition" : "partitions"} ${partitions.toSorted((a, b) => a - b).join(", ")}`;
}
