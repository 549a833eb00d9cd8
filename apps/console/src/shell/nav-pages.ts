import type { LucideIcon } from "lucide-react";
import {
  Activity,
  Boxes,
  Cable,
  FlaskConical,
  Gauge,
  ListTodo,
  Plug,
  Server,
  Shield,
  SquareTerminal,
  UsersRound,
  Waypoints,
  Workflow,
} from "lucide-react";
import { root } from "../url/root.ts";

interface NavPage {
  readonly to:
    | "/c/$id"
    | "/c/$id/flow"
    | "/c/$id/live"
    | "/c/$id/events"
    | "/c/$id/topics"
    | "/c/$id/groups"
    | "/c/$id/queues"
    | "/c/$id/transactions"
    | "/c/$id/connectors"
    | "/c/$id/streams"
    | "/c/$id/sql"
    | "/c/$id/schemas"
    | "/c/$id/brokers"
    | "/c/$id/quorum"
    | "/c/$id/reassignments"
    | "/c/$id/clients"
    | "/c/$id/lab"
    | "/c/$id/actions"
    | "/c/$id/security"
    | "/c/$id/settings";
  /** Part of the link's test id. */
  readonly name: string;
  readonly label: string;
  /** Other terms by which the command palette finds the page. */
  readonly keywords: string;
  /** The keyboard shortcut is `g`, then this key. */
  readonly chord: string;
}

export interface NavItem extends NavPage {
  readonly icon: LucideIcon;
  /** Related pages, which are tabs beside this one instead of links in the sidebar. */
  readonly tabs?: readonly NavPage[];
}

/** The sidebar. It must fit a window of 800 px, so a new page usually becomes a tab. */
export const navSections: readonly { readonly group: string; readonly items: readonly NavItem[] }[] = [
  {
    group: "Monitor",
    items: [
      {
        to: "/c/$id",
        name: "overview",
        label: "Overview",
        keywords:
          "health, problems, status, dashboard, metrics, throughput, under-replicated partitions, urp, offline partitions, home",
        icon: Gauge,
        chord: "o",
      },
      {
        to: "/c/$id/flow",
        name: "flow",
        label: "Data flow",
        keywords: "pipeline, graph, lineage, upstream, downstream",
        icon: Waypoints,
        chord: "f",
      },
      {
        to: "/c/$id/events",
        name: "events",
        label: "Events",
        keywords: "timeline, history, elections",
        icon: Activity,
        chord: "e",
        tabs: [
          {
            to: "/c/$id/actions",
            name: "actions",
            label: "Audit log",
            keywords: "actions, changes, history",
            chord: "a",
          },
        ],
      },
    ],
  },
  {
    group: "Data",
    items: [
      {
        to: "/c/$id/topics",
        name: "topics",
        label: "Topics",
        keywords: "messages, records, produce, consume, import, partitions, retention, config",
        icon: Boxes,
        chord: "t",
        tabs: [
          {
            to: "/c/$id/schemas",
            name: "schemas",
            label: "Schemas",
            keywords: "schema registry, subjects, avro, protobuf, json schema, compatibility",
            chord: "s",
          },
        ],
      },
      {
        to: "/c/$id/groups",
        name: "groups",
        label: "Consumer groups",
        keywords: "offsets, reset offsets, rebalance, members",
        icon: UsersRound,
        chord: "g",
      },
      {
        to: "/c/$id/queues",
        name: "queues",
        label: "Queues",
        keywords: "share groups, jobs, workers, dead jobs, redrive, kip-932",
        icon: ListTodo,
        chord: "j",
      },
      {
        to: "/c/$id/connectors",
        name: "connectors",
        label: "Connectors",
        keywords: "kafka connect, source, sink, cdc, dead letter queue, dlq, tasks, smt",
        icon: Plug,
        chord: "n",
      },
      {
        to: "/c/$id/streams",
        name: "streams",
        label: "Streams",
        keywords: "kafka streams, stream processing, applications, topology, state stores, dropped records",
        icon: Workflow,
        chord: "p",
      },
      {
        to: "/c/$id/sql",
        name: "sql",
        label: "SQL",
        keywords: "ksql, ksqldb, select, editor, persistent queries, materialized views",
        icon: SquareTerminal,
        chord: "k",
      },
    ],
  },
  {
    group: "Operate",
    items: [
      {
        to: "/c/$id/brokers",
        name: "brokers",
        label: "Brokers",
        keywords: "nodes, disk, processes",
        icon: Server,
        chord: "b",
        tabs: [
          {
            to: "/c/$id/quorum",
            name: "quorum",
            label: "Quorum",
            keywords: "kraft, controllers, raft, metadata log",
            chord: "q",
          },
          {
            to: "/c/$id/reassignments",
            name: "reassign",
            label: "Reassign",
            keywords: "reassignment, balance, move partitions, replication factor, throttle",
            chord: "r",
          },
        ],
      },
      {
        to: "/c/$id/clients",
        name: "clients",
        label: "Clients",
        keywords: "connections, producers, consumers, client metrics",
        icon: Cable,
        chord: "c",
        tabs: [
          {
            to: "/c/$id/transactions",
            name: "transactions",
            label: "Transactions",
            keywords: "exactly once, eos, hanging, last stable offset, lso",
            chord: "x",
          },
        ],
      },
      {
        to: "/c/$id/lab",
        name: "lab",
        label: "Lab",
        keywords: "chaos, outage, failure scenarios, fault injection, delivery semantics",
        icon: FlaskConical,
        chord: "l",
      },
      {
        to: "/c/$id/security",
        name: "security",
        label: "Security",
        keywords: "users, acls, permissions, roles, api tokens, passwords, check access, denials, authorization",
        icon: Shield,
        chord: "u",
      },
    ],
  },
];

export const navItems: readonly NavItem[] = navSections.flatMap(({ items }) => items);

export function pagesOf(item: NavItem): readonly NavPage[] {
  return [item, ...(item.tabs ?? [])];
}

/** Every page, and the map view of Overview, for the command palette and the shortcuts. */
export const navPages: readonly NavPage[] = navItems.flatMap(pagesOf).concat({
  to: "/c/$id/live",
  name: "live-map",
  label: "Live map",
  keywords: "replicas, replication, isr, leaders, high watermark, partitions, replica lag",
  chord: "m",
});

/** Pages the gateway serves beside the console. */
export const manuals: readonly (Pick<NavPage, "label" | "keywords"> & { readonly href: string })[] = [
  { href: `${root}/docs`, label: "Manual", keywords: "docs, documentation, help" },
  {
    href: `${root}/docs/api`,

    label: "HTTP API",
    keywords: "rest, openapi, swagger, curl",
  },
];
