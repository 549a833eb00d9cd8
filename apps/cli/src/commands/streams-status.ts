/** `vitrine streams list|describe`. */
import type { StreamsDetail, StreamsSummary } from "@vitrine/api";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print } from "./run-command.ts";

const SUMMARY_HEADER = ["APPLICATION", "STATE", "INSTANCES", "RECORDS/S", "LAG", "DROPPED", "STATE-BYTES"];

export async function listApplications(api: ClusterApi, options: CommonOptions): Promise<void> {
  const applications = await api.list<StreamsSummary>("/streams");
  await print(options, applications, table([SUMMARY_HEADER, ...applications.map(summaryRow)]));
}

export async function describeApplication(api: ClusterApi, id: string, options: CommonOptions): Promise<void> {
  const detail = await api.json<StreamsDetail>("GET", `/streams/${encodeURIComponent(id)}`);
  const instances = detail.instances.map((row) => [
    row.instance_id,
    row.host,
    row.pid,
    row.status === "silent" ? "silent" : row.state,
    `${Math.round(row.report_age_ms / 1_000)}s`,
    row.last_error,
  ]);
  const tasks = detail.tasks.map((row) => [
    row.task_id,
    row.state,
    row.owner,
    row.standbys.length,
    row.restore?.remaining ?? null,
    row.lag,
    row.state_bytes,
  ]);
  const operators = detail.subtopologies.flatMap((subtopology) =>
    subtopology.operators.map((row) => [
      subtopology.id,
      row.name,
      row.processed,
      rounded(row.processed_rate),
      row.dropped.map(({ reason, count }) => `${reason}=${count}`).join(" ") || null,
    ]),
  );
  const sections = [
    [SUMMARY_HEADER, summaryRow(detail)],
    [["INSTANCE", "HOST", "PID", "STATE", "REPORT-AGE", "LAST-ERROR"], ...instances],
    [["TASK", "STATE", "OWNER", "STANDBYS", "TO-RESTORE", "LAG", "STATE-BYTES"], ...tasks],
    [["SUB-TOPOLOGY", "OPERATOR", "RECORDS", "RECORDS/S", "DROPPED"], ...operators],
  ];
  const text = sections.filter((rows) => rows.length > 1).map(table);
  await print(options, detail, text.join("\n\n"));
}

function summaryRow(row: StreamsSummary) {
  const { application_id, state, live_instances, input_rate, lag, dropped, state_bytes } = row;
  return [application_id, state, live_instances, rounded(input_rate), lag, dropped, state_bytes];
}

function rounded(rate: number | null): number | null {
  return rate === null ? null : Math.round(rate * 10) / 10;
}
