import type { TransactionFields } from "@vitrine/api";
import { Ban } from "lucide-react";
import { partitionText } from "@vitrine/core";
import { onTransactionalId } from "../../access/permission.ts";
import { formatInteger, unknown } from "../../format/numbers.ts";
import { formatAge, formatDuration } from "../../format/time.ts";
import { ActionButton } from "../../ui/button.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { Status } from "../../ui/status.tsx";
import { AgeBar } from "./age-bar.tsx";
import { blockedRecordCount, openMs } from "./blockers.ts";
import { abortDisabledReason, TransactionState } from "./transaction-state.tsx";

export interface TransactionCell extends TransactionFields {
  readonly nowMs: number;
  /** The full length of the bars. */
  readonly scaleMs: number;
}

export function transactionTableColumns(onAbort: (id: string) => void): readonly Column<TransactionCell>[] {
  return [
    {
      id: "id",
      header: "Transactional ID",
      min: 100,
      grow: 1,
      cell: ({ id }) => (
        <span className="font-medium" title={id}>
          {id}
        </span>
      ),
    },
    {
      id: "open",
      header: "Open for",
      min: 64,
      align: "end",
      hint: "Time since the transaction began; the coordinator aborts it after transaction.timeout.ms",
      cell: (transaction) => {
        const age = openMs(transaction, transaction.nowMs);
        return (
          <span data-testid={`transaction-${transaction.id}-open`}>{age === null ? unknown : formatAge(age)}</span>
        );
      },
    },
    {
      id: "bar",
      header: "",
      min: 90,
      grow: 1.2,
      priority: 3,
      hint: "The marker is the transaction timeout",
      cell: (transaction) => (
        <span title={`Times out after ${formatDuration(transaction.timeout_ms)}`} className="block">
          <AgeBar
            ageMs={openMs(transaction, transaction.nowMs)}
            timeoutMs={transaction.timeout_ms}
            scaleMs={transaction.scaleMs}
          />
        </span>
      ),
    },
    {
      id: "state",
      header: "State",
      min: 100,
      priority: 4,
      cell: ({ id, state }) => <TransactionState state={state} testId={`transaction-${id}-state`} />,
    },
    {
      id: "held",
      header: "Blocked",
      min: 76,
      align: "end",
      priority: 1,
      hint: "Offsets hidden from read_committed consumers until the transaction ends, summed over its partitions",
      cell: (transaction) => (
        <span className="font-medium" data-testid={`transaction-${transaction.id}-held`}>
          {formatInteger(blockedRecordCount(transaction))}
        </span>
      ),
    },
    {
      id: "partitions",
      header: "Partitions",
      min: 90,
      grow: 1,
      priority: 5,
      cell: ({ id, partitions, partitions_count: count }) => (
        <span title={partitions.map(partitionText).join(", ")} data-testid={`transaction-${id}-partitions`}>
          {count === 0 ? (
            <span className="text-ink-3">none yet</span>
          ) : (
            `${count}: ${partitions.map(partitionText).join(", ")}`
          )}
        </span>
      ),
    },
    {
      id: "producer",
      header: "Producer",
      min: 92,
      priority: 6,
      align: "end",
      hint: "Producer ID and epoch; older epochs are fenced",
      cell: ({ id, producer_id: producer, producer_epoch: epoch }) => (
        <span data-testid={`transaction-${id}-producer`}>{`${producer}, epoch ${epoch ?? unknown}`}</span>
      ),
    },
    {
      id: "coordinator",
      header: "Coordinator",
      min: 84,
      priority: 7,
      cell: ({ id, coordinator }) =>
        coordinator < 0 ? (
          <Status tone="warn" testId={`transaction-${id}-coordinator`}>
            <span title="No coordinator is available. This is the last known state.">none</span>
          </Status>
        ) : (
          <span data-testid={`transaction-${id}-coordinator`}>{`broker ${coordinator}`}</span>
        ),
    },
    {
      id: "abort",
      header: <span className="sr-only">Abort</span>,
      min: 68,
      align: "end",
      cell: ({ id, state }) => (
        <ActionButton
          icon={<Ban aria-hidden size={12} className="text-bad" />}
          aria-label={`Abort ${id}`}
          disabledReason={abortDisabledReason(state)}
          onClick={() => onAbort(id)}
          requires={onTransactionalId("WRITE", id)}
          data-testid={`transaction-${id}-abort`}
        >
          Abort
        </ActionButton>
      ),
    },
  ];
}
