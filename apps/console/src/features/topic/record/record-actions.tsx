import { useNavigate } from "@tanstack/react-router";
import type { SkipRecordBody } from "@vitrine/api";
import { ArrowLeft, ArrowRight, PencilLine } from "lucide-react";
import { useState } from "react";
import { onTopic } from "../../../access/permission.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { recordAfter, recordBefore } from "../../../rest/neighbour-record.ts";
import { explain } from "../../../rest/problem-error.ts";
import { Button, ActionButton } from "../../../ui/button.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { SkipRecordButton } from "../../group/skip-record.tsx";
import { useTopicGroups } from "../messages/group-select.tsx";
import { parseStart } from "../messages/start-choice.ts";
import { originOf } from "../produce/dead-letter-replay.ts";
import { SendRecordsDialog } from "../produce/send-records-dialog.tsx";
import { saveProduceState } from "../produce/produce-state.ts";
import { readDraft } from "../produce/record-draft.ts";
import { TargetTopic } from "../produce/target-topic.tsx";
import { useKeepsPartition } from "../use-partition-count.ts";
import { useIsolation } from "./use-isolation.ts";

/** Buttons that go to the previous or next record, or open this one in the produce form. */
export function RecordActions({ topic, record }: { topic: string; record: TailRecord }) {
  const [, change] = useViewState();
  const isolation = useIsolation();
  const navigate = useNavigate({ from: "/c/$id" });
  const [target, setTarget] = useState(topic);
  const [edge, setEdge] = useState<"first" | "last" | null>(null);
  const { partition, offset } = record;
  const [error, setError] = useState<string | null>(null);
  const runAction = (run: () => Promise<void>) => {
    setError(null);
    run().catch((error: unknown) => setError(explain(error).text));
  };
  const step = async (where: "before" | "after") => {
    const position = { topic, partition, offset, isolation, signal: AbortSignal.timeout(10_000) };
    const next = await (where === "after" ? recordAfter(position) : recordBefore(position));
    if (next === null) setEdge(where === "after" ? "last" : "first");
    else change({ record: recordKey(next) });
  };
  const keepsPartition = useKeepsPartition(topic, target);
  const [isReplaying, setReplaying] = useState(false);
  const send = async () => {
    const draft = await readDraft(topic, partition, offset);
    saveProduceState(target, { draft: keepsPartition ? draft : { ...draft, partition: "" } });
    await navigate({ to: "/c/$id/topics/$topic", params: { topic: target }, search: { tab: "produce" } });
  };
  return (
    <div className="flex flex-wrap items-center gap-2">
      <Button
        size="small"
        icon={<ArrowLeft aria-hidden size={13} />}
        disabledReason={edge === "first" ? "This is the first record in the partition." : null}
        onClick={() => runAction(() => step("before"))}
        data-testid="record-before"
      >
        Previous
      </Button>
      <Button
        size="small"
        icon={<ArrowRight aria-hidden size={13} />}
        disabledReason={edge === "last" ? "This is the latest record in the partition." : null}
        onClick={() => runAction(() => step("after"))}
        data-testid="record-after"
      >
        Next
      </Button>
      <SkipAction record={{ topic, partition, offset }} />
      {originOf(record.headers) !== null && (
        <ActionButton
          tone="primary"
          onClick={() => setReplaying(true)}
          requires={onTopic("WRITE", null)}
          data-testid="record-replay"
        >
          Replay
        </ActionButton>
      )}
      {isReplaying && (
        <SendRecordsDialog
          search={{ topic, filter: "", partition: null, positions: recordKey(record), isolation }}
          listed={[record]}
          count={1}
          title={`Replay a dead letter from ${topic}`}
          onClose={() => setReplaying(false)}
        />
      )}
      <span className="ml-auto flex items-center gap-2">
        <TargetTopic
          currentTopic={topic}
          value={target}
          onChange={setTarget}
          className="h-6 max-w-40 py-0 text-xs"
          testId="record-target"
        />
        <ActionButton
          icon={<PencilLine aria-hidden size={13} />}
          onClick={() => runAction(send)}
          requires={onTopic("WRITE", target)}
          data-testid="record-again"
        >
          Edit and resend
        </ActionButton>
      </span>
      {error !== null && (
        <p role="alert" className="w-full text-xs text-bad">
          {error}
        </p>
      )}
    </div>
  );
}

/** Skips the record for the group that the URL names. Without one, the dialog asks for a group of the topic. */
function SkipAction({ record }: { record: SkipRecordBody }) {
  const [search] = useViewState();
  const start = parseStart(search["from"]);
  const group = start.kind === "group" ? start.group : search["group"];
  const hasGroups = useTopicGroups(record.topic).length > 0;
  return (group !== undefined || hasGroups) && <SkipRecordButton group={group ?? null} record={record} />;
}
