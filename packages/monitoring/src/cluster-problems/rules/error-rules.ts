/** Errors that clients keep receiving (PB29, PB30, PB62). */
import { type ClientErrorFields, readOrigin, resourceOfError } from "@vitrine/api";
import { isInFuture, OTHER_ERRORS, upperFirst } from "@vitrine/core";
import type { BrokerFacts } from "./broker-facts.ts";
import { amount, clusterViewers, type Finding, MISSING_TOPIC_MS, SUSTAINED_MS, topicOutages } from "./finding.ts";
import { ReportedTimes } from "./reported-times.ts";

const TRANSIENT_MS = 30_000;
/** A person who tries out a request with curl may repeat a mistake a few times. */
const REPEATS_MIN = { kafka: 3, http: 5, transient: 6 };
const WRITE = /^produce|^POST .*(records|values)/i;

/** The first pattern that matches "ERROR REQUEST" applies. */
const NEXT_STEPS: readonly (readonly [RegExp, string])[] = [
  [/^(MESSAGE|RECORD).*TOO.LARGE/i, "Send smaller records or batches, or raise the topic's max.message.bytes."],
  [/too.large|^HTTP 413/i, "Send less data in each request."],
  [/^INVALID_TIMESTAMP/, "Check the producer's clock, and the topic's limits on timestamps."],
  [/^INVALID_RECORD /, "Correct the producer's records. In a compacted topic, each needs a key."],
  [/GROUP_PROTOCOL|ASSIGNOR/, "Give all members a common partition assignor, or give this client its own group id."],
  [/INSTANCE_ID/, "Give each running consumer its own group.instance.id."],
  [/^PRODUCER_FENCED/, "Give each running producer its own transactional id, and commit before its timeout."],
  [/^INVALID_SESSION/, "Set the session timeout between group.min.session.timeout.ms and its maximum."],
  [/^INVALID_TRANSACTION_T/, "Lower the producer's transaction timeout, or raise transaction.max.timeout.ms."],
  [/MEMBER_(ID|EPOCH)/, "Process records within the consumer's timeouts, and commit only as a member of the group."],
  [/^OFFSET_OUT/, "Read from an offset that exists, or let the consumer reset its position."],
  [/^UNKNOWN_TOPIC_OR/, "Correct the partition number in the client, or add partitions."],
  [/AUTHORIZATION|^denied|^HTTP 403/, "Grant the client's user an ACL for this request, or stop the client."],
  [/SASL|^unauthenticated|^HTTP 401/, "Correct the client's credentials and security protocol."],
  [/QUOTA|^too-many|^token-rate|^HTTP 429/, "Slow the client down, or raise its limit."],
  [/^HTTP 409 POST .subjects/, "Make the schema compatible, or change the subject's compatibility level."],
  [/^HTTP 404 .*(subjects|schemas)|^no-schema/, "Register the schema, or correct the client's subject or registry."],
  [/^schema-mismatch/, "Send values that match the topic's schema, or register a new version."],
  [/LEADER|COORDINATOR|REPLICAS|TIMED_OUT|^internal|^HTTP 5/, "Check the server's log, and the advertised listeners."],
  [/^unknown-|^method-not/, "Correct the client's URL or method, or create what the URL names."],
  [/^foreign-origin/, "If the page is yours, serve it over HTTP and allow its origin with --allow-origin."],
  [/^CONNECTION_CLOSED/, "Check the client's port, security protocol, version and request size."],
];

export function isMissingTopic({ error, category, resource_type: type }: ClientErrorFields): boolean {
  return error === "UNKNOWN_TOPIC_OR_PARTITION" && category === "transient" && type === "topic";
}

export class ErrorRules {
  /** When an outage or a fault rule last explained transient errors. */
  #disruptedMs = -Infinity;
  readonly #times = new ReportedTimes();

  *findings(
    errors: readonly ClientErrorFields[],
    { nodes, hasQuorum }: Pick<BrokerFacts, "nodes" | "hasQuorum">,
    nowMs: number,
  ): Generator<Finding> {
    if (!hasQuorum || nodes.some((node) => node.state !== "online" || node.diskFault || node.fault_rules))
      this.#disruptedMs = nowMs;
    const abnormal = this.#byOwnClock(errors, nowMs).filter(({ category }) => category !== "normal");
    const { pages, others = [] } = Object.groupBy(abnormal, (one) => (isRejectedPage(one) ? "pages" : "others"));
    if (pages !== undefined) yield originFinding(pages);
    for (const [part, all] of Map.groupBy(others, partOf))
      if (this.#keepsRepeating(all)) yield { ...finding(all.toSorted((a, b) => b.count - a.count)), part };
  }

  /** A server whose clock is ahead dates its errors in the future (PB112). */
  #byOwnClock(errors: readonly ClientErrorFields[], nowMs: number): ClientErrorFields[] {
    const ahead = errors.filter((one) => isInFuture(one.last_ts, nowMs));
    this.#times.update(
      ahead.map((one) => [one.id, one.last_ts]),
      nowMs,
    );
    return errors.map((one) => {
      if (!isInFuture(one.last_ts, nowMs)) return one;
      const lastMs = this.#times.localMs(one.id);
      return { ...one, last_ts: lastMs, series_ts: lastMs - (one.last_ts - one.series_ts) };
    });
  }

  #keepsRepeating(all: readonly ClientErrorFields[]): boolean {
    const first = all[0]!;
    const [sinceMs, lastMs] = [startOf(all), Math.max(...all.map((one) => one.last_ts))];
    // A client that restarts may have a new id each time.
    const repeats = all.reduce((sum, one) => sum + one.repeats, 0);
    if (first.category === "failure")
      return lastMs - sinceMs >= SUSTAINED_MS && repeats >= REPEATS_MIN[first.via === "kafka" ? "kafka" : "http"];
    if (isMissingTopic(first)) return lastMs - sinceMs >= MISSING_TOPIC_MS && repeats >= REPEATS_MIN.transient;
    // One election gives many clients one error each.
    const isPersistent = first.error !== OTHER_ERRORS && all.some((one) => one.repeats >= REPEATS_MIN.transient);
    return isPersistent && lastMs - Math.max(sinceMs, this.#disruptedMs) >= TRANSIENT_MS;
  }
}

const startOf = (all: readonly ClientErrorFields[]) => Math.min(...all.map((one) => one.series_ts));
/** A fenced producer gets either error, depending on its request. */
const causeOf = (error: string) => (error === "INVALID_PRODUCER_EPOCH" ? "PRODUCER_FENCED" : error);

function partOf({ category, error, resource_type: type, resource, request }: ClientErrorFields): string {
  return `${category}/${causeOf(error)}/${type}/${resource || request}`;
}

function finding(all: readonly ClientErrorFields[]): Finding {
  const first = all[0]!;
  const { id, resource_type: type, resource: name, request, error, message } = first;
  const guarded = resourceOfError(id);
  const isWrite = type === "topic" && all.some((one) => WRITE.test(one.request));
  const count = all.reduce((sum, one) => sum + one.count, 0);
  const clients = new Set(all.filter(({ host }) => host !== "").map(clientText));
  return {
    kind: isWrite ? "records-rejected" : "requests-rejected",
    resource: type === "subject" ? { type: "service", name: "schema_registry" } : { type, name },
    severity: "warning",
    sinceMs: startOf(all),
    title: isWrite
      ? `Topic ${name} keeps rejecting records`
      : `Requests ${name ? `for ${type} ${name}` : `from ${first.client_id || first.host || "clients"}`} keep failing`,
    evidence: [
      `${upperFirst(request)} failed ${amount(count, "time")} with ${error}`,
      upperFirst(message),
      ...Array.from(clients, (text) => ({ text, audience: clusterViewers })),
    ],
    nextStep:
      NEXT_STEPS.find(([pattern]) => pattern.test(`${causeOf(error)} ${request}`))?.[1] ??
      "Correct the client's request. The response, or the client's log, has the details.",
    causes: first.category === "transient" && type === "topic" ? topicOutages([name]) : [],
    audience: guarded ? (viewer) => viewer.canSee(...guarded) : clusterViewers,
    ...(isMissingTopic(first) && {
      kind: "topic-missing",
      title: `A client waits for ${name}, which does not exist`,
      nextStep: "Create the topic, or correct its name in the client.",
    }),
  };
}

const isRejectedPage = ({ error, client_id: id }: ClientErrorFields) =>
  error === "foreign-origin" && readOrigin(id) === id;

/** A page whose import fails does not retry, so one rejection is enough. `vitrine status` reads the evidence. */
function originFinding(all: readonly ClientErrorFields[]): Finding {
  const origins = new Set(all.toSorted((a, b) => b.last_ts - a.last_ts).map(({ client_id: id }) => id));
  return {
    ...finding(all),
    part: "origins",
    title: "Pages are rejected because their origin is not allowed",
    evidence: Array.from(origins, (origin) => `Pages from ${origin} need --allow-origin ${origin}`),
    nextStep:
      "If a page is yours, add its flag to the server's options; otherwise do nothing. If it is the console behind " +
      "a proxy, forward the Host header instead.",
  };
}

function clientText({ client_id: id, principal, host }: ClientErrorFields): string {
  const user = /^$|:ANONYMOUS$/.test(principal) ? "" : `, as ${principal}`;
  return `From ${id ? `client ${id}` : "a client"} at ${host}${user}`;
}
