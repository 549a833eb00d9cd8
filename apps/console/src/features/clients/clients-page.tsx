import { clientColumns } from "@vitrine/api";
import { Cable, Zap } from "lucide-react";
import { useDeferredValue, useMemo } from "react";
import { useUser } from "../../access/use-access.ts";
import { formatInteger, plural, shownOf } from "../../format/numbers.ts";
import { fieldsHook, useClientsInfo, useLiveView, useRowKeys, useRows } from "../../live/selectors.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { connectionOptions } from "../../rest/kafka-tools.ts";
import { Page } from "../../shell/page.tsx";
import { Button } from "../../ui/button.tsx";
import { DataTable } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch, FilterSelect, FilterSwitch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { parseInteger } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { FaultRulesPanel } from "../faults/fault-rules-panel.tsx";
import { InjectDialog } from "../faults/inject-dialog.tsx";
import { useFaults } from "../faults/use-faults.ts";
import { ClientDrawer } from "./client-drawer.tsx";
import { clientTableColumns, clientTestId, principalColumn, softwareText } from "./client-columns.tsx";
import { useClientOrder } from "./use-client-order.ts";

/** The Clients page: every Kafka connection with its software, rates and last rejection, and the fault rules. */
export function ClientsPage() {
  const ready = useLiveView("clients");
  const isSecured = useUser() !== null;
  const omitted = useClientsInfo()?.omitted ?? 0;
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  const nodes = useRowKeys("cluster");
  const [search, change] = useViewState();
  const text = search["q"] ?? "";
  const broker = parseInteger(search["broker"], { min: 0, max: 2_147_483_647 });
  const rejectedOnly = search["refused"] === "1";
  const { keys: ids, sort, total } = useClientOrder({ text: useDeferredValue(text), broker, rejectedOnly });
  const selected = search["client"] ?? null;
  const faults = useFaults();
  const injectButton = (label: string, testId: string, clientId?: string) =>
    faults && (
      <Button
        {...faults.guard}
        icon={<Zap aria-hidden size={14} />}
        onClick={() => change({ inject: "1", client_id: clientId, client: undefined }, { push: true })}
        data-testid={testId}
      >
        {label}
      </Button>
    );
  return (
    <Page
      title="Clients"
      meta={
        <span data-testid="client-count">
          {shownOf(ids.length, ready ? total : null, "connection")}
          {omitted > 0 && `, and ${formatInteger(omitted)} more that are not shown`}
        </span>
      }
      actions={injectButton("Inject a fault", "fault-inject")}
    >
      {faults && <FaultRulesPanel faults={faults} />}
      <Rejections />
      <FilterBar clears={["q", "broker", "refused"]}>
        <FilterSearch
          label="Client, software or address contains"
          placeholder="Client, software or address"
          param="q"
          testId="client-search"
        />
        <FilterSelect
          label="Broker"
          all="All brokers"
          options={nodes.toSorted((a, b) => Number(a) - Number(b)).map((node) => [node, `Broker ${node}`])}
          param="broker"
          testId="client-filter-broker"
        />
        <FilterSwitch label="Rejected only" param="refused" testId="client-filter-refused" />
      </FilterBar>
      <Panel flush>
        {ids.length === 0 ? (
          <EmptyState
            icon={Cable}
            title={!ready ? "Loading clients" : total === 0 ? "No clients connected" : "No clients match this filter"}
            command={`kafka-topics.sh ${connectionOptions(servers)} --list`}
          >
            {ready && total === 0
              ? "Kafka clients appear here as soon as they connect. HTTP requests are not listed."
              : undefined}
          </EmptyState>
        ) : (
          <DataTable
            label="Clients"
            testId="client-table"
            columns={isSecured ? securedColumns : clientTableColumns}
            keys={ids}
            useRow={useClientRow}
            rowTestId={clientTestId}
            sort={sort}
            selected={selected}
            onActivate={(client) => change({ client }, { push: true })}
          />
        )}
      </Panel>
      <ClientDrawer
        wanted={selected}
        actions={(clientId) => injectButton("Inject a fault for this client ID", "client-inject", clientId)}
        onClose={() => change({ client: undefined })}
      />
      {faults && search["inject"] === "1" && (
        <InjectDialog
          clientId={search["client_id"] ?? ""}
          guard={faults.guard}
          onClose={() => change({ inject: undefined, client_id: undefined })}
        />
      )}
    </Page>
  );
}

const securedColumns = clientTableColumns.toSpliced(1, 0, principalColumn);

const useClientRow = fieldsHook("clients", clientColumns);

const rejectionsShown = 5;

/** Lists the latest rejections above the table, where a user who is debugging a client sees them first. */
function Rejections() {
  const rows = useRows("clients");
  const rejected = useMemo(
    () =>
      rows
        .map((row) => clientColumns.fields(row))
        .filter((client) => client.refusal !== null)
        .toSorted((a, b) => (b.last_request ?? b.since) - (a.last_request ?? a.since)),
    [rows],
  );
  if (rejected.length === 0) return null;
  return (
    <Panel title="Rejected" aside={plural(rejected.length, "connection")} testId="client-refusals" flush>
      <ul className="divide-y divide-line">
        {rejected.slice(0, rejectionsShown).map((client) => (
          <li key={client.id} className="px-4 py-2 text-sm">
            <span className="font-medium">{client.client_id === "" ? "(no client ID)" : client.client_id}</span>
            <span className="text-ink-2">{` (${softwareText(client)}) from ${client.remote} at broker ${client.broker}: `}</span>
            <span className="break-words">{client.refusal}</span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
