/** HTTP API metrics for /metrics (OpenMetrics): requests by route and status, durations and bytes in flight. */
import { countTopics } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { areAttributesVisible } from "@vitrine/monitoring/live-state";
import type { FastifyInstance, onResponseHookHandler } from "fastify";
import { Counter, Gauge } from "prom-client";
import { VERSION } from "@vitrine/core";
import { bodyMemory } from "@vitrine/http-server";
import { isCatchingUp } from "../access/catching-up.ts";
import { isDispatched } from "../clusters/dispatch.ts";
import type { HttpContext } from "../options.ts";
import type { SharedTails } from "../reading/shared-tail/shared-tails.ts";
import { RequestCounts } from "./request-counts.ts";

export interface HttpGauges {
  readonly produceQueueBytes: () => number;
  readonly openTails: () => number;
  readonly sharedTails: SharedTails;
}

/** Returns the hook that counts requests. */
export function instrument(app: FastifyInstance, context: HttpContext): onResponseHookHandler {
  const { registry } = context;
  const rejected = new Counter({
    name: "vitrine_http_refused_connections",
    help: "Connections refused at the connection limit",
    registers: [registry],
  });
  app.server.on("drop", () => rejected.inc());
  const tokens = context.security?.authenticator?.urlTokens;
  const counter = countersIn(context);
  counter(
    "vitrine_http_url_token_rejections",
    "Invalid or unsuitable tokens in URLs",
    () => tokens?.rejectedCount ?? 0,
  );
  counter("vitrine_http_url_token_throttles", "Rejections at a token's rate limit", () => tokens?.throttledCount ?? 0);
  counter("vitrine_http_url_token_slowdowns", "Uploads slowed to a token's rate", () => tokens?.slowedCount ?? 0);
  const requests = new RequestCounts(registry);
  return (request, reply, done) => {
    if (isDispatched(request)) return done();
    const { url } = request.routeOptions;
    const route = url === undefined ? "unknown" : request.isVersioned ? `/v1${url}` : url;
    requests.add(route, request.method, reply.statusCode, reply.elapsedTime);
    done();
  };
}

/** Returns a function that adds a gauge, which is read at each scrape. If reading fails, only that gauge is NaN. */
export function gaugesIn({ registry, errors }: HttpContext) {
  return (name: string, help: string, read: () => number) =>
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        this.set(errors.run("metric", name, read) ?? Number.NaN);
      },
    });
}

/** Returns a function that adds a counter, whose total is read at each scrape. */
export function countersIn({ registry }: Pick<HttpContext, "registry">) {
  return (name: string, help: string, read: () => number) =>
    new Counter({
      name,
      help,
      registers: [registry],
      collect() {
        this.reset();
        this.inc(read());
      },
    });
}

/** Gauges from the engine's cached metadata. */
export function clusterGauges(context: HttpContext, engine: Engine): void {
  const gauge = gaugesIn(context);
  // NaN while the metadata is loading, because zero would be misleading.
  const ofMetadata = (name: string, help: string, read: () => number) =>
    gauge(name, help, () => (isCatchingUp(engine) ? Number.NaN : read()));
  const counts = () => countTopics(engine.topics(), context.unavailableNodes.read());
  ofMetadata("vitrine_brokers_active", "Brokers that are neither fenced nor known to be dead", () => {
    const dead = context.deadNodes.read();
    return engine.brokers().filter(({ id, fenced }) => !fenced && !dead.has(id)).length;
  });
  ofMetadata("vitrine_brokers_registered", "Registered brokers", () => engine.brokers().length);
  new Gauge({
    name: "vitrine_broker_host_fault",
    help: "1 for each fault of an active broker's host; all but clock-unconfirmed make it unfit to lead",
    labelNames: ["broker", "reason"],
    registers: [context.registry],
    collect() {
      this.reset();
      const brokers = context.errors.run("metric", "vitrine_broker_host_fault", () => engine.brokers()) ?? [];
      for (const { id, fitness } of brokers.filter(({ fenced }) => !fenced))
        for (const { reason } of fitness?.faults ?? []) this.set({ broker: id, reason }, 1);
    },
  });
  ofMetadata("vitrine_topics", "Topics, including internal ones", () => [...engine.topics()].length);
  ofMetadata("vitrine_partitions", "Partitions of all topics", () => counts().partitions);
  ofMetadata(
    "vitrine_partitions_under_replicated",
    "Partitions with fewer in-sync replicas than the replication factor",
    () => counts().underReplicated,
  );
  ofMetadata(
    "vitrine_partitions_leaderless",
    "Partitions without a leader, or whose leader is known to be dead",
    () => counts().offline,
  );
  gauge("vitrine_controller_quorum", "1 if a majority of the controllers is reachable; NaN if that is unknown", () => {
    if (!engine.hasQuorum()) return 0;
    return engine.isQuorumUnknown() ? Number.NaN : 1;
  });
  gauge(
    "vitrine_metadata_offset",
    "Metadata log offset applied by this process",
    () => engine.metadataPosition().offset,
  );
}

export function serverGauges(context: HttpContext, gauges: HttpGauges): void {
  const { registry, errors } = context;
  const gauge = gaugesIn(context);
  gauge("vitrine_http_produce_queue_bytes", "Produce bytes queued or in flight", gauges.produceQueueBytes);
  gauge("vitrine_http_body_memory_bytes", "Heap charged to request bodies and frames", () => bodyMemory.usedBytes);
  gauge("vitrine_http_body_memory_max_bytes", "The charge at which requests wait", () => bodyMemory.bytesMax);
  gauge("vitrine_http_open_tails", "Open long polls and tails", gauges.openTails);
  const { sharedTails: tails } = gauges;
  gauge("vitrine_http_shared_tail_readers", "Readers that are served from a shared tail", () => tails.sharedReaders);
  gauge("vitrine_http_private_tail_readers", "Readers that fetch for themselves", () => tails.privateReaders);
  gauge("vitrine_http_shared_tail_bytes", "Estimated memory of the records in shared tails", () => tails.sizeBytes);
  const fallbacksHelp = "Times that a reader had to leave a shared tail and fetch for itself";
  countersIn(context)("vitrine_http_shared_tail_fallbacks", fallbacksHelp, () => tails.fallbacks);
  new Counter({
    name: "vitrine_contained_errors",
    help: "Contained errors, each affecting only one response, view, metric or notification; see the log for details",
    labelNames: ["lost"],
    registers: [registry],
    collect() {
      this.reset();
      for (const [lost, count] of errors.counts) this.inc({ lost }, count);
    },
  });
  const help = "Always 1; the label is the release of this process";
  new Gauge({ name: "vitrine_release", help, labelNames: ["release"], registers: [registry] }).labels(VERSION).set(1);
  processMetrics(gauge, registry);
}

/** These metrics reveal the timestamps or headers of records. */
const READ_FROM_RECORDS = /^vitrine_(?:consumer_(?:lag|behind)_seconds|queue_oldest_age_seconds|queue_dead_jobs)/;

/** Removes the series whose labels name something that the caller may not see. */
export function visibleSeries(exposition: string, { visibility }: Engine): string {
  if (visibility === undefined) return exposition;
  const isVisible = (line: string) =>
    line.matchAll(/[{,](\w+)="((?:[^"\\]|\\.)*)"/gs).every(([, label, escaped = ""]) => {
      const value = escaped.replaceAll(/\\(.)/g, (_escape, character: string) =>
        character === "n" ? "\n" : character,
      );
      if (label === "attributes") return areAttributesVisible(visibility, value);
      if (label === "group" || label === "queue") return visibility.canSee("group", value);
      const type = READ_FROM_RECORDS.test(line) ? "records" : "topic";
      return label !== "topic" || (visibility.canSee("topic", value) && visibility.canSee(type, value));
    });
  return exposition.split("\n").filter(isVisible).join("\n");
}

/** Uses the standard names that Prometheus dashboards expect. */
function processMetrics(
  gauge: (name: string, help: string, read: () => number) => void,
  registry: HttpContext["registry"],
): void {
  countersIn({ registry })("process_cpu_seconds", "CPU time used", () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  });
  gauge("process_resident_memory_bytes", "Resident memory", () => process.memoryUsage.rss());
  const startSeconds = Date.now() / 1000 - process.uptime();
  gauge("process_start_time_seconds", "Process start time in seconds since 1970", () => startSeconds);
  gauge("nodejs_heap_size_used_bytes", "JavaScript heap in use", () => process.memoryUsage().heapUsed);
  gauge("nodejs_heap_size_total_bytes", "JavaScript heap allocated by V8", () => process.memoryUsage().heapTotal);
  gauge(
    "nodejs_external_memory_bytes",
    "Memory held by JavaScript objects outside the heap, including buffers",
    () => process.memoryUsage().external,
  );
  gauge(
    "nodejs_array_buffers_bytes",
    "Memory allocated for buffers, including the shared buffers that external memory omits",
    () => process.memoryUsage().arrayBuffers,
  );
  new Gauge({
    name: "nodejs_active_resources",
    help: "Sockets, timers and other resources that keep the event loop alive",
    labelNames: ["type"],
    registers: [registry],
    collect() {
      this.reset();
      for (const type of process.getActiveResourcesInfo()) this.inc({ type });
    },
  });
}
