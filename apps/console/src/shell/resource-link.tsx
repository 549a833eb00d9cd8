import { Link, linkOptions } from "@tanstack/react-router";
import type { FlowKind, ProblemResource } from "@vitrine/api";
import type { HTMLAttributes } from "react";
import { useClusterId } from "./cluster-id.ts";

/** The subject of a problem, or a node of the data-flow graph. */
interface Resource {
  readonly type: ProblemResource["type"] | FlowKind;
  readonly name: string;
}

/** The page that shows a resource of cluster `id`, as options for `Link` or `navigate`. */
export function resourceLink(id: string, { type, name }: Resource) {
  switch (type) {
    case "cluster":
      return linkOptions({ to: "/c/$id/brokers", params: { id } });
    case "broker":
      return linkOptions({ to: "/c/$id/brokers/$broker", params: { id, broker: name } });
    case "controller":
      return linkOptions({ to: "/c/$id/quorum", params: { id } });
    case "service":
      if (name === "ksql") return linkOptions({ to: "/c/$id/sql", params: { id }, search: { tab: "queries" } });
      return linkOptions({ to: name === "connect" ? "/c/$id/connectors" : "/c/$id/schemas", params: { id } });
    case "topic":
      return linkOptions({ to: "/c/$id/topics/$topic", params: { id, topic: name } });
    case "group":
      return linkOptions({ to: "/c/$id/groups/$group", params: { id, group: name } });
    case "queue":
      return linkOptions({ to: "/c/$id/queues/$queue", params: { id, queue: name } });
    case "transaction":
      return linkOptions({ to: "/c/$id/transactions", params: { id } });
    case "connector":
      return linkOptions({ to: "/c/$id/connectors", params: { id }, search: { connector: name } });
    case "query":
      return linkOptions({ to: "/c/$id/sql", params: { id }, search: { tab: "queries", query: name } });
    case "streams":
      return linkOptions({ to: "/c/$id/streams/$application", params: { id, application: name } });
    // These have no page of their own: the Clients page lists only open Kafka connections.
    case "producer":
    case "reader":
    case "subscribers": {
      const node = `${type}:${name}`;
      return linkOptions({ to: "/c/$id/flow", params: { id }, search: { focus: node, node } });
    }
  }
}

/** A link to a resource's page. Its text defaults to the resource's name. */
export function ResourceLink({
  resource,
  children = resource.name,
  ...link
}: Omit<HTMLAttributes<HTMLAnchorElement>, "resource"> & { resource: Resource }) {
  return (
    <Link {...resourceLink(useClusterId(), resource)} {...link}>
      {children}
    </Link>
  );
}
