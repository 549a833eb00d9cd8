import { Panel } from "../../ui/panel.tsx";
import { indexFlow, neighbours } from "../flow/flow-index.ts";
import { edgeText, NodeLink } from "../flow/flow-labels.tsx";
import { useFlow } from "../flow/use-flow.ts";

/** These share the gateway's connections, so the table of connections cannot tell them apart. */
export function HttpWriters({ text }: { text: string }) {
  const { last, isStale } = useFlow({});
  if (last === null || isStale) return null;
  const flow = indexFlow(last.data);
  const writers = last.data.nodes.filter(
    ({ kind, name, detail }) =>
      kind === "producer" && /http/i.test(detail ?? "") && name.toLowerCase().includes(text.toLowerCase()),
  );
  if (writers.length === 0) return null;
  return (
    <Panel flush title="HTTP writers" aside="Last 15 minutes, by user, origin or User-Agent" testId="http-writers">
      <ul className="max-h-64 divide-y divide-line overflow-y-auto text-sm">
        {writers.map(({ id, name }) => (
          <li key={id} className="flex flex-wrap items-center gap-x-6 px-4 py-1.5">
            <span className="mr-auto font-medium wrap-anywhere">{name}</span>
            {neighbours(flow, id, "downstream").map(({ node, edge }) => (
              <span key={node.id} className="flex min-w-0 items-center gap-2 whitespace-nowrap text-ink-3 num">
                <NodeLink node={node} /> {edgeText(edge)}
              </span>
            ))}
          </li>
        ))}
      </ul>
    </Panel>
  );
}
