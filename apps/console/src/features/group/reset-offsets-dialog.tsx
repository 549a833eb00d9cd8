import type { GroupFields, OffsetsByTopic, ResetOffset } from "@vitrine/api";
import { ArrowRight } from "lucide-react";
import { useState } from "react";
import { onGroup, onTopic } from "../../access/permission.ts";
import { formatInteger, plural, unknown } from "../../format/numbers.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { type Column } from "../../ui/table/data-table.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Status } from "../../ui/status.tsx";
import { partitionColumn, PartitionTable } from "../../ui/table/partition-table.tsx";
import { TopicScopeFields } from "../../ui/topic-scope-fields.tsx";
import { oneOf } from "../../url/search.ts";
import { blankReset, checkReset, resetBody, resetCommand, resetTargets, describeResetValue } from "./reset-request.ts";
import type { ResetForm, ResetTarget } from "./reset-request.ts";

const targetLabels: Record<ResetTarget, { readonly option: string; readonly label: string; readonly example: string }> =
  {
    earliest: { option: "Earliest", label: "", example: "" },
    latest: { option: "Latest (skip all records)", label: "", example: "" },
    offset: { option: "Offset", label: "Next offset to consume", example: "1200" },
    time: { option: "Timestamp", label: "First record at or after", example: "yesterday 9:00" },
    back: { option: "Duration", label: "Time before now", example: "15m" },
    shift: { option: "Shift by", label: "Offsets (negative shifts back)", example: "-100" },
  };

/** Previews and resets a group's offsets. Kafka allows a reset only while the group is empty. */
export function ResetOffsetsDialog({
  group,
  summary,
  topics,
  onClose,
}: {
  group: string;
  summary: GroupFields | null;
  topics: readonly string[];
  onClose: () => void;
}) {
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  const zone = usePreference("zone");
  const [form, setForm] = useState<ResetForm>(blankReset);
  const errors = checkReset(form);
  const body = Object.keys(errors).length === 0 ? resetBody(form) : null;
  const members = summary?.members ?? 0;
  const notEmptyReason = members > 0 ? notEmptyMessage(group, members) : null;
  const reset = useAction({
    id: "group.reset",
    preview: {
      key: body === null || members > 0 ? null : [group, body],
      read: () => http.resetOffsets(group, body!, { dryRun: true }),
    },
    // Sends the offsets that were shown, because "latest" or "15m" would be others by now.
    request: (http, { etag, partitions }) =>
      http.resetOffsets(group, { offsets: offsetsOf(partitions) }, { dryRun: false, ifMatch: etag }),
    done: (reply) => `${group}: reset the offsets of ${plural(movesIn(reply.partitions), "partition")}`,
    onDone: onClose,
  });
  const partitions = reset.preview?.partitions;
  const moving = movesIn(partitions ?? []);
  const set = (change: Partial<ResetForm>) => setForm({ ...form, ...change });
  const reason =
    notEmptyReason ??
    errors.value ??
    errors.partitions ??
    reset.blockedReason ??
    (moving === 0 ? "No offsets would change." : null);
  const value = targetLabels[form.target];
  return (
    <Dialog
      onClose={onClose}
      width="wide"
      title={`Reset offsets of ${group}`}
      description="The group resumes from the new offsets. Moving back reprocesses records; moving forward skips them."
      testId="reset-offsets-dialog"
      action={reset}
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          mutates
          tone="danger"
          disabledReason={reason}
          onClick={() => reset.run()}
          requires={[onGroup("READ", group), ...(partitions ?? []).map(({ topic }) => onTopic("READ", topic))]}
          data-testid="reset-offsets-confirm"
        >
          Reset {moving > 0 ? plural(moving, "partition") : "offsets"}
        </CancelOrConfirm>
      }
    >
      <div className="flex flex-col gap-4">
        {notEmptyReason !== null && (
          <p role="alert" className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="reset-offsets-refused">
            {notEmptyReason}
          </p>
        )}
        <div className="grid gap-4 sm:grid-cols-2">
          <SelectField
            label="Reset to"
            value={form.target}
            onValue={(next) => set({ target: oneOf(next, resetTargets), value: "" })}
            data-testid="reset-offsets-to"
            options={resetTargets.map((target) => [target, targetLabels[target].option])}
          />
          {value.label === "" ? (
            <span className="hidden sm:block" />
          ) : (
            <InputField
              label={value.label}
              error={form.value === "" ? null : errors.value}
              help={describeResetValue(form) ?? `For example, ${value.example}`}
              value={form.value}
              onValue={(next) => set({ value: next, at: { zone, nowMs: Date.now() } })}
              placeholder={value.example}
              data-testid="reset-offsets-value"
            />
          )}
          <TopicScopeFields
            topics={topics}
            all="All topics with committed offsets"
            topic={form.topic}
            partitions={form.partitions}
            error={errors.partitions}
            onTopic={(topic) => set({ topic, partitions: "" })}
            onPartitions={(partitions) => set({ partitions })}
            testId="reset-offsets"
          />
        </div>
        {partitions && <PreviewTable partitions={partitions} />}
        <CommandLine
          command={curl({
            method: "POST",
            path: `/groups/${encodeURIComponent(group)}/offsets/reset`,
            json: body ?? {},
          })}
          label="Equivalent command (add ?dry_run=1 to preview)"
          testId="reset-offsets-curl"
        />
        <CommandLine
          command={resetCommand(form, { group, servers, topics })}
          label="Kafka CLI (use --dry-run instead of --execute to preview)"
          testId="reset-offsets-kafka"
        />
      </div>
    </Dialog>
  );
}

function movesIn(partitions: readonly ResetOffset[]): number {
  return partitions.filter(({ before, after }) => before !== after).length;
}

function offsetsOf(partitions: readonly ResetOffset[]): OffsetsByTopic {
  return Object.fromEntries(
    Array.from(
      Map.groupBy(partitions, ({ topic }) => topic),
      ([topic, own]) => [topic, Object.fromEntries(own.map(({ partition, after }) => [partition, after]))],
    ),
  );
}

/** Explains why a group with members cannot be reset. */
export function notEmptyMessage(group: string, members: number): string {
  return (
    `${group} has ${plural(members, "member")}, and active consumers would overwrite the new offsets. ` +
    "Stop the consumers first; offsets can be reset once the group is empty."
  );
}

function PreviewTable({ partitions }: { partitions: readonly ResetOffset[] }) {
  return (
    <PartitionTable
      label="Offset changes"
      testId="reset-offsets-table"
      columns={previewColumns}
      partitions={partitions}
      rowPrefix="reset"
      height="15rem"
      empty="The group has no committed offsets in this selection, so nothing would change."
    />
  );
}

const idOf = (move: ResetOffset) => `reset-${move.topic}-${move.partition}`;

/** Records that are read again or skipped. */
function effectOf({ before, after }: ResetOffset): string {
  if (before === null) return "first commit";
  if (before === after) return "unchanged";
  return before > after
    ? `${plural(before - after, "offset")} reprocessed`
    : `${plural(after - before, "offset")} skipped`;
}

const previewColumns: readonly Column<ResetOffset>[] = [
  partitionColumn(80),
  {
    id: "move",
    header: "Committed",
    min: 120,
    grow: 0.8,
    cell: (move) => (
      <span className="inline-flex items-center gap-1.5 num">
        <span data-testid={`${idOf(move)}-before`}>{move.before === null ? unknown : formatInteger(move.before)}</span>
        <ArrowRight aria-label="to" size={12} className="text-ink-3" />
        <span data-testid={`${idOf(move)}-after`} className="font-medium">
          {formatInteger(move.after)}
        </span>
      </span>
    ),
  },
  { id: "effect", header: "Effect", min: 120, grow: 0.8, priority: 1, cell: effectOf },
  {
    id: "log",
    header: "Log",
    min: 96,
    grow: 0.6,
    align: "end",
    priority: 3,
    hint: "Log start offset and end offset",
    cell: (move) => `${formatInteger(move.log_start)} \u2013 ${formatInteger(move.end)}`,
  },
  {
    id: "clamped",
    header: "",
    min: 96,
    priority: 2,
    cell: (move) => (move.clamped ? <Status tone="warn">clamped</Status> : null),
  },
];
