import { transactionColumns } from "@vitrine/api";
import type { TransactionFields, TransactionsViewInfo } from "@vitrine/api";
import { ArrowLeftRight } from "lucide-react";
import { useMemo, useState } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { useLiveView, useRow, useRows, useServerSecond, useTransactionsInfo } from "../../live/selectors.ts";
import { curl } from "../../rest/curl.ts";
import { Page } from "../../shell/page.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { DataTable } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { useViewState } from "../../url/use-search.ts";
import { AbortDialog } from "./abort-dialog.tsx";
import type { AbortTarget } from "./abort-dialog.tsx";
import { BlockedPartitions } from "./blocked-partitions.tsx";
import { openMs } from "./blockers.ts";
import { BlockersDrawer } from "./blockers-drawer.tsx";
import { transactionTableColumns } from "./transaction-columns.tsx";
import type { TransactionCell } from "./transaction-columns.tsx";
import { useTransactionOrder } from "./use-transaction-order.ts";

/** The Transactions page: open transactions and the partitions that they block. */
export function TransactionsPage() {
  useLiveView("transactions");
  const info = useTransactionsInfo();
  const rows = useRows("transactions");
  const transactions = useMemo(() => rows.map((row) => transactionColumns.fields(row)), [rows]);
  const [search, change] = useViewState();
  const [abortTarget, setAbortTarget] = useState<AbortTarget | null>(null);
  const { keys: ids, sort } = useTransactionOrder(rows);
  const columns = useMemo(() => transactionTableColumns((id) => setAbortTarget({ kind: "transaction", id })), []);
  const isRestricted = useIsRestricted();
  const scaleMs = useScale(transactions);
  const useTransaction = useMemo(() => rowHook(scaleMs), [scaleMs]);
  return (
    <Page title="Transactions" meta={<Summary info={info} transactions={transactions} />}>
      {info !== null && info.unavailable.length > 0 && (
        <p role="status" className="panel px-4 py-2.5 text-sm" data-testid="transactions-unavailable">
          <Status tone="warn">{`${info.unavailable.length === 1 ? "Broker" : "Brokers"} ${info.unavailable.join(", ")} ${info.unavailable.length === 1 ? "is" : "are"} not responding`}</Status>{" "}
          Transactions coordinated there show their last known state.
        </p>
      )}
      <Panel
        title="Blocked partitions"
        aside={
          info !== null && info.held_omitted > 0 ? `and ${plural(info.held_omitted, "more partition")}` : undefined
        }
        flush
      >
        {info === null || info.held.length === 0 ? (
          <p className="px-4 py-3 text-sm text-ink-2" data-testid="held-none">
            {info === null
              ? "Loading partitions."
              : isRestricted
                ? "None in the topics that you can access."
                : "None. read_committed consumers can read everything up to the high watermark."}
          </p>
        ) : (
          <BlockedPartitions
            held={info.held}
            transactions={transactions}
            onActivate={(partition) => change({ held: partition }, { push: true })}
          />
        )}
      </Panel>
      <Panel title="Open transactions" flush className="animated-bars">
        {ids.length === 0 ? (
          <EmptyState
            icon={ArrowLeftRight}
            title={
              info === null
                ? "Loading transactions"
                : `No open transactions${isRestricted ? " that you can access" : ""}`
            }
            testId="no-transactions"
            action={
              <div className="mt-2 w-full text-left">
                <CommandLine
                  label="List completed transactions"
                  command={curl({ method: "GET", path: "/transactions" })}
                />
              </div>
            }
          >
            A producer with a transactional.id appears here from its first record to its commit or abort.
          </EmptyState>
        ) : (
          <DataTable
            label="Open transactions"
            testId="transaction-table"
            columns={columns}
            keys={ids}
            useRow={useTransaction}
            rowTestId={(id) => `transaction-${id}`}
            sort={sort}
            height="32rem"
          />
        )}
      </Panel>
      <BlockersDrawer wanted={search["held"]} onAbort={setAbortTarget} onClose={() => change({ held: undefined })} />
      {abortTarget && <AbortDialog what={abortTarget} onClose={() => setAbortTarget(null)} />}
    </Page>
  );
}

function Summary({
  info,
  transactions,
}: {
  info: TransactionsViewInfo | null;
  transactions: readonly TransactionFields[];
}) {
  const nowMs = useServerSecond();
  const ages = transactions.flatMap((transaction) => openMs(transaction, nowMs) ?? []);
  return (
    <span data-testid="transaction-count">
      {info === null ? "Loading transactions" : `${plural(transactions.length + info.omitted, "transaction")} open`}
      {ages.length > 0 && `, the oldest for ${formatDuration(Math.max(...ages))}`}
      {info !== null && info.omitted > 0 && `; ${formatInteger(info.omitted)} newer ones are not shown`}
    </span>
  );
}

/** The full length of the age bars: the largest timeout or age. */
function useScale(transactions: readonly TransactionFields[]): number {
  const nowMs = useServerSecond();
  return transactions.reduce(
    (longest, transaction) => Math.max(longest, transaction.timeout_ms ?? 0, openMs(transaction, nowMs) ?? 0),
    1_000,
  );
}

function rowHook(scaleMs: number) {
  return function useTransaction(key: string): TransactionCell | undefined {
    const row = useRow("transactions", key);
    const nowMs = useServerSecond();
    return row === undefined ? undefined : { ...transactionColumns.fields(row), nowMs, scaleMs };
  };
}
