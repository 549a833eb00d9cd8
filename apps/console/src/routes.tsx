import {
  createRootRoute,
  createRoute,
  createRouter,
  Outlet,
  redirect,
  type RouteComponent,
} from "@tanstack/react-router";
import { GroupsPage } from "./features/groups/groups-page.tsx";
import { OverviewPage } from "./features/overview/overview-page.tsx";
import { ClusterRedirect } from "./features/start/cluster-redirect.tsx";
import { TopicsPage } from "./features/topics/topics-page.tsx";
import { NotFound } from "./shell/not-found.tsx";
import { lazyPage, PageError, PagePending } from "./shell/page-error.tsx";
import { Shell } from "./shell/shell.tsx";
import { preservePointInTime } from "./shell/use-url-point-in-time.ts";
import { dottedNames } from "./url/path-name.ts";
import { root as basepath } from "./url/root.ts";
import { parseSearch, stringifySearch, nonEmptyStrings } from "./url/search.ts";
import type { Search } from "./url/search.ts";

const FlowPage = lazyPage(() => import("./features/flow/flow-page.tsx"), "FlowPage");
const TopicPage = lazyPage(() => import("./features/topic/topic-page.tsx"), "TopicPage");
const PartitionPage = lazyPage(() => import("./features/partition/partition-page.tsx"), "PartitionPage");
const GroupPage = lazyPage(() => import("./features/group/group-page.tsx"), "GroupPage");
const QueuesPage = lazyPage(() => import("./features/queues/queues-page.tsx"), "QueuesPage");
const QueuePage = lazyPage(() => import("./features/queues/queue-page.tsx"), "QueuePage");
const SchemasPage = lazyPage(() => import("./features/schemas/schemas-page.tsx"), "SchemasPage");
const SubjectPage = lazyPage(() => import("./features/schemas/subject-page.tsx"), "SubjectPage");
const TransactionsPage = lazyPage(() => import("./features/transactions/transactions-page.tsx"), "TransactionsPage");
const ConnectorsPage = lazyPage(() => import("./features/connect/connectors-page.tsx"), "ConnectorsPage");
const StreamsPage = lazyPage(() => import("./features/streams/streams-page.tsx"), "StreamsPage");
const ApplicationPage = lazyPage(() => import("./features/streams/application-page.tsx"), "ApplicationPage");
const SqlPage = lazyPage(() => import("./features/sql/sql-page.tsx"), "SqlPage");
const BrokersPage = lazyPage(() => import("./features/brokers/brokers-page.tsx"), "BrokersPage");
const ReassignPage = lazyPage(() => import("./features/reassign/reassign-page.tsx"), "ReassignPage");
const ClientsPage = lazyPage(() => import("./features/clients/clients-page.tsx"), "ClientsPage");
const QuorumPage = lazyPage(() => import("./features/quorum/quorum-page.tsx"), "QuorumPage");
const EventsPage = lazyPage(() => import("./features/events/events-page.tsx"), "EventsPage");
const LabPage = lazyPage(() => import("./features/lab/lab-page.tsx"), "LabPage");
const ActionsPage = lazyPage(() => import("./features/actions/actions-page.tsx"), "ActionsPage");
const SecurityPage = lazyPage(() => import("./features/security/security-page.tsx"), "SecurityPage");
const SettingsPage = lazyPage(() => import("./features/settings/settings-page.tsx"), "SettingsPage");

/** All pages are under /c/:id, so that they cannot collide with API routes such as /topics. */
const root = createRootRoute({ component: Outlet, notFoundComponent: NotFound });
const start = createRoute({ getParentRoute: () => root, path: "/", component: ClusterRedirect });
const cluster = createRoute({
  getParentRoute: () => root,
  path: "/c/$id",
  component: Shell,
  validateSearch: (search: Record<string, unknown>): Search => nonEmptyStrings(search),
  search: { middlewares: [preservePointInTime] },
});

function page<Path extends string>(path: Path, component: RouteComponent) {
  // The router cannot check a parser against a generic path. This one keeps the types that it infers from the path.
  const dots: object = { params: dottedNames };
  return createRoute({ getParentRoute: () => cluster, path, component, ...dots });
}

/** The Live map had a page, and a tab on each topic. Their addresses keep working. */
function redirectToMap(id: string, search: Search): void {
  redirect({ to: "/c/$id", params: { id }, search: { ...search, view: "map" }, replace: true, throw: true });
}

const formerLiveMap = createRoute({
  getParentRoute: () => cluster,
  path: "/live",
  beforeLoad: ({ params, search }) => redirectToMap(params.id, search),
});
const topic = createRoute({
  getParentRoute: () => cluster,
  path: "/topics/$topic",
  component: TopicPage,
  beforeLoad: ({ params, search: { tab, ...search } }) => {
    if (tab === "map") redirectToMap(params.id, { ...search, q: params.topic });
  },
});

export const router = createRouter({
  routeTree: root.addChildren([
    start,
    cluster.addChildren([
      page("/", OverviewPage),
      formerLiveMap,
      page("/flow", FlowPage),
      page("/topics", TopicsPage),
      topic,
      page("/topics/$topic/p/$partition", PartitionPage),
      page("/groups", GroupsPage),
      page("/groups/$group", GroupPage),
      page("/queues", QueuesPage),
      page("/queues/$queue", QueuePage),
      page("/transactions", TransactionsPage),
      page("/connectors", ConnectorsPage),
      page("/streams", StreamsPage),
      page("/streams/$application", ApplicationPage),
      page("/sql", SqlPage),
      page("/schemas", SchemasPage),
      page("/schemas/$subject", SubjectPage),
      page("/clients", ClientsPage),
      page("/brokers", BrokersPage),
      page("/brokers/$broker", BrokersPage),
      page("/quorum", QuorumPage),
      page("/reassignments", ReassignPage),
      page("/events", EventsPage),
      page("/lab", LabPage),
      page("/actions", ActionsPage),
      page("/security", SecurityPage),
      page("/settings", SettingsPage),
    ]),
  ]),
  basepath: basepath || "/",
  parseSearch,
  stringifySearch,
  defaultPreload: "intent",
  defaultPendingComponent: PagePending,
  defaultPendingMs: 500,
  defaultErrorComponent: PageError,
  scrollRestoration: false,
});

declare module "@tanstack/react-router" {
  interface Register {
    router: typeof router;
  }
}
