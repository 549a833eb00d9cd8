/** The commands that allow the rejected origins in `vitrine status`. */
import { type ProblemList, readOrigin, readOriginRule } from "@vitrine/api";
import { readLastRun, restartCommand } from "@vitrine/app-server/last-run";

/** Each origin has its own command, because any site that the user visits can appear in the list. */
export function originLines({ problems }: ProblemList, dataDir: string, supervisorPid: number): string[] {
  const last = readLastRun(dataDir);
  if (last?.pid !== supervisorPid) return [];
  const known = last.options.allowOrigin ?? [];
  const evidence = problems.flatMap((problem) => (problem.kind === "requests-rejected" ? problem.evidence : []));
  return evidence.flatMap((line) => {
    const origin = readOrigin(/^Pages from (\S+) need/.exec(line)?.[1] ?? "");
    if (origin === null) return [];
    const isRemembered = known.some((rule) => readOriginRule(rule) === origin);
    const allowOrigin = isRemembered ? known : [...known, origin];
    return [`If ${origin} is your page, run: ${restartCommand({ allowOrigin }, dataDir)}`];
  });
}
