import { nodeColumns } from "@vitrine/api";
import { type AclOperation, isHiddenGroup } from "@vitrine/core";
import { useNavigate } from "@tanstack/react-router";
import { CornerDownLeft } from "lucide-react";
import { Dialog as Radix } from "radix-ui";
import type { KeyboardEvent } from "react";
import { lazy, Suspense, useDeferredValue, useEffect, useMemo, useRef, useState } from "react";
import { toast } from "sonner";
import { ADMINISTRATOR, denialReason, onTopic } from "../access/permission.ts";
import { useAllows, useCreateTopicRequirement } from "../access/use-access.ts";
import { useReadOnlyReason } from "../clusters/read-only.tsx";
import { isCurrentCluster, sameSectionUrl, useClusters } from "../clusters/use-clusters.ts";
import type { ProcessRequest } from "../features/brokers/process-dialog.tsx";
import { actionButtons, actionsShown, actionDisabledReason } from "../features/brokers/process-actions.ts";
import { useStartTraffic } from "../features/demo/use-start-traffic.ts";
import { useQueueCommands } from "../features/queues/use-queue-commands.ts";
import { topicQuerySearch } from "../features/sql/topic-query.ts";
import { isHidden } from "../features/topics/hidden-topics.ts";
import { connection } from "../live/connection.ts";
import { useClusterInfo, useRowKeys } from "../live/selectors.ts";
import { liveStore } from "../live/store.ts";
import { demoTraffic, trafficRequirement, trafficStore } from "../live/demo-traffic.ts";
import { LISTED_SERVERS_MAX, useBootstrapServers } from "../nodes/bootstrap-servers.ts";
import { useBrokerIds } from "../nodes/broker-ids.ts";
import { setPreferences } from "../prefs/preferences.ts";
import { processKind } from "../rest/processes.ts";
import { classNames } from "../ui/class-names.ts";
import { ModalContent } from "../ui/modal-content.tsx";
import type { Search } from "../url/search.ts";
import { useClusterId } from "./cluster-id.ts";
import { rankCommands } from "./command-rank.ts";
import type { Command } from "./command-rank.ts";
import { manuals, navPages } from "./nav-pages.ts";
import { useResourceCommands } from "./use-resource-commands.ts";

// The palette is part of the first visit, which does not need this dialog.
const ProcessDialog = lazy(async () => ({
  default: (await import("../features/brokers/process-dialog.tsx")).ProcessDialog,
}));

/** The command palette (Ctrl/Cmd K): finds pages, resources and commands. */
export function Palette({ open, onClose }: { open: boolean; onClose: () => void }) {
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  return (
    <>
      <Radix.Root open={open} onOpenChange={(next) => !next && onClose()}>
        <Radix.Portal>
          <Radix.Overlay className="fixed inset-0 z-40 bg-[var(--scrim)]" />
          <ModalContent
            aria-describedby={undefined}
            data-testid="palette"
            className="fixed top-[12vh] left-1/2 z-40 w-[calc(100vw-1.5rem)] max-w-xl -translate-x-1/2 overflow-hidden rounded-xl border border-line bg-surface shadow-[var(--shadow-lg)]"
          >
            <Radix.Title className="sr-only">Search and commands</Radix.Title>
            <PaletteBody onClose={onClose} onAction={setRequest} />
          </ModalContent>
        </Radix.Portal>
      </Radix.Root>
      <Suspense>{request && <ProcessDialog request={request} onClose={() => setRequest(null)} />}</Suspense>
    </>
  );
}

const shownMax = 12;

function PaletteBody({ onClose, onAction }: { onClose: () => void; onAction: (request: ProcessRequest) => void }) {
  const [text, setText] = useState("");
  const query = useDeferredValue(text);
  const [active, setActive] = useState(0);
  const listRef = useRef<HTMLUListElement>(null);
  const pages = useNavigationCommands();
  const processCommands = useProcessCommands(onAction);
  const queues = useQueueCommands();
  const { commands: resources, note } = useResourceCommands();
  const commands = useMemo(
    () => [...pages, ...queues, ...resources, ...processCommands],
    [pages, queues, resources, processCommands],
  );
  const found = useMemo(() => rankCommands(commands, query).slice(0, shownMax), [commands, query]);
  const at = Math.min(active, Math.max(0, found.length - 1));
  useEffect(() => {
    listRef.current?.children[at]?.scrollIntoView({ block: "nearest" });
  }, [at]);
  const allows = useAllows();
  const denials = found.map(({ requires }) => denialReason(allows, requires));
  const run = (command: Command | undefined) => {
    if (!command || denialReason(allows, command.requires) !== null) return;
    onClose();
    command.run();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "ArrowDown") setActive(Math.min(found.length - 1, at + 1));
    else if (event.key === "ArrowUp") setActive(Math.max(0, at - 1));
    else if (event.key === "Enter") run(found[at]);
    else return;
    event.preventDefault();
  };
  return (
    <>
      <input
        autoFocus
        role="combobox"
        aria-expanded
        aria-controls="palette-list"
        aria-activedescendant={found.length > 0 ? `palette-${at}` : undefined}
        aria-label="Search and commands"
        data-testid="palette-input"
        value={text}
        onChange={(event) => {
          setText(event.target.value);
          setActive(0);
        }}
        onKeyDown={onKeyDown}
        placeholder="Resource name, page or command"
        className="h-12 w-full border-b border-line bg-transparent px-4 text-base text-ink outline-none placeholder:text-ink-3"
      />
      <ul
        id="palette-list"
        ref={listRef}
        role="listbox"
        aria-label="Results"
        className="max-h-[50vh] overflow-y-auto p-1.5"
      >
        {found.map((command, index) => (
          <li
            key={command.id}
            id={`palette-${index}`}
            role="option"
            aria-selected={index === at}
            aria-disabled={denials[index] !== null || undefined}
            data-testid="palette-option"
            onMouseMove={() => setActive(index)}
            onClick={() => run(command)}
            className={classNames(
              "flex h-9 items-center gap-3 rounded-md px-3",
              denials[index] === null ? "cursor-pointer text-ink" : "cursor-not-allowed text-ink-3",
              index === at && "bg-selected",
            )}
          >
            <span className="truncate text-sm">{command.label}</span>
            <span className="ml-auto max-w-1/2 shrink-0 truncate text-xs text-ink-3">
              {denials[index] ?? command.group}
            </span>
            {index === at && denials[index] === null && <CornerDownLeft aria-hidden size={14} className="text-ink-3" />}
          </li>
        ))}
        {found.length === 0 && <li className="px-3 py-6 text-center text-sm text-ink-3">No results. {note}</li>}
      </ul>
    </>
  );
}

/** The process actions available when the palette opens. Each opens the preflight dialog. */
function useProcessCommands(onAction: (request: ProcessRequest) => void): Command[] {
  const nodes = useRowKeys("cluster");
  const processControl = useClusterInfo()?.process_control ?? false;
  return useMemo(() => {
    const rows = liveStore.getState().views.get("cluster")?.rows;
    return nodes.flatMap((key) => {
      const row = rows?.get(key)?.row;
      if (row === undefined) return [];
      const node = nodeColumns.fields(row);
      return actionsShown(node.state)
        .filter((action) => actionDisabledReason(action, { state: node.state, processControl }) === null)
        .map((action) => ({
          id: `${action}-${key}`,
          label: `${actionButtons[action].label} ${processKind(node)} ${node.id}`,
          group: "process",
          requires: ADMINISTRATOR,
          run: () => onAction({ node, action }),
        }));
    });
  }, [nodes, processControl, onAction]);
}

function useNavigationCommands(): Command[] {
  const startTraffic = useStartTraffic();
  const id = useClusterId();
  const navigate = useNavigate();
  const topics = useRowKeys("topics");
  const groups = useRowKeys("groups");
  const brokers = useRowKeys("cluster");
  const brokerIds = useBrokerIds();
  const clusters = useClusters();
  const servers = useBootstrapServers(LISTED_SERVERS_MAX);
  const isReadOnly = useReadOnlyReason() !== null;
  const createTopic = useCreateTopicRequirement(null);
  return useMemo(() => {
    const commands: Command[] = navPages.map(({ to, label, keywords, chord }) => ({
      id: to,
      label,
      keywords,
      group: `g ${chord}`,
      run: () => void navigate({ to, params: { id } }),
    }));
    commands.push(
      {
        id: "settings",
        label: "Settings",
        keywords: "preferences, cluster name, cluster id, time zone, shortcuts, version",
        group: "page",
        run: () => void navigate({ to: "/c/$id/settings", params: { id } }),
      },
      {
        id: "lag",
        label: "Show consumer lag",
        group: "command",
        run: () => void navigate({ to: "/c/$id/groups", params: { id }, search: { sort: "-lag" } }),
      },
      {
        id: "bootstrap",
        label: "Copy bootstrap servers",
        keywords: "bootstrap.servers, bootstrap-server, connection string, broker list, address, port",
        group: "command",
        run: () => void copyBootstrapServers(servers),
      },
      {
        id: "create-topic",
        label: "Create topic",
        keywords: "new topic, add topic",
        requires: createTopic,
        group: "command",
        run: () => void navigate({ to: "/c/$id/topics", params: { id }, search: { create: "1" } }),
      },
      {
        id: "elect-leaders",
        label: "Elect preferred leaders",
        requires: ADMINISTRATOR,
        group: "command",
        run: () => void navigate({ to: "/c/$id/reassignments", params: { id }, search: { elect: "1" } }),
      },
      {
        id: "traffic",
        label: "Start or stop demo traffic",
        keywords: "generate traffic, load, sample data",
        requires: trafficStore.getState().running ? undefined : trafficRequirement,
        group: "command",
        run: () => (trafficStore.getState().running ? demoTraffic.stop() : startTraffic()),
      },
      { id: "pause", label: "Pause or resume live updates", group: "Space", run: () => connection.togglePause() },
    );
    for (const [key, label, change] of preferenceCommands)
      commands.push({ id: key, label, group: "command", run: () => setPreferences(change) });
    for (const cluster of clusters)
      if (!isCurrentCluster(cluster))
        commands.push({
          id: `cluster-${cluster.path}`,
          label: `Switch to cluster ${cluster.name}`,
          group: "cluster",
          run: () => location.assign(sameSectionUrl(cluster, location.pathname)),
        });
    for (const { href, label, keywords } of manuals)
      commands.push({ id: href, label, keywords, group: "manual", run: () => location.assign(href) });
    for (const key of brokers)
      commands.push({
        id: `broker-${key}`,
        label: `Broker ${key}`,
        group: "broker",
        run: () => void navigate({ to: "/c/$id/brokers/$broker", params: { id, broker: key } }),
      });
    for (const key of brokerIds)
      commands.push({
        id: `empty-${key}`,
        label: `Drain broker ${key}`,
        keywords: `decommission broker ${key}, empty broker ${key}`,
        requires: ADMINISTRATOR,
        group: "command",
        run: () =>
          void navigate({ to: "/c/$id/reassignments", params: { id }, search: { goal: "empty", broker: key } }),
      });
    for (const topic of topics)
      commands.push({
        id: `topic-${topic}`,
        label: topic,
        group: isHidden(topic) ? "internal topic" : "topic",
        isInternal: isHidden(topic),
        run: () => void navigate({ to: "/c/$id/topics/$topic", params: { id, topic } }),
      });
    for (const topic of topics.filter((name) => !isHidden(name))) {
      for (const { action, keywords, search, operation } of topicCommands)
        commands.push({
          id: `${action} ${topic}`,
          label: `${action} ${topic}`,
          keywords: keywords.map((keyword) => `${keyword} ${topic}`).join(", "),
          requires: onTopic(operation, topic),
          group: "topic",
          run: () => void navigate({ to: "/c/$id/topics/$topic", params: { id, topic }, search }),
        });
      commands.push({
        id: `sql-${topic}`,
        label: `Query ${topic} with SQL`,
        keywords: `sql ${topic}, select ${topic}`,
        requires: onTopic("READ", topic),
        group: "topic",
        run: () => void navigate({ to: "/c/$id/sql", params: { id }, search: topicQuerySearch(topic) }),
      });
    }
    for (const topic of topics.filter((name) => name.endsWith("-streams-status"))) {
      const application = topic.replace(/-streams-status$/, "");
      if (isHiddenGroup(application)) continue;
      commands.push({
        id: `streams-${application}`,
        label: `Show the topology of ${application}`,
        keywords: `streams ${application}`,
        requires: onTopic("READ", topic),
        group: "command",
        run: () => void navigate({ to: "/c/$id/streams/$application", params: { id, application } }),
      });
    }
    for (const group of groups)
      commands.push({
        id: `group-${group}`,
        label: group,
        group: isHiddenGroup(group) ? "internal group" : "group",
        isInternal: isHiddenGroup(group),
        run: () => void navigate({ to: "/c/$id/groups/$group", params: { id, group } }),
      });
    return isReadOnly ? commands.filter((command) => !writeCommand.test(command.id)) : commands;
  }, [id, navigate, topics, groups, brokers, brokerIds, clusters, servers, isReadOnly, createTopic, startTraffic]);
}

/** The IDs of the commands that change the cluster. */
const writeCommand = /^(?:create-topic$|elect-leaders$|traffic$|empty-|Produce to |Import a file into )/;

const preferenceCommands = [
  ["theme-light", "Theme: light", { theme: "light" }],
  ["theme-dark", "Theme: dark", { theme: "dark" }],
  ["theme-system", "Theme: system", { theme: "system" }],
  ["zone-utc", "Show times in UTC", { zone: "UTC" }],
  ["zone-local", "Show times in local time", { zone: "local" }],
] as const;

const topicCommands: readonly {
  action: string;
  keywords: readonly string[];
  search: Search;
  operation: AclOperation;
}[] = [
  { action: "Produce to", keywords: ["produce", "send", "publish"], search: { tab: "produce" }, operation: "WRITE" },
  {
    action: "Browse messages of",
    keywords: ["consume", "tail", "search"],
    search: { tab: "messages" },
    operation: "READ",
  },
  {
    action: "Import a file into",
    keywords: ["import", "upload", "csv", "ndjson"],
    search: { import: "1" },
    operation: "WRITE",
  },
  {
    action: "Configure topic",
    keywords: ["config", "retention"],
    search: { tab: "config" },
    operation: "DESCRIBE_CONFIGS",
  },
];

async function copyBootstrapServers(servers: string): Promise<void> {
  if (servers === "") return void toast.error("No bootstrap servers: no broker is online");
  try {
    await navigator.clipboard.writeText(servers);
    toast.success("Copied the bootstrap servers", { description: servers });
  } catch {
    // Browsers offer the clipboard only on HTTPS and localhost.
    toast.info("Bootstrap servers (the browser blocked copying)", { description: servers, duration: 30_000 });
  }
}
