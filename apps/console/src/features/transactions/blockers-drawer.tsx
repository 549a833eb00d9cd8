import type { PartitionProducer } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { ADMINISTRATOR, onTopic, onTransactionalId } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { formatInteger } from "../../format/numbers.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { ActionButton } from "../../ui/button.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { Status } from "../../ui/status.tsx";
import { parseInteger } from "../../url/search.ts";
import type { AbortTarget } from "./abort-dialog.tsx";

const refetchMs = 2_000;

/**
 * The open transactions in one partition, including hanging ones, as its leader reports them. `wanted` has the form
 * `orders/3`.
 */
export function BlockersDrawer({
  wanted,
  onAbort,
  onClose,
}: {
  wanted: string | undefined;
  onAbort: (what: AbortTarget) => void;
  onClose: () => void;
}) {
  const slash = wanted?.lastIndexOf("/") ?? -1;
  const topic = wanted?.slice(0, slash) ?? "";
  const partition = parseInteger(wanted?.slice(slash + 1), { min: 0, max: 999_999_999 });
  if (slash <= 0 || partition === null) return null;
  return (
    <Drawer
      onClose={onClose}
      testId="holders-drawer"
      title={`${topic}-${partition}`}
      description="Open transactions in this partition, as reported by its leader"
    >
      <Permitted requires={onTopic("READ", topic)} what="the producers of this partition">
        <Blockers topic={topic} partition={partition} onAbort={onAbort} />
      </Permitted>
    </Drawer>
  );
}

function Blockers({
  topic,
  partition,
  onAbort,
}: {
  topic: string;
  partition: number;
  onAbort: (what: AbortTarget) => void;
}) {
  const producers = useQuery({
    queryKey: ["producers", topic, partition],
    queryFn: () => http.partitionProducers(topic, partition, { open: true }),
    refetchInterval: refetchMs,
    staleTime: 0,
  });
  if (producers.data === undefined)
    return producers.isError ? (
      <p role="alert" className="text-sm" data-testid="holders-error">
        {explain(producers.error).text}
      </p>
    ) : (
      <p className="text-sm text-ink-2">Loading.</p>
    );
  const open = producers.data.data.toSorted((a, b) => (a.first_offset ?? 0) - (b.first_offset ?? 0));
  if (open.length === 0)
    return (
      <p className="text-sm text-ink-2" data-testid="holders-none">
        No open transactions. Consumers can read everything up to the high watermark.
      </p>
    );
  return (
    <ul aria-label="Open transactions" className="divide-y divide-line rounded-md border border-line">
      {open.map((producer) => (
        <li key={producer.producer_id} className="flex items-start gap-3 px-3 py-2.5">
          <BlockerDetails producer={producer} />
          <ActionButton
            aria-label={`Abort the transaction of producer ${producer.producer_id}`}
            disabledReason={
              producer.transactional_id === null && !producer.hanging
                ? "The transaction coordinator has not reported yet."
                : null
            }
            onClick={() =>
              onAbort(
                producer.transactional_id === null
                  ? { kind: "hanging", topic, partition, producer: producer.producer_id }
                  : { kind: "transaction", id: producer.transactional_id },
              )
            }
            requires={
              producer.transactional_id === null ? ADMINISTRATOR : onTransactionalId("WRITE", producer.transactional_id)
            }
            data-testid={`holder-${producer.producer_id}-abort`}
          >
            Abort
          </ActionButton>
        </li>
      ))}
    </ul>
  );
}

function BlockerDetails({ producer }: { producer: PartitionProducer }) {
  const { producer_id: id, producer_epoch: epoch, first_offset: first, transactional_id: transaction } = producer;
  return (
    <div className="min-w-0 flex-1 text-sm" data-testid={`holder-${id}`}>
      <p className="font-medium break-all">
        {transaction ?? (producer.hanging ? <Status tone="bad">hanging</Status> : `producer ${id}`)}
      </p>
      <p className="text-ink-2 num">{`from offset ${formatInteger(first)}, producer ${id}, epoch ${epoch}`}</p>
      {producer.hanging && (
        <p className="mt-0.5 text-ink-2">
          No coordinator knows this transaction, so neither its producer nor a timeout will end it. Abort it to unblock
          consumers.
        </p>
      )}
    </div>
  );
}
