/** Processes that ended although no operator had stopped them (PB110). */
import type { ProblemResource } from "@vitrine/api";
import { EXIT_LISTED_MS, type ExitCause, type UnexpectedExits, upperFirst } from "@vitrine/core";
import { broker } from "./broker-facts.ts";
import { CLUSTER, clusterViewers, type Finding, findingKey } from "./finding.ts";
import { ReportedTimes } from "./reported-times.ts";

const CAUSES: Record<ExitCause, readonly [event: string, remedy: string]> = {
  heap: [
    "ran out of heap",
    "Raise the heap limit with NODE_OPTIONS=--max-old-space-size=MIB, and restart Vitrine on that host.",
  ],
  descriptors: [
    "ran out of file descriptors",
    "Raise the open-file limit (ulimit -n, systemd's LimitNOFILE or Docker's --ulimit nofile), and restart Vitrine " +
      "on that host.",
  ],
  killed: [
    "was killed",
    "If the kernel's log (journalctl -k) shows an out-of-memory kill, give the host or container more memory. " +
      "Otherwise another program sent the signal.",
  ],
  signal: ["was ended by a signal", "Unless another program sent the signal, report the crash with its output."],
  invariant: ["stopped at a broken invariant", "This is a bug in Vitrine. Report it with the process's output."],
  error: ["exited after an error", "Fix the cause that the error names. If it names none, report it with the output."],
  vanished: [
    "ended without a shutdown",
    "Check the log of systemd or the container runtime, and the kernel's log (journalctl -k), for a kill, a lack of " +
      "memory or a power failure.",
  ],
};

type TimeText = (timeMs: number) => string;

export class ExitRules {
  readonly #timeText: TimeText;
  readonly #times = new ReportedTimes();
  /** The time of the last exit that was dismissed, by process. */
  #dismissed = new Map<string, number>();

  constructor(timeText: TimeText = String) {
    this.#timeText = timeText;
  }

  restore(saved: readonly (readonly [string, number])[]): void {
    this.#dismissed = new Map(saved);
  }

  saved(nowMs: number): [string, number][] {
    for (const [key, lastMs] of this.#dismissed) if (nowMs - lastMs >= EXIT_LISTED_MS) this.#dismissed.delete(key);
    return [...this.#dismissed];
  }

  /** A supervisor's list arrives through each of its children, and that of a dead broker may be outdated. */
  *findings(reported: readonly UnexpectedExits[], nowMs: number): Generator<Finding> {
    const latest = new Map(reported.toSorted((a, b) => a.lastMs - b.lastMs).map((one) => [keyOf(one), one]));
    this.#times.update(
      latest.entries().map(([part, { lastMs }]) => [part, lastMs]),
      nowMs,
    );
    for (const [part, exits] of latest) {
      if (nowMs - this.#times.localMs(part) >= EXIT_LISTED_MS || this.#dismissed.get(part) === exits.lastMs) continue;
      yield {
        ...exitFinding(exits, this.#timeText),
        part,
        dismiss: () => void this.#dismissed.set(part, exits.lastMs),
      };
    }
  }
}

function keyOf({ process: { name }, host, hostNode }: UnexpectedExits): string {
  return `${name} ${hostNode ?? host}`;
}

function exitFinding(exits: UnexpectedExits, timeText: TimeText): Finding {
  const {
    process: { type, name },
    host,
    hostNode,
    count,
    firstMs,
    lastMs,
    cause,
    detail,
    outputFile,
  } = exits;
  // A later release may report other causes.
  const [event, remedy] = Object.hasOwn(CAUSES, cause) ? CAUSES[cause] : CAUSES.error;
  const resource = resourceOf(exits);
  const owner = hostNode === null || resource.type === type ? "" : ` of node ${hostNode}`;
  const [first, last] = [timeText(firstMs), timeText(lastMs)];
  const outage = type === "supervisor" && hostNode !== null ? broker(hostNode) : resource;
  return {
    kind: "unexpected-exit",
    resource,
    // It is over, and scripts and alerts treat a critical problem as an outage.
    severity: "warning",
    sinceMs: firstMs,
    title: `${upperFirst(name)}${owner} on ${host} ${event}`,
    evidence: [
      count === 1 ? `It exited at ${last}` : `It has exited ${count} times since ${first}, most recently at ${last}`,
      upperFirst(detail),
      ...(outputFile === null ? [] : [`Its output is in ${outputFile}`]),
    ],
    nextStep: `${remedy} This clears an hour after the last exit.`,
    audience: clusterViewers,
    causes: [findingKey(type === "service" ? "service-down" : "node-unavailable", outage)],
  };
}

function resourceOf({ process: { type, id } }: UnexpectedExits): ProblemResource {
  return type === "broker" || type === "controller" || type === "service" ? { type, name: id } : CLUSTER;
}
