import type { TopicFields } from "@vitrine/api";
import { type ReactNode, useState } from "react";
import { CompactButton, type CompactResult, CompactResultText } from "./compact-button.tsx";
import { ConsumerControls } from "./consumer-controls.tsx";
import type { Practice } from "./use-practice.ts";
import { WriteControls } from "./write-controls.tsx";
import { WriteReceipt } from "./write-receipt.tsx";

/** The controls above a topic's partitions, which write to it, read from it and compact it. */
export function PracticeBar({ topic, practice, aside }: { topic: TopicFields; practice: Practice; aside: ReactNode }) {
  const [compacted, setCompacted] = useState<CompactResult | null>(null);
  return (
    <section
      aria-label="Try it"
      className="flex flex-col gap-1.5 rounded-t-lg border-b border-line bg-raised px-4 py-2.5 text-xs"
    >
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5">
        <Title>Write</Title>
        <WriteControls topic={topic} producer={practice.producer} />
        {aside}
      </div>
      <div className="sm:pl-13">
        <WriteReceipt producer={practice.producer} />
      </div>
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5">
        <Title>Read</Title>
        <ConsumerControls topic={topic.name} consumers={practice.consumers} />
        <CompactButton topic={topic} onResult={setCompacted} />
      </div>
      <div role="status" className="empty:hidden sm:pl-13">
        {compacted !== null && <CompactResultText result={compacted} />}
      </div>
    </section>
  );
}

function Title({ children }: { children: string }) {
  return <h3 className="w-10 font-semibold">{children}</h3>;
}
