import type { FlowGraph, FlowNode } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { Waypoints, X } from "lucide-react";
import { useCallback, useDeferredValue, useLayoutEffect, useMemo, useState } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { formatInteger, plural, shownOf } from "../../format/numbers.ts";
import { Page } from "../../shell/page.tsx";
import { Button } from "../../ui/button.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch, FilterSwitch } from "../../ui/filter-bar.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { PolledContent } from "../../ui/polled-content.tsx";
import { useViewState } from "../../url/use-search.ts";
import { TableSwitch } from "../../ui/table-switch.tsx";
import { useFaults } from "../faults/use-faults.ts";
import { withFaultMarks } from "./fault-marks.ts";
import { FlowCanvas } from "./flow-canvas.tsx";
import { activeIds, around, indexFlow, withoutIdle } from "./flow-index.ts";
import { nameOf } from "./flow-labels.tsx";
import { FlowTable } from "./flow-table.tsx";
import { NodeDrawer } from "./node-drawer.tsx";
import { useFlow } from "./use-flow.ts";
import { openingSearch } from "./use-viewport.ts";

/** The part of the window that the sidebar, the header and the legend take from the graph. */
const FRAME_PX = { width: 260, height: 236 } as const;

const hasProblem = ({ status }: FlowNode) => status !== "ok";

/** The Data flow page: what writes to each topic, what reads it, and which stage is broken. */
export function FlowPage() {
  const [search, change] = useViewState();
  const { focus, q = "" } = search;
  const internal = search["internal"] === "1";
  const onlyProblems = search["problems"] === "1";
  const hidesIdle = search["active"] === "1";
  const asTable = search["as"] === "table";
  const polled = useFlow({ focus, internal });
  const faults = useFaults()?.rules;
  const unmarked = polled.last?.data;
  const graph = useMemo(() => unmarked && withFaultMarks(unmarked, faults ?? []), [unmarked, faults]);
  const text = useDeferredValue(q.trim().toLowerCase());
  const isFiltered = text !== "" || onlyProblems;
  const all = useMemo(() => indexFlow(graph ?? { nodes: [], edges: [] }), [graph]);
  const [wasActive, setWasActive] = useState<ReadonlySet<string>>(new Set());
  const active = useMemo(() => activeIds(all, wasActive), [all, wasActive]);
  if (active !== wasActive) setWasActive(active);
  const { shown, marked } = useMemo(() => {
    const nodes = graph?.nodes ?? [];
    // A search also finds idle resources.
    if (!isFiltered)
      return {
        shown: hidesIdle ? withoutIdle(all, active) : all,
        marked: new Set(nodes.filter(({ id }) => id === graph?.focus)),
      };
    const matches = new Set(
      nodes.filter((node) => nameOf(node).toLowerCase().includes(text) && (!onlyProblems || hasProblem(node))),
    );
    return { shown: around(all, matches), marked: text === "" ? new Set<FlowNode>() : matches };
  }, [graph, all, isFiltered, text, onlyProblems, hidesIdle, active]);
  const isLoaded = graph !== undefined;
  // It runs only when the graph arrives, so that a later problem does not change what the user is reading.
  useLayoutEffect(() => {
    if (!isLoaded || Object.keys(search).length > 0) return;
    const opening = openingSearch(all, {
      widthPx: innerWidth - FRAME_PX.width,
      heightPx: innerHeight - FRAME_PX.height,
    });
    if (Object.keys(opening).length > 0) change(opening);
  }, [isLoaded]);
  const select = useCallback((node: string) => change({ node }, { push: true }), [change]);
  const selected = all.nodes.get(search["node"] ?? "");
  const broken = graph?.nodes.filter(hasProblem).length ?? 0;

  return (
    <Page
      title="Data flow"
      meta={
        <span data-testid="flow-count" className="block h-5">
          {graph && shownOf(shown.nodes.size, all.nodes.size, "resource")}
          {broken > 0 && <span className="font-medium text-bad">, {formatInteger(broken)} with problems</span>}
        </span>
      }
      actions={<TableSwitch testId="flow-as-table" />}
    >
      <FilterBar clears={["q", "problems", "active"]}>
        <FilterSearch label="Name contains" param="q" replaces="problems" testId="flow-search" />
        <FilterSwitch label="Only problems" param="problems" testId="flow-problems" />
        <FilterSwitch label="Hide idle" param="active" testId="flow-active" />
        <FilterSwitch label="Show internal topics" param="internal" testId="flow-internal" />
        {focus !== undefined && (
          <Button
            className="max-w-full"
            onClick={() => change({ focus: undefined }, { push: true })}
            data-testid="flow-unfocus"
          >
            <span className="truncate">Focus: {(graph?.focus ?? focus).replace(":", " ")}</span>
            <X role="img" aria-label="Remove" size={14} />
          </Button>
        )}
      </FilterBar>
      <PolledContent polled={polled} testId="flow-error">
        {(data) => (
          <>
            <Gaps graph={data} />
            <Panel flush>
              {shown.nodes.size === 0 ? (
                <NoResources isFiltered={all.nodes.size > 0} isFocused={focus !== undefined} />
              ) : asTable ? (
                <FlowTable flow={shown} active={active} onSelect={select} />
              ) : (
                <FlowCanvas flow={shown} marked={marked} onSelect={select} />
              )}
            </Panel>
          </>
        )}
      </PolledContent>
      {selected && (
        <NodeDrawer
          flow={all}
          node={selected}
          onFocus={() =>
            change({ q: undefined, problems: undefined, active: undefined, focus: selected.id, node: undefined })
          }
          onClose={() => change({ node: undefined })}
        />
      )}
    </Page>
  );
}

function Gaps({ graph: { missing, omitted_nodes: omitted } }: { graph: FlowGraph }) {
  const messages = new Set(missing.map(({ message }) => message));
  if (omitted > 0)
    messages.add(
      `The graph and the search omit ${plural(omitted, "resource")}. Open a resource's page to see its data flow.`,
    );
  if (messages.size === 0) return null;
  return (
    <Notice tone={missing.some(({ reason }) => reason === "unavailable") ? "warn" : "quiet"} testId="flow-missing">
      {[...messages].map((message) => (
        <span key={message} className="block first-letter:uppercase">
          {message}
        </span>
      ))}
    </Notice>
  );
}

function NoResources({ isFiltered, isFocused }: { isFiltered: boolean; isFocused: boolean }) {
  const isRestricted = useIsRestricted();
  if (isFiltered) return <EmptyState icon={Waypoints} title="No resources match this filter" testId="no-flow" />;
  if (isFocused)
    return (
      <EmptyState icon={Waypoints} title="This resource is not in the data flow" testId="no-flow">
        It does not exist, it is no longer active, or you may not describe it. Remove the focus to see all resources.
      </EmptyState>
    );
  return (
    <EmptyState
      icon={Waypoints}
      title={isRestricted ? "No resources that you can access" : "No data flow yet"}
      testId="no-flow"
      action={
        !isRestricted && (
          <Link from="/c/$id" to="/c/$id" className="link font-medium">
            Get started on the Overview
          </Link>
        )
      }
    >
      Topics appear here with the producers, connectors, queries and consumers that use them.
    </EmptyState>
  );
}
