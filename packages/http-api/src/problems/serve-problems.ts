/** Gives each live source a monitor, and connects the monitors to `/metrics`. */
import { ProblemMonitor, type StateFile } from "@vitrine/monitoring";
import { LiveCluster, type LiveSource } from "@vitrine/monitoring/live-state";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { HttpContext } from "../options.ts";
import { lossMetrics, problemMetrics } from "./problem-metrics.ts";
import { gaugesIn } from "../metrics/metrics.ts";

interface Sources {
  readonly shared: LiveSource;
  readonly sourceOf: (request: FastifyRequest) => LiveSource;
  readonly certificateExpiryMs?: (() => number | null) | undefined;
  readonly hasRejectedCertificate?: (() => boolean) | undefined;
  readonly stateFile?: StateFile | undefined;
}

/** Nothing is cached for a principal with its own source, so each read of its pipeline sends requests. */
const OWN_PIPELINE_INTERVAL_MS = 5_000;

/** Returns a function that starts the monitor of a request's source, if it has none yet. */
export function serveProblems(
  app: FastifyInstance,
  context: HttpContext,
  { shared, sourceOf, certificateExpiryMs, hasRejectedCertificate, stateFile }: Sources,
): (request: FastifyRequest) => ProblemMonitor | undefined {
  const monitorOf = (source: LiveSource, request?: FastifyRequest) => {
    if (!(source instanceof LiveCluster)) return undefined;
    if (source.problems instanceof ProblemMonitor) return source.problems;
    const engine = request?.services.engine ?? source.engine;
    return (source.problems = new ProblemMonitor(source, {
      readPipeline: () => context.pipeline.read(engine),
      pipelineIntervalMs: source === shared ? 0 : OWN_PIPELINE_INTERVAL_MS,
      isAlwaysOn: source === shared && context.role === "gateway",
      certificateExpiryMs,
      hasRejectedCertificate,
      stateFile: source === shared ? stateFile : undefined,
    }));
  };
  const ofRequest = (request: FastifyRequest) => monitorOf(sourceOf(request), request);
  // Only regular polls can tell one slow read from a component that is unreachable (PL2).
  if (monitorOf(shared)) context.pipeline.startPolling();
  if (shared instanceof LiveCluster) {
    const { sources } = shared.clientErrors;
    sources.set("http", () => app.errorCounts.report(Date.now()));
    for (const name of ["schema_registry", "connect", "ksql"] as const)
      sources.set(name, () => context.pipeline.errorsOf(name));
  }
  if (context.role === "gateway")
    gaugesIn(context)("vitrine_releases_mixed", "1 if a node, gateway or service is known to run another release", () =>
      Number(monitorOf(shared)?.releases?.mixed === true),
    );
  if (context.role === "gateway")
    context.callerMetrics.push(async (request) => {
      const monitor = ofRequest(request);
      monitor?.watch()();
      const { visibility } = request.engine;
      return monitor ? problemMetrics(monitor.list(visibility), monitor.lostRecords(visibility)) : "";
    });
  context.callerMetrics.push(async ({ engine }) => (engine.losses ? lossMetrics(engine.losses.list()) : ""));
  return ofRequest;
}
