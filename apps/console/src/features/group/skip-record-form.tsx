import type { SkipRecordBody, SkipRecordReply } from "@vitrine/api";
import { useState } from "react";
import { onGroup } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { TopicLink } from "../../shell/links.tsx";
import { Button } from "../../ui/button.tsx";
import { Choice } from "../../ui/choice.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { FormError } from "../../ui/form-error.tsx";
import { Notice } from "../../ui/notice.tsx";
import { GroupSelect } from "../topic/messages/group-select.tsx";
import { ValueText } from "../topic/record/value-text.tsx";
import { type GroupPartition, skipPath, type SkipPreview, useSkipPreview } from "./use-skip-preview.ts";

const PREVIEW_CHARACTERS = 400;

export interface Skip {
  /** Null: the user chooses one of the topic's groups. */
  group: string | null;
  /** Without an offset, it is the group's next record in the partition. */
  record: SkipRecordBody;
  /** The user must choose one of these instead. */
  candidates?: readonly SkipRecordBody[] | undefined;
}

/** The dialog in which the user names a record, sees what is skipped with it, and confirms. */
export default function SkipRecordForm({ onClose, ...given }: Skip & { onClose: () => void }) {
  const choice = useSkipChoice(given);
  const { place } = choice;
  const read = useSkipPreview(place, choice.typed);
  const { preview } = read;
  const skip = useAction({
    id: "group.skip",
    request: (http) => http.json<SkipRecordReply>("POST", skipPath(place!.group), { json: preview!.body }),
    done: (reply) => `Skipped ${rangeText(preview!.body)}. ${place!.group} has ${stateText(reply)}.`,
    onDone: onClose,
    showsErrorInline: true,
  });
  const error = read.error ?? skip.error;
  const subject = place === null ? "The group" : `Group ${place.group}`;
  const checkAgain = () => {
    skip.reset();
    read.refresh();
  };
  return (
    <Dialog
      onClose={onClose}
      title={preview ? `Skip ${rangeText(preview.body)}` : "Skip a record"}
      description={`${subject} continues after this record, which stays in the topic.`}
      testId="skip-dialog"
      footer={
        <Button
          tone="primary"
          disabledReason={choice.missing ?? obstacleOf(read, skip.isPending)}
          requires={onGroup("READ", place?.group ?? null)}
          onClick={() => skip.run()}
          data-testid="skip-confirm"
        >
          {skip.isPending ? "Waiting for the group" : confirmLabel(preview)}
        </Button>
      }
    >
      <div className="flex flex-col gap-3 text-sm">
        <fieldset disabled={skip.isPending} className="flex min-w-0 flex-col gap-3">
          <PlaceFields given={given} choice={choice} />
          {read.from !== undefined && (
            <InputField
              label="Offset of the failing record"
              help={
                `The group reads offset ${read.from} next. ` +
                "A consumer that commits in batches may fail on a later record: enter the offset from its log."
              }
              error={read.offsetError}
              inputMode="numeric"
              value={read.text}
              onValue={choice.setTyped}
              data-testid="skip-offset"
            />
          )}
        </fieldset>
        {preview && place && <Consequences group={place.group} preview={preview} />}
        <FormError error={error} />
        {error !== null && (
          <Button size="small" className="self-start" onClick={checkAgain} data-testid="skip-refresh">
            Check the group's offset again
          </Button>
        )}
      </div>
    </Dialog>
  );
}

/** The group, partition and offset that the user has chosen so far. */
function useSkipChoice({ group: givenGroup, record: givenRecord, candidates }: Skip) {
  const [group, setGroup] = useState(givenGroup ?? "");
  const [record, setRecord] = useState(candidates ? undefined : givenRecord);
  const [typed, setTyped] = useState<string | null>(null);
  const place: GroupPartition | null =
    record === undefined || group === "" ? null : { group, topic: record.topic, partition: record.partition };
  return {
    group,
    setGroup,
    record,
    chooseRecord: (chosen: SkipRecordBody | undefined) => {
      setRecord(chosen);
      setTyped(null);
    },
    typed: typed ?? record?.offset?.toString() ?? null,
    setTyped,
    place,
    missing: group === "" ? "Select a group." : record === undefined ? "Choose a partition." : null,
  };
}

/** Asks for the group or the partition, if the caller does not know it. */
function PlaceFields({ given, choice }: { given: Skip; choice: ReturnType<typeof useSkipChoice> }) {
  const { candidates } = given;
  return (
    <>
      {given.group === null && (
        <GroupSelect topic={given.record.topic} value={choice.group} onChange={choice.setGroup} testId="skip-group" />
      )}
      {candidates && (
        <Choice
          label="Several partitions wait. Choose the one that the consumer's log names."
          name="partition"
          value={choice.record ? String(candidates.indexOf(choice.record)) : ""}
          options={candidates.map(({ topic, partition }, index) => [String(index), `${topic}-${partition}`])}
          onChange={(index) => choice.chooseRecord(candidates[Number(index)])}
        />
      )}
    </>
  );
}

function Consequences({ group, preview }: { group: string; preview: SkipPreview }) {
  const { body, value, hasCommit } = preview;
  return (
    <>
      <ValueText>{value.slice(0, PREVIEW_CHARACTERS) + (value.length > PREVIEW_CHARACTERS ? "…" : "")}</ValueText>
      {body.from !== undefined && <OtherRecords from={body.from} preview={preview} />}
      {!hasCommit && (
        <p className="text-warn">
          The group has no offset in this partition. It will read every later record, whatever its auto.offset.reset.
        </p>
      )}
      <p>Any members are removed from the group. They rejoin, and repeat their uncommitted work on all partitions.</p>
      <CommandLine command={curl({ method: "POST", path: skipPath(group), data: JSON.stringify(body) })} />
    </>
  );
}

/** A group has one offset per partition, so it cannot pass a record without passing those before it. */
function OtherRecords({ from, preview: { body, others } }: { from: number; preview: SkipPreview }) {
  const { topic, partition, offset } = body;
  const range = from === offset - 1 ? `offset ${from}` : `offsets ${from} to ${offset - 1}`;
  const count = others === null ? `up to ${plural(offset - from, "record")}` : plural(others, "record");
  const them = others === 1 ? "it" : "them";
  const filter = `offset < ${offset}`;
  const search = { tab: "messages", p: String(partition), from: String(from), find: filter, q: filter };
  return (
    <Notice tone="warn" testId="skip-others">
      <strong className="font-semibold">
        This also skips {count}, at {range}.
      </strong>{" "}
      The group has not committed {them}, so its consumer may not have processed {them}.{" "}
      <TopicLink topic={topic} search={search} target="_blank" className="link underline">
        See {them} in a new tab
      </TopicLink>
      , where you can download or resend {them}.
    </Notice>
  );
}

function obstacleOf(read: ReturnType<typeof useSkipPreview>, isSkipping: boolean): string | null {
  if (read.error !== null) return "The record could not be checked.";
  return read.offsetError ?? (isSkipping || read.preview === undefined ? "A request is in progress." : null);
}

function confirmLabel(preview: SkipPreview | undefined): string {
  if (preview === undefined || preview.others === 0) return "Skip record";
  return preview.others === null ? "Skip these records" : `Skip ${plural(preview.others + 1, "record")}`;
}

function rangeText({ topic, partition, from, offset }: SkipRecordBody): string {
  return `${from === undefined ? "offset" : `offsets ${from} to`} ${offset} of ${topic}-${partition}`;
}

function stateText({ resumed, caught_up: isCaughtUp }: SkipRecordReply): string {
  if (resumed) return "resumed";
  return isCaughtUp ? "no more records to read there" : "not advanced since; check its consumer's log";
}
