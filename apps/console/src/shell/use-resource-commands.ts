import { useQuery } from "@tanstack/react-query";
import { type LinkOptions, useNavigate } from "@tanstack/react-router";
import { type ApiTokenRow, clientColumns, type FlowGraph, type FlowKind, type UserRow } from "@vitrine/api";
import { isHiddenGroup } from "@vitrine/core";
import { useMemo } from "react";
import { DESCRIBE_CLUSTER } from "../access/permission.ts";
import { useDenial, useUser } from "../access/use-access.ts";
import type { SqlCatalog } from "../features/sql/catalog.ts";
import { topicQuerySearch } from "../features/sql/topic-query.ts";
import { useLiveView, useRowKeys, useRows } from "../live/selectors.ts";
import { liveHttp } from "../rest/http.ts";
import { useClusterId } from "./cluster-id.ts";
import type { Command } from "./command-rank.ts";
import { resourceLink } from "./resource-link.tsx";

/** The nodes of the data-flow graph that the palette has no other source for. */
const flowLabels: Partial<Record<FlowKind, string>> = {
  connector: "connector",
  query: "SQL query",
  producer: "producer",
};

const SQL_COMMAND_TOPIC = /^_vitrine-sql-.+-commands$/;
const ALL = "?limit=10000";

/** Reads a route each time the palette opens. */
function useReply<Reply>(path: string, enabled = true) {
  return useQuery({
    queryKey: ["palette", path],
    queryFn: ({ signal }) => liveHttp.json<Reply>("GET", path, { signal }),
    enabled,
    gcTime: 0,
    retry: false,
  });
}

/**
 * The palette's entries for the resources that the shell does not subscribe to, and a note if some are missing. It
 * requests only what the user may read, and nothing that would start an idle service.
 */
export function useResourceCommands(): { readonly commands: readonly Command[]; readonly note: string | null } {
  const id = useClusterId();
  const navigate = useNavigate();
  const isSecured = useUser() !== null;
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  useLiveView("transactions");
  useLiveView(seesCluster ? "clients" : null);
  const transactions = useRowKeys("transactions");
  const connections = useRows("clients");
  const flow = useReply<FlowGraph>("/cluster/flow?http_names=true");
  // Once its command topic exists, the SQL service starts with the cluster.
  const runsSql =
    useRowKeys("topics").some((topic) => SQL_COMMAND_TOPIC.test(topic)) ||
    flow.data?.nodes.some(({ kind }) => kind === "query") === true;
  const catalog = useReply<SqlCatalog>("/sql/catalog", runsSql);
  const subjects = useReply<{ data: { subject: string }[] }>(`/schema-subjects${ALL}`);
  const users = useReply<{ data: UserRow[] }>(`/users${ALL}`, isSecured && seesCluster);
  const tokens = useReply<{ data: ApiTokenRow[] }>(`/tokens${ALL}`, isSecured);

  const commands = useMemo(() => {
    const found = new Map<string, Command>();
    const add = (group: string, label: string, route: LinkOptions) => {
      const key = `${group} ${label}`;
      // A SQL query's clients and transactions are named after its group.
      const isInternal = isHiddenGroup(label);
      if (label !== "")
        found.set(key, { id: key, label, group, keywords: key, isInternal, run: () => void navigate(route) });
    };
    const params = { id };
    for (const { kind, name } of flow.data?.nodes ?? []) {
      const group = flowLabels[kind];
      if (group !== undefined) add(group, name, resourceLink(id, { type: kind, name }));
    }
    for (const { kind, name } of catalog.data?.sources ?? [])
      add(`SQL ${kind.toLowerCase()}`, name, { to: "/c/$id/sql", params, search: topicQuerySearch(name) });
    for (const { subject } of subjects.data?.data ?? [])
      add("schema subject", subject, { to: "/c/$id/schemas/$subject", params: { id, subject } });
    for (const name of transactions) add("transaction", name, { to: "/c/$id/transactions", params });
    for (const q of connections.map((row) => clientColumns.get(row, "client_id")))
      add("client", q, { to: "/c/$id/clients", params, search: { q } });
    for (const { name } of users.data?.data ?? [])
      add("user", name, { to: "/c/$id/security", params, search: { tab: "users", q: name } });
    for (const { name } of tokens.data?.data ?? [])
      add("API token", name, { to: "/c/$id/security", params, search: { tab: "tokens" } });
    return [...found.values()];
  }, [id, navigate, flow.data, catalog.data, subjects.data, users.data, tokens.data, transactions, connections]);

  const reads = Object.entries({
    "connectors and queries": flow,
    "SQL streams and tables": catalog,
    subjects,
    users,
    tokens,
  });
  if (reads.some(([, read]) => read.isLoading)) return { commands, note: "Still loading some resources." };
  const failed = reads.filter(([, read]) => read.isError).map(([what]) => what);
  return { commands, note: failed.length === 0 ? null : `Could not load: ${failed.join(", ")}.` };
}
