import type { CompactReply, TopicFields } from "@vitrine/api";
import { type ReactNode, useState } from "react";
import { useStore } from "zustand";
import { onTopic } from "../../access/permission.ts";
import { ActionButton } from "../../ui/button.tsx";
import { AddPartitionsDialog } from "../topic/partitions/add-partitions-dialog.tsx";
import { CompactButton, CompactResultText } from "./compact-button.tsx";
import { ConsumerControls, ConsumerExplanation } from "./consumer-controls.tsx";
import type { Practice } from "./use-practice.ts";
import { WriteControls } from "./write-controls.tsx";
import { WriteReceipt } from "./write-receipt.tsx";

/** The controls above a topic's partitions, which write to it, read from it and compact it. */
export function PracticeBar({ topic, practice, aside }: { topic: TopicFields; practice: Practice; aside: ReactNode }) {
  const [compacted, setCompacted] = useState<CompactReply | null>(null);
  return (
    <section
      aria-label="Try it"
      className="flex flex-col gap-1.5 rounded-t-lg border-b border-line bg-raised px-4 py-2.5 text-xs"
    >
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5">
        <Title>Write</Title>
        <WriteControls topic={topic} producer={practice.producer} />
        <div className="flex flex-wrap items-center gap-2 sm:ml-auto">
          <CompactButton topic={topic} onResult={setCompacted} />
          {aside}
        </div>
      </div>
      <div className="sm:pl-13">
        <WriteReceipt producer={practice.producer} />
        <div role="status">{compacted !== null && <CompactResultText reply={compacted} />}</div>
      </div>
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5">
        <Title>Read</Title>
        <ConsumerControls topic={topic.name} consumers={practice.consumers} />
      </div>
      <ConsumerExplanation consumers={practice.consumers} />
    </section>
  );
}

function Title({ children }: { children: string }) {
  return <h3 className="w-10 font-semibold">{children}</h3>;
}

/** A new topic has one partition, on which neither keys nor a group can be seen to spread. Says so once it matters. */
export function SinglePartitionHint({ topic, practice }: { topic: TopicFields; practice: Practice }) {
  const [isAdding, setAdding] = useState(false);
  const hasWritten = useStore(practice.producer.store, ({ write, flow }) => write !== null || flow !== null);
  if (topic.partitions > 1 || !(hasWritten || practice.names.members.size > 0)) return null;
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1 border-t border-line px-4 py-2 text-xs text-ink-2">
      This topic has one partition. With more, each key always selects the same one, and consumers share them.
      <ActionButton
        requires={onTopic("ALTER", topic.name)}
        onClick={() => setAdding(true)}
        data-testid="practice-add-partitions"
      >
        Add partitions
      </ActionButton>
      {isAdding && <AddPartitionsDialog topic={topic.name} present={1} onClose={() => setAdding(false)} />}
    </div>
  );
}
