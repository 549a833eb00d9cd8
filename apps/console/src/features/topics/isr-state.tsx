import type { TopicFields } from "@vitrine/api";
import { Status } from "../../ui/status.tsx";
import type { Tone } from "../../ui/status.tsx";

/** A topic's worst replication state. */
export function IsrState({ topic, testId }: { topic: TopicFields; testId: string }) {
  const [tone, text] = worstState(topic);
  return (
    <Status tone={tone} testId={testId}>
      {text}
    </Status>
  );
}

function worstState({ offline, below_min_isr: belowMinIsr, urp }: TopicFields): readonly [Tone, string] {
  if (offline > 0) return ["bad", `${offline} offline`];
  if (belowMinIsr > 0) return ["bad", `${belowMinIsr} under min ISR`];
  return urp > 0 ? ["warn", `${urp} under-replicated`] : ["good", "in sync"];
}
