import { Link } from "@tanstack/react-router";
import { Cable, Zap } from "lucide-react";
import { useDeferredValue, useMemo } from "react";
import { useUser } from "../../access/use-access.ts";
import { useReported } from "../../clusters/use-clusters.ts";
import { formatInteger, plural } from "../../format/numbers.ts";
import { useClientsInfo, useLiveView, useRowKeys } from "../../live/selectors.ts";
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
import { OutageButton } from "../faults/outage-buttons.tsx";
import { ClientDrawer } from "./client-drawer.tsx";
import { clientTableColumns, clientTestId } from "./client-columns.tsx";
import { ClientErrors } from "./client-errors.tsx";
import { HttpWriters } from "./http-writers.tsx";
import { useClientOrder } from "./use-client-order.ts";

/** The Clients page: the errors that clients received, Kafka connections by application, and the fault rules. */
export function ClientsPage() {
  const connections = useReported("connections", useLiveView("clients") || undefined);
  if (connections.state !== "unreported") return <Connections ready={connections.state === "known"} />;
  return (
    <Page title="Clients">
      <ClientErrors text="" showsNormal={false} />
      <Panel flush>
        <EmptyState icon={Cable} title="The clients of this cluster are unknown" testId="clients-unknown">
          {connections.reason} The members of each group are listed under{" "}
          <Link from="/c/$id" to="/c/$id/groups" className="link">
            Consumer groups
          </Link>
          .
        </EmptyState>
      </Panel>
    </Page>
  );
}

function Connections({ ready }: { ready: boolean }) {
  const isSecured = useUser() !== null;
  const omitted = useClientsInfo()?.omitted ?? 0;
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  const nodes = useRowKeys("cluster");
  const [search, change] = useViewState();
  const text = search["q"] ?? "";
  const broker = parseInteger(search["broker"], { min: 0, max: 2_147_483_647 });
  const rejectedOnly = search["refused"] === "1";
  const [application, showsOwn] = [search["app"], search["internal"] === "1"];
  const filter = { text: useDeferredValue(text), broker, rejectedOnly, application, showsOwn };
  const { isGrouped, ...table } = useClientOrder(filter);
  const columns = useMemo(() => {
    // Without security, every client is ANONYMOUS.
    const hidden = new Set([isGrouped ? "broker" : "connections", !isSecured && "principal"]);
    return clientTableColumns.filter(({ id }) => !hidden.has(id));
  }, [isGrouped, isSecured]);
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
          {ready && plural(table.keys.length, isGrouped ? "application" : "connection")}
          {application !== undefined && ` of ${application}`}
          {omitted > 0 && `, and ${formatInteger(omitted)} more connections that are not shown`}
        </span>
      }
      actions={
        <>
          <OutageButton />
          {injectButton("Inject a fault", "fault-inject")}
        </>
      }
    >
      {faults && <FaultRulesPanel faults={faults} />}
      <FilterBar clears={["q", "broker", "refused", "app"]}>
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
        <FilterSwitch label="Internal clients and normal errors" param="internal" testId="client-filter-internal" />
      </FilterBar>
      <ClientErrors text={text || (application ?? "")} showsNormal={showsOwn} />
      <Panel flush>
        {table.keys.length === 0 ? (
          <EmptyState
            icon={Cable}
            title={
              !ready
                ? "Loading clients"
                : isGrouped
                  ? "No Kafka clients connected"
                  : "No Kafka clients match this filter"
            }
            command={`kafka-topics.sh ${connectionOptions(servers)} --list`}
          >
            {ready && isGrouped ? "Kafka clients appear here as soon as they connect." : undefined}
          </EmptyState>
        ) : (
          <DataTable
            label="Clients"
            testId="client-table"
            columns={columns}
            {...table}
            rowTestId={clientTestId}
            selected={selected}
            onActivate={(key) => change(isGrouped ? { app: key } : { client: key }, { push: true })}
          />
        )}
      </Panel>
      {application === undefined && !rejectedOnly && <HttpWriters text={text} />}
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
