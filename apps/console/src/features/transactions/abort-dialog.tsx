import type { AbortHangingReply, AbortTransactionReply } from "@vitrine/api";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";

/** A transaction that a coordinator knows, or a hanging transaction in one partition. */
export type AbortTarget =
  | { readonly kind: "transaction"; readonly id: string }
  | { readonly kind: "hanging"; readonly topic: string; readonly partition: number; readonly producer: number };

type AbortReply = AbortTransactionReply | AbortHangingReply;

/** Confirms aborting a transaction, and shows the impact that the server reports. */
export function AbortDialog({ what, onClose }: { what: AbortTarget; onClose: () => void }) {
  const { name, noun, path, title } = describeTarget(what);
  const abort = useAction({
    id: "transaction.abort",
    preview: { key: [path], read: (signal) => http.json<AbortReply>("POST", path, { query: { dry_run: 1 }, signal }) },
    request: (http, { etag }) => http.json<AbortReply>("POST", path, etag === undefined ? {} : { ifMatch: etag }),
    done: ({ verdict }) => `${title}: ${verdict}`,
    refresh: ["producers"],
    onDone: onClose,
  });
  return (
    <TypedConfirmDialog
      name={name}
      noun={noun}
      title={title}
      description="read_committed consumers never see the transaction's records and continue after them."
      confirm="Abort transaction"
      action={abort}
      command={curl({ method: "POST", path })}
      testId="abort"
      onClose={onClose}
    >
      {abort.preview && (
        <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm first-letter:uppercase" data-testid="abort-verdict">
          {abort.preview.verdict}.
        </p>
      )}
    </TypedConfirmDialog>
  );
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
