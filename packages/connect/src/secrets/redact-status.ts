import type { Progress, UnitStatus } from "../cluster/status-table.ts";

type Redact = (text: string) => string;

export function redactStatus(status: UnitStatus, redact: Redact): UnitStatus {
  const { trace, progress } = status;
  return { ...status, trace: trace && redact(trace), progress: progress && redactProgress(progress, redact) };
}

export function redactProgress(progress: Progress, redact: Redact): Progress {
  const { lastError, connectionError, problems } = progress;
  return {
    ...progress,
    lastError: lastError && redact(lastError),
    ...(typeof connectionError === "string" && { connectionError: redact(connectionError) }),
    ...(problems && { problems: problems.map(redact) }),
  };
}
