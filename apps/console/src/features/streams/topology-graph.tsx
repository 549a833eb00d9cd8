/** Draws a topology, one graph per sub-topology. It fetches nothing, so any page that has a topology can use it. */
import type { StreamsDetail, StreamsOperator } from "@vitrine/api";
import { Boxes, Database, Shuffle, TriangleAlert } from "lucide-react";
import { formatCompact, formatRate } from "../../format/numbers.ts";
import { TopicLink } from "../../shell/links.tsx";
import { classNames } from "../../ui/class-names.ts";
import { type FlowEdge, FlowGraph, type FlowNode } from "../../ui/graph/flow-graph.tsx";

const NODE_WIDTH_PX = 216;
const NODE_HEIGHT_PX = 44;
const STORE_HEIGHT_PX = 18;
/** The layout runs on the main thread, and takes seconds beyond this. */
const EDGES_MAX = 400;

type Topology = Pick<StreamsDetail, "application_id" | "subtopologies" | "repartition_topics" | "inputs">;

interface TopologyProps {
  topology: Topology;
  selected: string | null;
  onSelect: (operator: string) => void;
}

export function TopologyGraph(props: TopologyProps) {
  return (
    <div className="flex flex-wrap gap-3">
      {props.topology.subtopologies.map(({ id, is_global: isGlobal, operators }) => {
        const { nodes, edges } = graphOf(operators, props);
        const title = `Sub-topology ${id}${isGlobal ? " (global)" : ""}`;
        return (
          <div
            key={id}
            data-testid={`subtopology-${id}`}
            className="max-w-full grow rounded-lg border border-line bg-raised p-1.5"
          >
            <h3 className="px-1 text-xs font-medium text-ink-2">{title}</h3>
            {Math.max(nodes.length, edges.length) > EDGES_MAX ? (
              <p className="p-1 text-ink-2">It is too large to draw. Use vitrine streams describe.</p>
            ) : (
              <FlowGraph label={title} nodes={nodes} edges={edges} />
            )}
          </div>
        );
      })}
    </div>
  );
}

function graphOf(operators: readonly StreamsOperator[], { topology, selected, onSelect }: TopologyProps) {
  const nodes = new Map<string, FlowNode>();
  const edges: FlowEdge[] = [];
  const byName = new Map(operators.map((operator) => [operator.name, operator]));
  const inEdges = Map.groupBy(
    operators.flatMap(({ children }) => children),
    (child) => child,
  );
  const connect = (from: string, to: string, rate: number | null) =>
    edges.push({ from, to, label: rate === null ? null : `${formatRate(rate)}/s`, isActive: (rate ?? 0) > 0 });
  const addTopic = (topic: string, isInput: boolean) => {
    const id = `${isInput ? "input" : "output"} ${topic}`;
    const content = <TopicNode topic={topic} isInput={isInput} topology={topology} />;
    nodes.set(id, { id, widthPx: NODE_WIDTH_PX, heightPx: NODE_HEIGHT_PX, content });
    return id;
  };
  for (const operator of operators) {
    const { name, kind, topics, children, stores } = operator;
    const id = `operator ${name}`;
    // Records are counted per operator. An edge has a rate only if it is the sole edge at one of its ends.
    const topicRate = topics.length === 1 ? operator.processed_rate : null;
    if (kind === "source") for (const topic of topics) connect(addTopic(topic, true), id, topicRate);
    const content = <OperatorNode operator={operator} isSelected={name === selected} onSelect={onSelect} />;
    nodes.set(id, { id, widthPx: NODE_WIDTH_PX, heightPx: NODE_HEIGHT_PX + stores.length * STORE_HEIGHT_PX, content });
    if (kind === "sink") for (const topic of topics) connect(id, addTopic(topic, false), topicRate);
    for (const child of children.flatMap((childName) => byName.get(childName) ?? [])) {
      const sentRate = children.length === 1 ? operator.forwarded_rate : null;
      connect(id, `operator ${child.name}`, inEdges.get(child.name)?.length === 1 ? child.processed_rate : sentRate);
    }
  }
  return { nodes: [...nodes.values()], edges };
}

function TopicNode({ topic, isInput, topology }: { topic: string; isInput: boolean; topology: Topology }) {
  const isRepartition = topology.repartition_topics.includes(topic);
  const Icon = isRepartition ? Shuffle : Boxes;
  const lag = topology.inputs.find((input) => input.topic === topic)?.lag;
  const peers = topology.subtopologies
    .filter(({ operators }) =>
      operators.some(({ kind, topics }) => kind === (isInput ? "sink" : "source") && topics.includes(topic)),
    )
    .map((subtopology) => subtopology.id);
  // Repartition topics differ only in the middle of their names.
  const name = isRepartition ? topic.replace(`${topology.application_id}-`, "").replace(/-repartition$/, "") : topic;
  const role = isInput ? "input topic" : "output topic";
  return (
    <TopicLink
      topic={topic}
      title={topic}
      data-testid={`topic-node-${topic}`}
      className={classNames(
        "flex size-full items-center gap-2 rounded-full border border-g-blue bg-accent-soft pr-4 pl-3 text-accent hover:border-accent",
        isRepartition && "border-dashed",
      )}
    >
      <Icon role="img" aria-label={isRepartition ? "Repartition topic" : "Topic"} size={15} className="shrink-0" />
      <span className="min-w-0 flex-1">
        <span className="block truncate font-medium">{shortName(name)}</span>
        <span className="flex justify-between gap-1 text-2xs text-ink-2">
          <span className="truncate">
            {peers.length === 0 ? role : `${isInput ? "from" : "to"} sub-topology ${peers.join(", ")}`}
          </span>
          {isInput && <span className="live-value font-medium num">lag {formatCompact(lag)}</span>}
        </span>
      </span>
    </TopicLink>
  );
}

function OperatorNode({
  operator,
  isSelected,
  onSelect,
}: { operator: StreamsOperator; isSelected: boolean } & Pick<TopologyProps, "onSelect">) {
  const { name, label, stores, children, processed_rate: rate } = operator;
  const dropped = operator.dropped.reduce((sum, { count }) => sum + count, 0);
  return (
    <button
      type="button"
      aria-haspopup="dialog"
      title={name}
      data-testid={`operator-${name}`}
      onClick={() => onSelect(name)}
      className={classNames(
        "relative flex size-full flex-col justify-center rounded-md border px-2.5 text-left shadow-[var(--shadow)]",
        isSelected ? "border-accent bg-selected" : "bg-surface hover:bg-hover",
        !isSelected && (dropped > 0 ? "border-g-orange" : "border-line-strong"),
      )}
    >
      <span className="flex items-center justify-between gap-1">
        <span className="truncate font-medium">{label}</span>
        {dropped > 0 && (
          <span className="flex items-center gap-1 rounded-full bg-warn-soft px-1.5 text-2xs font-medium text-warn num">
            <TriangleAlert aria-hidden size={11} strokeWidth={2.25} />
            {formatCompact(dropped)} dropped
          </span>
        )}
      </span>
      <span className="truncate text-2xs text-ink-3">{shortName(name)}</span>
      {stores.map((store, index) => (
        <span key={index} title={store} className="flex h-4.5 items-center gap-1 text-2xs text-note">
          <Database role="img" aria-label="State store" size={11} className="shrink-0" />
          <span className="truncate">{shortName(store)}</span>
        </span>
      ))}
      <span className="sr-only">
        {rate !== null && `Receives ${formatRate(rate)} records per second. `}
        {children.length > 0 && `Sends to ${children.map(shortName).join(", ")}.`}
      </span>
    </button>
  );
}

/** Generated names differ only at their end, which would be cut off: KSTREAM-FILTER-0000000003 becomes FILTER-3. */
export function shortName(name: string): string {
  return name.replace(/K(?:STREAM|TABLE)-([A-Z-]+)(?=\d{10})0*(\d+)/, "$1$2");
}
