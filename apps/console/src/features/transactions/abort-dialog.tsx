import type { AbortHangingReply, AbortTransactionReply } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";

/** A transaction that a coordinator knows, or a hanging transaction in one partition. */
export type AbortTarget =
  | { readonly kind: "transaction"; readonly id: string }
  | { readonly kind: "hanging"; readonly topic: string; readonly partition: number; readonly producer: number };

/** Confirms aborting a transaction, and shows the impact that the server reports. */
export function AbortDialog({ what, onClose }: { what: AbortTarget; onClose: () => void }) {
  const { name, noun, path, title } = describeTarget(what);
  const preview = useQuery({
    queryKey: ["abort", path],
    queryFn: () => abort(what, true),
    staleTime: 0,
    gcTime: 0,
  });
  const mutation = useDialogMutation({
    refresh: ["producers"],
    request: () => abort(what, false),
    done: () => `${title}: done`,
    onDone: onClose,
  });
  return (
    <TypedConfirmDialog
      name={name}
      noun={noun}
      title={title}
      description="read_committed consumers never see the transaction's records and continue after them."
      confirm="Abort transaction"
      blocked={preview.isPending ? "Checking the impact." : null}
      mutation={mutation}
      command={curl({ method: "POST", path })}
      testId="abort"
      onClose={onClose}
    >
      {preview.data && (
        <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm first-letter:uppercase" data-testid="abort-verdict">
          {preview.data.verdict}.
        </p>
      )}
      {preview.isError && (
        <p role="alert" className="rounded-md bg-bad-soft px-3 py-2.5 text-sm" data-testid="abort-error">
          <span className="font-medium text-bad">{explain(preview.error).title}: </span>
          {explain(preview.error).text}
        </p>
      )}
    </TypedConfirmDialog>
  );
}

function abort(what: AbortTarget, dryRun: boolean): Promise<AbortTransactionReply | AbortHangingReply> {
  return what.kind === "transaction"
    ? http.abortTransaction(what.id, { dryRun })
    : http.abortHanging(what.topic, what.partition, what.producer, { dryRun });
}

function describeTarget(what: AbortTarget): { name: string; noun: string; path: string; title: string } {
  if (what.kind === "transaction")
    return {
      name: what.id,
      noun: "transaction",
      path: `/transactions/${encodeURIComponent(what.id)}/abort`,
      title: `Abort ${what.id}`,
    };
  const { topic, partition, producer } = what;
  return {
    name: String(producer),
    noun: "producer",
    path: `/topics/${encodeURIComponent(topic)}/partitions/${partition}/producers/${producer}/abort`,
    title: `Abort the hanging transaction of producer ${producer} in ${topic}-${partition}`,
  };
}
