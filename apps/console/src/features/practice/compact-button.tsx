import type { CompactReply, TopicFields } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { FoldHorizontal, LoaderCircle } from "lucide-react";
import { useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { formatBytes, plural } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionButton } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { EditConfigDialog } from "../topic/config/edit-config-dialog.tsx";

const DEFINITION =
  "Compaction keeps the latest record of each key in each partition, and permanently removes the older ones.";

/** Compacts every replica of a topic now. On a topic without compaction, it first offers to turn that on. */
export function CompactButton({ topic, onResult }: { topic: TopicFields; onResult: (reply: CompactReply) => void }) {
  const isAttached = useIsAttached();
  const [isConfirming, setConfirming] = useState(false);
  const path = `/topics/${encodeURIComponent(topic.name)}/compact`;
  const close = () => setConfirming(false);
  const compact = useAction({
    id: "practice.compact",
    request: (client) => client.json<CompactReply>("POST", path),
    done: () => null,
    onDone: (reply) => {
      close();
      onResult(reply);
    },
  });
  const { isPending } = compact;
  const Icon = isPending ? LoaderCircle : FoldHorizontal;
  return (
    <>
      <ActionButton
        icon={<Icon aria-hidden size={13} className={isPending ? "motion-safe:animate-spin" : ""} />}
        requires={onTopic("DELETE", topic.name)}
        disabledReason={isAttached ? "Apache Kafka compacts only on its own schedule." : null}
        aria-busy={isPending}
        onClick={() => setConfirming(!isPending)}
        data-testid="practice-compact"
      >
        Compact now
      </ActionButton>
      {isConfirming && !topic.cleanup.includes("compact") && <EnableDialog topic={topic} onClose={close} />}
      {isConfirming && topic.cleanup.includes("compact") && (
        <FormDialog
          title={`Compact ${topic.name} now?`}
          onClose={close}
          action={compact}
          onSubmit={() => compact.run()}
          submit={{ tone: "danger", children: "Compact", "data-testid": "practice-compact-confirm" }}
        >
          <p className="text-sm">
            {DEFINITION} A consumer that has not read those yet will never receive them. The brokers would do this later
            anyway.
          </p>
          <CommandLine command={curl({ method: "POST", path })} label="Equivalent command" />
        </FormDialog>
      )}
    </>
  );
}

/** Leads to the Config tab's own dialog, without leaving this view. */
function EnableDialog({ topic, onClose }: { topic: TopicFields; onClose: () => void }) {
  const [isEditing, setEditing] = useState(false);
  const config = useQuery({ queryKey: ["topic", topic.name, "config"], queryFn: () => http.topicConfig(topic.name) });
  const entry = config.data?.data.find(({ name }) => name === "cleanup.policy");
  if (isEditing && entry !== undefined)
    return (
      <EditConfigDialog
        {...{ entry, onClose }}
        topic={topic.name}
        context={{ rf: topic.rf, cleanup: topic.cleanup }}
        proposed="compact,delete"
        reset={false}
      />
    );
  return (
    <FormDialog
      title={`${topic.name} is not a compacted topic`}
      onClose={onClose}
      onSubmit={() => setEditing(true)}
      submit={{
        tone: "primary",
        children: "Turn compaction on",
        requires: onTopic("ALTER_CONFIGS", topic.name),
        disabledReason: config.isError ? explain(config.error).text : null,
        "data-testid": "practice-compact-enable",
      }}
    >
      <p className="text-sm">
        {DEFINITION} It suits a topic that holds the current value of each key, and a compacted topic rejects records
        without a key. Turn it on, and then select Compact now again.
      </p>
    </FormDialog>
  );
}

export function CompactResultText({ reply }: { reply: CompactReply }) {
  return (
    <p data-testid="practice-compacted" className="pt-1 text-ink-2">
      <span className="font-medium text-ink">
        Compaction removed {plural(reply.records_removed, "record")} and freed {formatBytes(reply.bytes_removed)}.
      </span>{" "}
      In each partition, the latest record of each key stays at its offset. {reply.notes.join(" ")}
    </p>
  );
}
