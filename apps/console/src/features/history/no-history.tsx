import { History } from "lucide-react";
import { Button } from "../../ui/button.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";

/** Replaces data that has no history. Current figures would be misleading in a historical view. */
export function NoHistory({ what }: { what: string }) {
  const [, change] = useViewState();
  return (
    <Panel>
      <EmptyState
        icon={History}
        title={`No history for ${what}`}
        testId="not-kept"
        action={<Button onClick={() => change({ at: "now" })}>Back to live</Button>}
      >
        The metadata log records only brokers, topics, partitions, leaders, in-sync replicas and configs.
      </EmptyState>
    </Panel>
  );
}
