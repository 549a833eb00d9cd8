import type { ClientFields, ClientMetricFields } from "@vitrine/api";

/**
 * The client's latest metrics. A client id can be shared and a client can push to any broker, so this prefers the
 * report from this connection, then the newest one from the same host. Empty if there is none.
 */
export function ownReport(
  { remote }: Pick<ClientFields, "remote">,
  metrics: readonly ClientMetricFields[],
): readonly ClientMetricFields[] {
  const host = hostOf(remote);
  const near = metrics.filter((metric) => hostOf(metric.remote) === host);
  const own = near.filter((metric) => metric.remote === remote);
  const newest = (own.length > 0 ? own : near).reduce<ClientMetricFields | null>(
    (best, metric) => (best === null || metric.pushed > best.pushed ? metric : best),
    null,
  );
  return near.filter((metric) => metric.instance === newest?.instance && metric.broker === newest.broker);
}

function hostOf(remote: string): string {
  return remote.slice(0, remote.lastIndexOf(":"));
}
