import { Ban, Check, PencilLine } from "lucide-react";
import type { LucideIcon } from "lucide-react";
import { Status } from "../../ui/status.tsx";
import type { Tone } from "../../ui/status.tsx";

interface StateStyle {
  readonly tone: Tone;
  readonly icon: LucideIcon;
  readonly label: string;
  readonly description: string;
}

const styles: ReadonlyMap<string, StateStyle> = new Map([
  [
    "Ongoing",
    {
      tone: "accent",
      icon: PencilLine,
      label: "ongoing",
      description: "The producer is writing, or has stopped without ending the transaction.",
    },
  ],
  [
    "PrepareCommit",
    {
      tone: "good",
      icon: Check,
      label: "committing",
      description: "The commit is decided; markers are being written to the partitions.",
    },
  ],
  [
    "PrepareAbort",
    {
      tone: "warn",
      icon: Ban,
      label: "aborting",
      description: "The abort is decided; markers are being written to the partitions.",
    },
  ],
]);

export function TransactionState({ state, testId }: { state: string; testId?: string }) {
  const style = styles.get(state);
  return (
    <span title={style?.description ?? state} className="inline-flex max-w-full min-w-0 align-middle">
      <Status tone={style?.tone ?? "quiet"} icon={style?.icon} testId={testId}>
        {style?.label ?? state}
      </Status>
    </span>
  );
}

/** Null if the transaction can still be aborted. */
export function abortDisabledReason(state: string): string | null {
  if (state === "PrepareCommit") return "The transaction is already committing.";
  return state === "PrepareAbort" ? "The transaction is already aborting." : null;
}
