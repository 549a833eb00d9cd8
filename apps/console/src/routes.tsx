import { createRootRoute, createRoute, createRouter, Outlet, type RouteComponent } from "@tanstack/react-router";
import { BrokersPage } from "./features/brokers/brokers-page.tsx";
import { ClientsPage } from "./features/clients/clients-page.tsx";
import { EventsPage } from "./features/events/events-page.tsx";
import { GroupsPage } from "./features/groups/groups-page.tsx";
import { OverviewPage } from "./features/overview/overview-page.tsx";
import { QuorumPage } from "./features/quorum/quorum-page.tsx";
import { ToTheCluster } from "./features/start/to-the-cluster.tsx";
import { TopicsPage } from "./features/topics/topics-page.tsx";
import { NotFound } from "./shell/not-found.tsx";
import { laterPage, PageFault, PagePending } from "./shell/page-fault.tsx";
import { Shell } from "./shell/shell.tsx";
import { keepMoment } from "./shell/use-moment-of-address.ts";
import { root as basepath } from "./url/root.ts";
import { parseSearch, stringifySearch, textsOf } from "./url/search.ts";
import type { Search } from "./url/search.ts";

const LiveMapPage = laterPage(() => import("./features/live-map/live-map-page.tsx"), "LiveMapPage");
const TopicPage = laterPage(() => import("./features/topic/topic-page.tsx"), "TopicPage");
const MicroscopePage = laterPage(() => import("./features/microscope/microscope-page.tsx"), "MicroscopePage");
const GroupPage = laterPage(() => import("./features/group/group-page.tsx"), "GroupPage");
const QueuesPage = laterPage(() => import("./features/queues/queues-page.tsx"), "QueuesPage");
const QueuePage = laterPage(() => import("./features/queues/queue-page.tsx"), "QueuePage");
const SchemasPage = laterPage(() => import("./features/schemas/schemas-page.tsx"), "SchemasPage");
const SubjectPage = laterPage(() => import("./features/schemas/subject-page.tsx"), "SubjectPage");
const TransactionsPage = laterPage(() => import("./features/transactions/transactions-page.tsx"), "TransactionsPage");
const ConnectorsPage = laterPage(() => import("./features/connect/connectors-page.tsx"), "ConnectorsPage");
const StreamsPage = laterPage(() => import("./features/streams/streams-page.tsx"), "StreamsPage");
const ApplicationPage = laterPage(() => import("./features/streams/application-page.tsx"), "ApplicationPage");
const SqlPage = laterPage(() => import("./features/sql/sql-page.tsx"), "SqlPage");
const ReassignPage = laterPage(() => import("./features/reassign/reassign-page.tsx"), "ReassignPage");
const LabPage = laterPage(() => import("./features/lab/lab-page.tsx"), "LabPage");
const ActionsPage = laterPage(() => import("./features/actions/actions-page.tsx"), "ActionsPage");
const SecurityPage = laterPage(() => import("./features/security/security-page.tsx"), "SecurityPage");
const SettingsPage = laterPage(() => import("./features/settings/settings-page.tsx"), "SettingsPage");

/** All pages are under /c/:id, so that they cannot collide with API routes such as /topics. */
const root = createRootRoute({ component: Outlet, notFoundComponent: NotFound });
const start = createRoute({ getParentRoute: () => root, path: "/", component: ToTheCluster });
const cluster = createRoute({
  getParentRoute: () => root,
  path: "/c/$id",
  component: Shell,
  validateSearch: (search: Record<string, unknown>): Search => textsOf(search),
  search: { middlewares: [keepMoment] },
});

function page<Path extends string>(path: Path, component: RouteComponent) {
  return createRoute({ getParentRoute: () => cluster, path, component });
}

export const router = createRouter({
  routeTree: root.addChildren([
    start,
    cluster.addChildren([
      page("/", OverviewPage),
      page("/live", LiveMapPage),
      page("/topics", TopicsPage),
      page("/topics/$topic", TopicPage),
      page("/topics/$topic/p/$partition", MicroscopePage),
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
  defaultErrorComponent: PageFault,
  scrollRestoration: false,
});

declare module "@tanstack/react-router" {
  interface Register {
    router: typeof router;
  }
}
