import { useQuery } from "@tanstack/react-query";
import type { SkipRecordBody, SkipRecordReply } from "@vitrine/api";
import { useState } from "react";
import { onGroup, onTopic } from "../../access/permission.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { readDecoded } from "../../rest/schemas.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { ActionButton, Button } from "../../ui/button.tsx";
import { Choice } from "../../ui/choice.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { FormError } from "../../ui/form-error.tsx";
import { ValueText } from "../topic/record/value-text.tsx";

const PREVIEW_CHARACTERS = 400;

interface Skip {
  group: string;
  /** Without an offset, it is the group's next record in the partition. */
  record: SkipRecordBody;
  /** The user must choose one of these instead. */
  candidates?: readonly SkipRecordBody[] | undefined;
}

export function SkipRecordButton({ group, record, candidates, label = "Skip record" }: Skip & { label?: string }) {
  // The dialog stays with the record that was clicked, even if the group moves.
  const [chosen, setChosen] = useState<Skip | null>(null);
  const requires = [onGroup("READ", group), onTopic("READ", record.topic)];
  return (
    <>
      <ActionButton
        requires={requires}
        onClick={() => setChosen({ group, record, candidates })}
        data-testid="skip-record"
      >
        {label}
      </ActionButton>
      {chosen && <SkipRecordDialog {...chosen} onClose={() => setChosen(null)} />}
    </>
  );
}

export function SkipRecordDialog({ group, record: given, candidates, onClose }: Skip & { onClose: () => void }) {
  const [choice, setChoice] = useState(candidates ? undefined : given);
  const record = choice ?? given;
  const path = `/groups/${encodeURIComponent(group)}/offsets/skip`;
  const { data: next, error } = useQuery({
    queryKey: ["next-record", group, choice],
    enabled: choice !== undefined,
    queryFn: async ({ signal }) => {
      const { offset, before } = await http.json<SkipRecordReply>("POST", path, {
        json: record,
        query: { dry_run: 1 },
      });
      return { offset, before, text: (await readDecoded({ ...record, offset }, signal)).value.text };
    },
    staleTime: Infinity,
    gcTime: 0,
    retry: false,
  });
  const json = { ...record, offset: next?.offset, remove_members: true };
  const what = `${next ? `offset ${next.offset}` : "a record"} of ${record.topic}-${record.partition}`;
  const skip = useDialogMutation({
    request: () => http.json<SkipRecordReply>("POST", path, { json }),
    done: ({ resumed, caught_up: isCaughtUp }) => {
      const state = isCaughtUp ? "no more records to read there" : "not advanced since; check its consumer's log";
      return `Skipped ${what}. ${group} has ${resumed ? "resumed" : state}.`;
    },
    onDone: onClose,
  });
  const reason = error ? "The next record is not known." : skip.isPending || !next ? "A request is in progress." : null;
  return (
    <Dialog
      onClose={onClose}
      title={choice ? `Skip ${what}` : "Skip a record"}
      description={`Group ${group} continues after this record, which stays in the topic.`}
      testId="skip-dialog"
      footer={
        <Button
          tone="primary"
          disabledReason={choice ? reason : "Choose a partition."}
          onClick={() => skip.mutate()}
          data-testid="skip-confirm"
        >
          {skip.isPending ? "Waiting for the group" : "Skip record"}
        </Button>
      }
    >
      <div className="flex flex-col gap-3 text-sm">
        {candidates && (
          <Choice
            label="Several partitions wait. Choose the one that the consumer's log names."
            name="partition"
            value={choice ? String(candidates.indexOf(choice)) : ""}
            options={candidates.map(({ topic, partition }, index) => [String(index), `${topic}-${partition}`])}
            onChange={(index) => skip.isPending || setChoice(candidates[Number(index)])}
          />
        )}
        {next && (
          <ValueText>
            {next.text.slice(0, PREVIEW_CHARACTERS) + (next.text.length > PREVIEW_CHARACTERS ? "…" : "")}
          </ValueText>
        )}
        {next?.before === null && (
          <p className="text-warn">
            The group has no offset in this partition. It will read every later record, whatever its auto.offset.reset.
          </p>
        )}
        <p>
          Check the offset in the consumer's log: if it commits in batches, a later record may be the one that fails.
        </p>
        <p>Any members are removed from the group. They rejoin, and repeat their uncommitted work on all partitions.</p>
        <FormError error={error ?? skip.error} />
        {next && <CommandLine command={curl({ method: "POST", path, data: JSON.stringify(json) })} />}
      </div>
    </Dialog>
  );
}
