import type { FlowGraph } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { type ReactNode, useMemo, useRef } from "react";
import { plural } from "../../format/numbers.ts";
import { useDataState } from "../../live/data-state.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useLiveView } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { classNames } from "../../ui/class-names.ts";
import { useWidth } from "../../ui/use-width.ts";
import { useFlow } from "../flow/use-flow.ts";
import { describeFailover } from "../live-map/failover-text.ts";
import { AddBrokerButton } from "../scaling/scaling-controls.tsx";
import { BrokerGrid, topicPort } from "./broker-grid.tsx";
import { ClientCards, clientPort } from "./client-cards.tsx";
import { type ClientColumn, recordsPerDot } from "./selection.ts";
import { useClients, useDrawnTopics, useLiveRates } from "./use-picture.ts";
import { type Wire, Wires } from "./wires.tsx";

const BROKERS_DRAWN = 9;
/** The width that the clients and topics need beside the brokers, and that each broker needs. */
const BESIDE_PX = { clients: 478, broker: 164 } as const;

/** A live drawing of the cluster: producers, the brokers with their replicas, and consumers. */
export default function ClusterPicture({ actions }: { actions: ReactNode }) {
  const hasTopics = useLiveView("topics");
  const all = useBrokerIds();
  const offline = useOfflineNodes();
  const isHistorical = usePointInTime() !== null;
  const brokers = useMemo(
    () =>
      all
        .map(Number)
        .toSorted((a, b) => Number(offline.has(b)) - Number(offline.has(a)))
        .slice(0, BROKERS_DRAWN)
        .toSorted((a, b) => a - b),
    [all, offline],
  );
  return (
    <section aria-label="Cluster" className="panel min-w-0" data-testid="cluster-picture">
      <header className="flex min-h-10 flex-wrap items-center gap-x-4 border-b border-line px-4 py-1">
        <h2 className="panel-title">Cluster</h2>
        <ActiveController />
        <span className="ml-auto flex flex-wrap items-center gap-2 py-1">
          <AddBrokerButton />
          {actions}
        </span>
      </header>
      <div className="rounded-b-lg bg-raised p-2 sm:px-4 sm:pt-3">
        {!hasTopics || brokers.length === 0 ? (
          <p className="grid h-48 place-items-center text-ink-3">Loading the cluster.</p>
        ) : isHistorical ? (
          <WithoutClients brokers={brokers} />
        ) : (
          <WithClients brokers={brokers} />
        )}
        {all.length > brokers.length && (
          <Link from="/c/$id" to="/c/$id/brokers" className="link inline-block py-1 text-xs">
            {plural(all.length - brokers.length, "more broker")}
          </Link>
        )}
      </div>
    </section>
  );
}

/** The headline above the picture states the health, including a lost quorum, so the picture does not repeat it. */
function ActiveController() {
  const info = useClusterInfo();
  if (info === null || !info.quorum.has || info.quorum.unknown || info.controller < 0) return null;
  return (
    <Link
      from="/c/$id"
      to="/c/$id/quorum"
      className="live-value text-xs leading-6 text-ink-3 hover:underline max-sm:hidden"
      data-testid="indicator-controller"
    >
      Active controller: node {info.controller}
    </Link>
  );
}

function WithoutClients({ brokers }: { brokers: readonly number[] }) {
  return <BrokerGrid brokers={brokers} topics={useDrawnTopics()} />;
}

function WithClients({ brokers }: { brokers: readonly number[] }) {
  const ref = useRef<HTMLDivElement>(null);
  const isBeside = useWidth(ref, 1_100) >= BESIDE_PX.clients + Math.max(3, brokers.length) * BESIDE_PX.broker;
  const flow = useFlow({});
  const graph = useLiveRates(flow.last?.data);
  const topics = useDrawnTopics(graph);
  const isLive = useDataState() === "live";
  const producers = useClients(graph, "producers", topics.names);
  const consumers = useClients(graph, "consumers", topics.names);
  const wires = isBeside ? wiresByTopic(producers, consumers) : totalWires(graph);
  const highestRate = Math.max(0, ...wires.map(({ rate }) => rate ?? 0));
  const perDot = recordsPerDot(highestRate);
  const absent = flow.error === null ? "loading" : "failed";
  return (
    <>
      <div
        ref={ref}
        className={classNames(
          "relative grid",
          isBeside
            ? "grid-cols-[minmax(7.5rem,1fr)_minmax(39.5rem,5.6fr)_minmax(9.25rem,1.2fr)] gap-x-[clamp(2.125rem,10%_-_4rem,6rem)]"
            : "grid-cols-1 gap-y-7",
        )}
      >
        <ClientCards side="producers" column={producers ?? absent} isBeside={isBeside} />
        <BrokerGrid brokers={brokers} topics={topics} />
        <ClientCards side="consumers" column={consumers ?? absent} isBeside={isBeside} />
        <Wires
          wires={wires}
          direction={isBeside ? "right" : "down"}
          recordsPerDot={perDot}
          isMoving={isLive && !flow.isStale}
        />
      </div>
      <div className="mt-2 flex min-h-6 flex-wrap items-center gap-x-4 text-xs text-ink-3">
        <CurrentFailover />
        <span className="ml-auto">
          {flow.isStale && flow.last !== null
            ? "Producers and consumers are out of date"
            : highestRate > 0 && `Rates are recent averages. 1 dot is about ${plural(perDot, "record")}`}
        </span>
        <Link from="/c/$id" to="/c/$id" search={{ view: "map" }} className="link py-1">
          All partitions
        </Link>
      </div>
    </>
  );
}

function wiresByTopic(producers: ClientColumn | null, consumers: ClientColumn | null): Wire[] {
  return [
    ...(producers?.clients ?? []).flatMap((client) =>
      Array.from(client.rates, ([topic, rate]) => ({
        from: clientPort("producers", client),
        to: topicPort(topic),
        rate,
      })),
    ),
    ...(consumers?.clients ?? []).flatMap((client) =>
      Array.from(client.rates, ([topic, rate]) => ({
        from: topicPort(topic),
        to: clientPort("consumers", client),
        rate,
      })),
    ),
  ];
}

/** One wire into the brokers and one out of them, for a picture that is too narrow for more. */
function totalWires(graph: FlowGraph | undefined): Wire[] {
  const { nodes = [], edges = [] } = graph ?? {};
  const sum = (items: readonly { rate?: number | null }[]) => items.reduce((total, { rate }) => total + (rate ?? 0), 0);
  return [
    { from: "producers", to: "brokers", rate: sum(nodes) },
    { from: "brokers", to: "consumers", rate: sum(edges.filter(({ kind }) => kind === "read")) },
  ];
}

/** What happened to the leaders of the broker that failed last, while it is unavailable. */
function CurrentFailover() {
  const failover = useClusterInfo()?.failover;
  if (!failover || failover.ended) return null;
  return (
    <span className="font-medium text-ink" data-testid="picture-outage">
      {describeFailover(failover, "user")}
    </span>
  );
}
