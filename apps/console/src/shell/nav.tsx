import { Link } from "@tanstack/react-router";
import type { LucideIcon } from "lucide-react";
import {
  Activity,
  ArrowLeftRight,
  BookOpen,
  Boxes,
  Braces,
  Cable,
  FileCode2,
  FlaskConical,
  Gauge,
  Map as MapIcon,
  History,
  ListTodo,
  Plug,
  Server,
  Settings,
  Shield,
  Shuffle,
  SquareTerminal,
  UsersRound,
  Vote,
  Workflow,
} from "lucide-react";
import { root } from "../url/root.ts";
import { useClusterId } from "./cluster-id.ts";

interface NavItem {
  readonly to:
    | "/c/$id"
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
  readonly icon: LucideIcon;
  /** The keyboard shortcut is `g`, then this key. */
  readonly chord: string;
  readonly exact?: boolean;
}

/** The console's pages in navigation order. The command palette and the shortcuts use the same list. */
export const navSections: readonly { readonly group: string; readonly items: readonly NavItem[] }[] = [
  {
    group: "Monitor",
    items: [
      {
        to: "/c/$id",
        name: "overview",
        label: "Overview",
        keywords:
          "health, status, dashboard, metrics, throughput, under-replicated partitions, urp, offline partitions, home",
        icon: Gauge,
        chord: "o",
        exact: true,
      },
      {
        to: "/c/$id/live",
        name: "live-map",
        label: "Live map",
        keywords: "replicas, replication, isr, leaders, high watermark, partitions, replica lag",
        icon: MapIcon,
        chord: "m",
      },
      {
        to: "/c/$id/events",
        name: "events",
        label: "Events",
        keywords: "timeline, history, elections",
        icon: Activity,
        chord: "e",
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
        to: "/c/$id/transactions",
        name: "transactions",
        label: "Transactions",
        keywords: "exactly once, eos, hanging, last stable offset, lso",
        icon: ArrowLeftRight,
        chord: "x",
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
      {
        to: "/c/$id/schemas",
        name: "schemas",
        label: "Schemas",
        keywords: "schema registry, subjects, avro, protobuf, json schema, compatibility",
        icon: FileCode2,
        chord: "s",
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
      },
      {
        to: "/c/$id/reassignments",
        name: "reassign",
        label: "Reassign",
        keywords: "reassignment, balance, move partitions, replication factor, throttle",
        icon: Shuffle,
        chord: "r",
      },
      {
        to: "/c/$id/quorum",
        name: "quorum",
        label: "Quorum",
        keywords: "kraft, controllers, raft, metadata log",
        icon: Vote,
        chord: "q",
      },
      {
        to: "/c/$id/clients",
        name: "clients",
        label: "Clients",
        keywords: "connections, producers, consumers, client metrics",
        icon: Cable,
        chord: "c",
      },
      {
        to: "/c/$id/lab",
        name: "lab",
        label: "Lab",
        keywords: "chaos, failure scenarios, fault injection",
        icon: FlaskConical,
        chord: "l",
      },
      {
        to: "/c/$id/actions",
        name: "actions",
        label: "Audit log",
        keywords: "actions, changes, history",
        icon: History,
        chord: "a",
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

/** Pages the gateway serves beside the console. */
export const manuals: readonly (Pick<NavItem, "name" | "label" | "keywords" | "icon"> & { readonly href: string })[] = [
  { href: `${root}/docs`, name: "manual", label: "Manual", keywords: "docs, documentation, help", icon: BookOpen },
  {
    href: `${root}/docs/api`,
    name: "http-api",
    label: "HTTP API",
    keywords: "rest, openapi, swagger, curl",
    icon: Braces,
  },
];

const item =
  "flex h-7.5 items-center gap-2.5 rounded-md px-2.5 text-sm text-ink-2 transition-colors hover:bg-hover hover:text-ink aria-[current=page]:bg-selected aria-[current=page]:font-medium aria-[current=page]:text-accent";

/** The left navigation. */
export function Nav({ onNavigate }: { onNavigate?: () => void }) {
  const id = useClusterId();
  return (
    <nav aria-label="Console" className="flex h-full flex-col gap-4 overflow-y-auto p-3">
      {navSections.map((section) => (
        <div key={section.group}>
          <h2 className="px-2.5 pb-1 text-2xs font-medium tracking-wide text-ink-3">{section.group}</h2>
          <ul className="flex flex-col gap-px">
            {section.items.map(({ to, name, label, icon: Icon, exact }) => (
              <li key={to}>
                <Link
                  to={to}
                  params={{ id }}
                  activeOptions={{ exact: exact ?? false, includeSearch: false }}
                  className={item}
                  data-testid={`nav-${name}`}
                  {...(onNavigate ? { onClick: onNavigate } : {})}
                >
                  <Icon aria-hidden size={16} strokeWidth={1.9} />
                  {label}
                </Link>
              </li>
            ))}
          </ul>
        </div>
      ))}
      <div className="mt-auto">
        <h2 className="px-2.5 pb-1 text-2xs font-medium tracking-wide text-ink-3">More</h2>
        <ul className="flex flex-col gap-px">
          {manuals.map(({ href, name, label, icon: Icon }) => (
            <li key={href}>
              <a href={href} className={item} data-testid={`nav-${name}`}>
                <Icon aria-hidden size={16} strokeWidth={1.9} />
                {label}
              </a>
            </li>
          ))}
          <li>
            <Link
              to="/c/$id/settings"
              params={{ id }}
              className={item}
              data-testid="nav-settings"
              {...(onNavigate ? { onClick: onNavigate } : {})}
            >
              <Settings aria-hidden size={16} strokeWidth={1.9} />
              Settings
            </Link>
          </li>
        </ul>
      </div>
    </nav>
  );
}
