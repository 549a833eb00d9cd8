import { Ban, Check, PencilLine } from "lucide-react";
import type { LucideIcon } from "lucide-react";
import { Status } from "../../ui/status.tsx";
import type { Tone } from "../../ui/status.tsx";

interface Look {
  readonly tone: Tone;
  readonly icon: LucideIcon;
  readonly label: string;
  readonly means: string;
}

const looks: ReadonlyMap<string, Look> = new Map([
  [
    "Ongoing",
    {
      tone: "accent",
      icon: PencilLine,
      label: "ongoing",
      means: "The producer is writing, or has stopped without ending the transaction.",
    },
  ],
  [
    "PrepareCommit",
    {
      tone: "good",
      icon: Check,
      label: "committing",
      means: "The commit is decided; markers are being written to the partitions.",
    },
  ],
  [
    "PrepareAbort",
    {
      tone: "warn",
      icon: Ban,
      label: "aborting",
      means: "The abort is decided; markers are being written to the partitions.",
    },
  ],
]);

export function TransactionState({ state, testId }: { state: string; testId?: string }) {
  const look = looks.get(state);
  return (
    <span title={look?.means ?? state} className="inline-flex max-w-full min-w-0 align-middle">
      <Status tone={look?.tone ?? "quiet"} icon={look?.icon} testId={testId}>
        {look?.label ?? state}
      </Status>
    </span>
  );
}

/** Null if the transaction can still be aborted. */
export function endsItself(state: string): string | null {
  if (state === "PrepareCommit") return "The transaction is already committing.";
  return state === "PrepareAbort" ? "The transaction is already aborting." : null;
}
