import type { CompactReply, TopicFields } from "@vitrine/api";
import { useMutation } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { FoldHorizontal, LoaderCircle } from "lucide-react";
import { onTopic } from "../../access/permission.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { formatBytes, plural } from "../../format/numbers.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { ActionButton } from "../../ui/button.tsx";

export type CompactResult =
  | { readonly kind: "done"; readonly reply: CompactReply }
  | { readonly kind: "failed"; readonly text: string }
  | { readonly kind: "not-compacted"; readonly topic: string };

/** Compacts every replica of a topic now. On a topic without compaction, it explains how to turn that on. */
export function CompactButton({ topic, onResult }: { topic: TopicFields; onResult: (result: CompactResult) => void }) {
  const isAttached = useIsAttached();
  const { mutate, isPending } = useMutation({
    mutationFn: () => http.json<CompactReply>("POST", `/topics/${encodeURIComponent(topic.name)}/compact`),
    onSuccess: (reply) => onResult({ kind: "done", reply }),
    onError: (error) => onResult({ kind: "failed", text: explain(error).text }),
  });
  const compact = () => {
    if (!topic.cleanup.includes("compact")) onResult({ kind: "not-compacted", topic: topic.name });
    else if (!isPending) mutate();
  };
  const Icon = isPending ? LoaderCircle : FoldHorizontal;
  return (
    <ActionButton
      className="ml-auto"
      icon={<Icon aria-hidden size={13} className={isPending ? "motion-safe:animate-spin" : ""} />}
      requires={onTopic("DELETE", topic.name)}
      disabledReason={isAttached ? "Apache Kafka compacts only on its own schedule." : null}
      aria-busy={isPending}
      onClick={compact}
      data-testid="practice-compact"
    >
      Compact now
    </ActionButton>
  );
}

export function CompactResultText({ result }: { result: CompactResult }) {
  return (
    <p data-testid="practice-compacted" data-result={result.kind} className="text-ink-2">
      {result.kind === "failed" && <span className="text-bad">{result.text}</span>}
      {result.kind === "not-compacted" && (
        <>
          Compaction keeps only the latest record of each key, and this topic does not use it.{" "}
          <Link
            from="/c/$id"
            to="/c/$id/topics/$topic"
            params={{ topic: result.topic }}
            search={{ tab: "config", edit: "cleanup.policy", to: "compact" }}
            className="link underline"
          >
            Set its cleanup.policy to compact
          </Link>
        </>
      )}
      {result.kind === "done" && (
        <>
          <span className="font-medium text-ink">
            Compaction removed {plural(result.reply.records_removed, "record")} (
            {formatBytes(result.reply.bytes_removed)}).
          </span>{" "}
          The latest record of each key stays, at its offset. {result.reply.notes.join(" ")}
        </>
      )}
    </p>
  );
}
