import type { QueueWorker, QueueWorkerList } from "@vitrine/api";
import { useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { liveHttp } from "../../rest/http.ts";
import { Panel } from "../../ui/panel.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { PolledContent } from "../../ui/polled-content.tsx";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";
import { statusOf, usePolled } from "../../rest/use-polled.ts";

const columns: readonly Column<QueueWorker>[] = [
  {
    id: "worker",
    header: "Worker",
    hint: "The name option of a JavaScript worker, or ?worker= of a receive",
    min: 120,
    grow: 1,
    cell: ({ worker }) => <span title={worker}>{worker}</span>,
  },
  { id: "in_flight", header: "In flight", min: 80, align: "end", cell: (row) => formatInteger(row.in_flight) },
];

export function HttpWorkers({ queue }: { queue: string }) {
  const polled = usePolled([...QUEUES_KEY, "workers", queue], (signal) =>
    liveHttp.json<QueueWorkerList>("GET", `${queuePath(queue)}/workers`, { signal }),
  );
  const { last } = polled;
  const rows = useMemo(() => new Map(last?.data.workers.map((row) => [row.worker, row])), [last]);
  // On Apache Kafka, the workers' gateways are listed as share consumers.
  if (statusOf(polled.error) === 501) return null;
  return (
    <PolledContent polled={polled} testId="workers-error">
      {() => (
        <Panel flush title="JavaScript and HTTP workers">
          <MapTable
            label="JavaScript and HTTP workers"
            testId="queue-workers"
            columns={columns}
            rows={rows}
            rowTestId={() => "queue-worker"}
            empty="No worker holds a job or has requested one in the last 30 seconds."
          />
        </Panel>
      )}
    </PolledContent>
  );
}
