import type { TopicFields } from "@vitrine/api";
import { Play, Send, Square } from "lucide-react";
import { useState } from "react";
import { useStore } from "zustand";
import { onTopic } from "../../access/permission.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { plural } from "../../format/numbers.ts";
import { useDataState } from "../../live/data-state.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionButton } from "../../ui/button.tsx";
import { Choice } from "../../ui/choice.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { usePartitionSums } from "../topic/use-partition-sums.ts";
import { type Acks, FLOW_PER_SECOND, type PracticeProducer, SAMPLE_KEYS } from "./practice-producer.ts";
import { useBusyReason } from "./use-practice.ts";

const ACKS: readonly (readonly [Acks, string])[] = [
  ["0", "0"],
  ["1", "1"],
  ["all", "all"],
];

/** The ids of the topics that this tab has already written practice records to. */
const acceptedTopics = new Set<string>();

/** The key, the acks level, and the buttons that write one record or a steady flow. */
export function WriteControls({ topic, producer }: { topic: TopicFields; producer: PracticeProducer }) {
  const key = useStore(producer.store, (state) => state.key);
  const acks = useStore(producer.store, (state) => state.acks);
  const isFlowing = useStore(producer.store, (state) => state.isFlowing);
  const busyReason = useBusyReason(topic.name);
  const isAttached = useIsAttached();
  const write = useAction({
    id: "practice.write",
    request: (http) => producer.writeOne(http, isAttached ? null : topic.partitions),
    done: () => null,
  });
  const flow = useAction({ id: "practice.flow", request: async (http) => producer.startFlow(http), done: () => null });
  const [unconfirmed, setUnconfirmed] = useState<{ readonly action: () => void } | null>(null);
  const run = (action: () => void) => {
    acceptedTopics.add(topic.topic_id);
    setUnconfirmed(null);
    action();
  };
  // The count that the headline shows. The topic's own row can be a second older.
  const { records } = usePartitionSums(topic);
  const isCurrent = useDataState() === "live";
  // A topic that has records may be an application's, and one click must not add to its data.
  const start = (action: () => void) =>
    (isCurrent && records === 0) || acceptedTopics.has(topic.topic_id) ? run(action) : setUnconfirmed({ action });
  const guards = {
    requires: onTopic("WRITE", topic.name),
    disabledReason: topic.internal ? "Internal topics are managed by the cluster." : null,
  };
  return (
    <>
      <label className="flex items-center gap-1.5 text-ink-2">
        Key
        <input
          value={key}
          onChange={({ target }) => producer.store.setState({ key: target.value })}
          placeholder={`${SAMPLE_KEYS.slice(0, 2).join(", ")}, \u2026`}
          maxLength={200}
          autoComplete="off"
          spellCheck={false}
          className="field h-6 w-28 px-1.5 text-xs"
          data-testid="practice-key"
        />
      </label>
      <div className="flex items-center gap-1.5 text-ink-2">
        <span aria-hidden>acks</span>
        <Choice
          label="acks"
          name="practice-acks"
          look="segments"
          value={acks}
          options={ACKS}
          onChange={(next) => producer.store.setState({ acks: next, write: null })}
        />
      </div>
      <div className="flex gap-1.5">
        <ActionButton
          {...guards}
          tone="primary"
          icon={<Send aria-hidden size={12} />}
          // It is not disabled while a write waits, because it would flicker with every click.
          onClick={() => start(write.run)}
          data-testid="practice-write"
        >
          Write one
        </ActionButton>
        <ActionButton
          {...guards}
          icon={isFlowing ? <Square aria-hidden size={11} /> : <Play aria-hidden size={12} />}
          title={`${FLOW_PER_SECOND} records per second, until you stop it or close this tab`}
          disabledReason={guards.disabledReason ?? busyReason}
          onClick={() => (isFlowing ? producer.stopFlow() : start(flow.run))}
          data-testid="practice-flow"
        >
          {isFlowing ? "Stop flow" : "Start flow"}
        </ActionButton>
      </div>
      {unconfirmed !== null && (
        <FormDialog
          title={`Write practice records to ${topic.name}?`}
          testId="practice-confirm"
          onClose={() => setUnconfirmed(null)}
          onSubmit={() => run(unconfirmed.action)}
          submit={{ tone: "primary", children: "Write", "data-testid": "practice-confirm-write" }}
        >
          <p className="text-sm">
            This topic {records > 0 ? "already has" : "may have"} records. Practice records are real ones, with values
            such as <code className="mono">{'{"practice":1}'}</code>, and every reader of the topic receives them
            {topic.groups > 0 && `, including ${plural(topic.groups, "consumer group")}`}.
            {topic.cleanup.includes("compact") && " The topic is compacted, so each replaces the value of its key."}
          </p>
          <p className="text-sm text-ink-2">To practise without affecting an application, create a new topic.</p>
        </FormDialog>
      )}
    </>
  );
}
