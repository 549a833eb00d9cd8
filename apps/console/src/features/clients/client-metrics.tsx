import { clientMetricColumns } from "@vitrine/api";
import type { ClientFields, ClientMetricFields } from "@vitrine/api";
import { formatCompact, formatRate, plural } from "../../format/numbers.ts";
import { formatAge } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useLiveView, useRows } from "../../live/selectors.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { connectionOptions } from "../../rest/kafka-tools.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { Sparkline } from "../../ui/charts/sparkline.tsx";
import { attributeLabel, metricLabel, type MetricLabel } from "./metric-labels.ts";
import { ownReport } from "./own-report.ts";

interface LabelledMetric {
  readonly metric: ClientMetricFields;
  readonly label: MetricLabel;
}

/** The metrics that a client pushes (KIP-714), or the command that subscribes to them. */
export function ClientMetrics({ client }: { client: ClientFields }) {
  const view = client.client_id === "" ? null : `client-metrics:${client.client_id}`;
  const ready = useLiveView(view);
  const rows = useRows(view ?? "");
  if (!ready) return null;
  const metrics = ownReport(
    client,
    rows.map((row) => clientMetricColumns.fields(row)),
  )
    .map((metric) => ({ metric, label: metricLabel(metric.metric) }))
    .toSorted(
      (a, b) => a.label.text.localeCompare(b.label.text) || a.metric.attributes.localeCompare(b.metric.attributes),
    );
  const others = metrics.filter(({ label }) => !label.isStandard);
  return (
    <section className="mt-6" data-testid="client-metrics">
      <h3 className="text-sm font-medium">Client metrics</h3>
      {metrics.length === 0 ? (
        <SubscriptionHint />
      ) : (
        <p className="mt-1 text-sm text-ink-3">
          Reported {formatAge(Math.max(0, serverNow() - metrics[0]!.metric.pushed))} ago.
        </p>
      )}
      <MetricList metrics={metrics.filter(({ label }) => label.isStandard)} />
      {others.length > 0 && (
        <details className="mt-2">
          <summary className="cursor-pointer py-1 text-sm text-ink-2">{plural(others.length, "more metric")}</summary>
          <MetricList metrics={others} />
        </details>
      )}
    </section>
  );
}

function MetricList({ metrics }: { metrics: readonly LabelledMetric[] }) {
  return (
    <ul className="mt-2 divide-y divide-line">
      {metrics.map(({ metric, label }) => (
        <li key={metric.id} className="flex items-center gap-3 py-1.5 text-sm" title={metric.metric}>
          <span className="min-w-0 grow break-words">
            {label.text}
            {metric.attributes !== "" && (
              <span className="text-ink-3">{` (${attributeLabel(metric.attributes)})`}</span>
            )}
          </span>
          <Sparkline values={metric.points} width={72} height={18} />
          <span className="num w-20 shrink-0 text-end">{valueText(metric, label.isTime)}</span>
        </li>
      ))}
    </ul>
  );
}

function SubscriptionHint() {
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  return (
    <>
      <p className="mt-1 mb-2 text-sm text-ink-2">
        No metrics reported yet. The Java client and librdkafka push their metrics once the cluster has a metrics
        subscription (KIP-714). Running clients pick up a new subscription within five minutes.
      </p>
      <CommandLine
        label="Subscribe to the metrics of all clients"
        command={`kafka-client-metrics.sh ${connectionOptions(servers)} --alter --name all --metrics '*' --interval 10000`}
        testId="client-metrics-ask"
      />
    </>
  );
}

/** The running total of a sum, or the latest value of a gauge. */
function valueText({ kind, total }: ClientMetricFields, isTime: boolean): string {
  if (kind === "sum") return formatCompact(total);
  return isTime ? `${formatRate(total)} ms` : formatRate(total);
}
