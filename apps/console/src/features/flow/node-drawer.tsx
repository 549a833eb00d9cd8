import { Link } from "@tanstack/react-router";
import type { FlowNode } from "@vitrine/api";
import { Crosshair } from "lucide-react";
import { formatInteger } from "../../format/numbers.ts";
import { useProblemList } from "../../live/selectors.ts";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { Button } from "../../ui/button.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { Status } from "../../ui/status.tsx";
import { ProblemItems } from "../problems/problem-items.tsx";
import { isFaultMark } from "./fault-marks.ts";
import { type Direction, type FlowIndex, neighbours } from "./flow-index.ts";
import { edgeText, KINDS, nameOf, NodeLink, statusOf, worstFirst } from "./flow-labels.tsx";

const LISTED_MAX = 50;

interface NodeDrawerProps {
  flow: FlowIndex;
  node: FlowNode;
  onFocus: () => void;
  onClose: () => void;
}

/** A node's problems under their causes, and its edges with their exact numbers. */
export function NodeDrawer({ flow, node, onFocus, onClose }: NodeDrawerProps) {
  const { kind, name, detail } = node;
  const problems = (useProblemList()?.problems ?? []).filter((cause) =>
    [cause, ...cause.symptoms].some(({ id }) => node.problems.some((own) => own.id === id)),
  );
  const status = statusOf(node);
  return (
    <Drawer
      title={nameOf(node)}
      description={`${KINDS[kind].label}${detail === null ? "" : `, ${detail}`}`}
      onClose={onClose}
      testId="flow-drawer"
    >
      <div className="flex flex-col gap-5">
        <div className="flex flex-wrap items-center gap-3">
          <Status soft tone={status.tone} className="mr-auto">
            {status.label}
          </Status>
          {kind !== "producer" && kind !== "subscribers" && kind !== "reader" && (
            <ResourceLink resource={{ type: kind, name }} className="link font-medium" data-testid="flow-open">
              {KINDS[kind].label} page
            </ResourceLink>
          )}
          {node.client_id !== undefined && (
            <Link from="/c/$id" to="/c/$id/clients" search={{ q: node.client_id }} className="link font-medium">
              Connections
            </Link>
          )}
          <Button icon={<Crosshair aria-hidden size={14} />} onClick={onFocus} data-testid="flow-focus">
            Focus
          </Button>
        </div>
        <ProblemItems problems={problems} />
        {node.problems.filter(isFaultMark).map(({ id, title }) => (
          <Link key={id} from="/c/$id" to="/c/$id/clients" className="link wrap-anywhere">
            {title}
          </Link>
        ))}
        <Edges flow={flow} id={node.id} direction="upstream" />
        <Edges flow={flow} id={node.id} direction="downstream" />
      </div>
    </Drawer>
  );
}

function Edges({ flow, id, direction }: { flow: FlowIndex; id: string; direction: Direction }) {
  const all = neighbours(flow, id, direction).toSorted((a, b) => worstFirst(a.node, b.node));
  if (all.length === 0) return null;
  return (
    <section>
      <h3 className="font-semibold capitalize">{direction}</h3>
      <ul className="divide-y divide-line">
        {all.slice(0, LISTED_MAX).map(({ node, edge }) => (
          <li key={node.id} className="flex flex-wrap items-center justify-between gap-x-3 py-1.5">
            <NodeLink node={node} />
            <span className="text-ink-2">{edgeText(edge)}</span>
          </li>
        ))}
      </ul>
      {all.length > LISTED_MAX && (
        <p className="text-ink-3">The table view lists {formatInteger(all.length - LISTED_MAX)} more.</p>
      )}
    </section>
  );
}
