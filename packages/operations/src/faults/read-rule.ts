/** Checks a new fault rule, fills in its defaults, and describes it (FI2). */
import {
  ANY_FAULT_REQUEST,
  APPLIED_FAULT_ERRORS,
  FAULT_LIMITS,
  type FaultBody,
  faultErrors,
  type FaultRequestType,
  faultRequestTypes,
  rejectRequest,
} from "@vitrine/api";
import { closest, counted, type ErrorName, type FaultRule } from "@vitrine/core";
import { describeOutage, outageEffects, readOutage } from "./outage-rule.ts";

const TYPES: ReadonlyMap<string, FaultRequestType> = new Map(Object.entries(faultRequestTypes()));
const selectorsOf = (body: FaultBody) => ANY_FAULT_REQUEST.selectors.filter((name) => body[name] !== undefined);
/** Their items have a type and one name. */
const HAS_ONE_KEY = /^FindCoordinator$|Configs$/;
/** Its name says that the batch is in the log. */
const ALWAYS_APPLIED = "NOT_ENOUGH_REPLICAS_AFTER_APPEND";

/** Returns the rule with the defaults that apply to it. Throws a problem that lists the valid choices. */
export function readRule(body: FaultBody): FaultBody {
  if (body.outage !== undefined || body.schema_registry !== undefined) return readOutage(body, reject);
  const type = body.request === undefined ? ANY_FAULT_REQUEST : TYPES.get(body.request);
  if (type === undefined) rejectChoice("request", body.request!, "a request that a rule can select", [...TYPES.keys()]);
  const via = transportOf(body, type);
  checkEffects(body);
  if (body.seed !== undefined && body.share === undefined) reject("seed", "seed has no effect without share");
  return {
    ...body,
    ...(via !== undefined && { via }),
    ...(body.error === ALWAYS_APPLIED && { applied: true }),
    ...(body.share !== undefined && { seed: body.seed ?? 1 }),
    expires_in_ms: body.expires_in_ms ?? FAULT_LIMITS.expiryMs,
  };
}

/** A rule with a selector that only Kafka requests have says so, instead of missing HTTP requests silently. */
function transportOf(body: FaultBody, type: FaultRequestType): FaultBody["via"] {
  const { request = "all", via } = body;
  const given = selectorsOf(body);
  const unknown = given.find((name) => !type.selectors.includes(name));
  if (unknown !== undefined) {
    const valid = [...type.selectors, "client_id", "broker"].join(", ");
    reject(unknown, `${request} requests cannot be selected by ${unknown}; select them by ${valid}`);
  }
  if (body.partition !== undefined && body.topic === undefined) reject("partition", "partition needs a topic");
  if (HAS_ONE_KEY.test(request) && given.length > 1)
    reject("group", `${request} requests have either a ${given.join(" or a ")}; add one rule for each`);
  if (via !== undefined && !type.transports.includes(via))
    reject("via", `${request} requests are not sent via ${via}; use ${type.transports.join(" or ")}`);
  const kafkaOnly =
    given.find((name) => !type.httpSelectors.includes(name)) ??
    (["client_id", "broker"] as const).find((name) => body[name] !== undefined);
  if (kafkaOnly === undefined || type.transports.length === 1) return via;
  if (via !== undefined && via !== "kafka")
    reject(kafkaOnly, `${request} requests via ${via} can be selected only by ${type.httpSelectors.join(", ")}`);
  return "kafka";
}

function checkEffects(body: FaultBody): void {
  const { request = "a request", error, applied, disconnect } = body;
  const hasEffect = error !== undefined || disconnect !== undefined || body.delay_ms || body.response_delay_ms;
  if (!hasEffect && !body.count_only)
    reject("error", "the rule has no effect; set error, disconnect, delay_ms, response_delay_ms or count_only");
  if (hasEffect && body.count_only)
    reject("count_only", "count_only excludes an error, a disconnect and a delay; omit it, as every rule counts hits");
  if (error !== undefined && disconnect !== undefined)
    reject("disconnect", "a closed connection cannot return an error; set either error or disconnect");
  if (error !== undefined && !faultErrors().includes(error))
    rejectChoice("error", error, "a Kafka error", faultErrors());
  if (applied === false && error === ALWAYS_APPLIED)
    reject("applied", `${error} means that the batch was written; use NOT_ENOUGH_REPLICAS for a rejected write`);
  if (applied !== true || APPLIED_FAULT_ERRORS.includes(error ?? "")) return;
  const alternative = 'set "disconnect": "after" to lose the response of a request that has taken effect';
  const what = error === undefined ? "applied needs an error" : `${request} has no effect when it returns ${error}`;
  reject("applied", `${what}; use one of ${APPLIED_FAULT_ERRORS.join(", ")}, or ${alternative}`);
}

function rejectChoice(field: string, value: string, what: string, choices: readonly string[]): never {
  const sameLetters = choices.find((choice) => choice.toLowerCase() === value.toLowerCase());
  const near = sameLetters ?? closest(value, choices);
  const detail = `${JSON.stringify(value)} is not ${what}${near ? "" : `; the choices are ${choices.join(", ")}`}`;
  reject(field, detail, near && `did you mean ${near}?`, { choices });
}

function reject(field: string, detail: string, hint?: string, extra = {}): never {
  const errors = [{ pointer: `/${field}`, detail }];
  rejectRequest("invalid-fault-rule", detail, { hint, errors, extra });
}

/** The form in which the nodes get a rule that `readRule` has checked. */
export function toFaultRule(id: number, body: FaultBody): FaultRule {
  const types = [...TYPES].filter(([, { selectors }]) => selectorsOf(body).every((name) => selectors.includes(name)));
  return {
    id,
    request: body.request ?? "",
    ...(body.request === undefined && !body.outage && { requests: types.map(([name]) => name) }),
    via: body.via ?? null,
    topic: body.topic ?? null,
    partition: body.partition ?? null,
    group: body.group ?? null,
    clientId: body.client_id ?? null,
    transactionalId: body.transactional_id ?? null,
    broker: body.broker ?? null,
    delayMs: body.delay_ms ?? 0,
    error: (body.error as ErrorName | undefined) ?? null,
    isApplied: body.applied === true,
    responseDelayMs: body.response_delay_ms ?? 0,
    disconnect: body.disconnect ?? null,
    ...outageEffects(body),
  };
}

const TRANSPORT_NAMES = { kafka: "the Kafka protocol", http: "HTTP", websocket: "WebSocket" } as const;

/** For example: "Produce for topic orders: fail with NOT_ENOUGH_REPLICAS, 3 times". */
export function describeRule(body: FaultBody): string {
  if (body.outage !== undefined) return describeOutage(body);
  const { partition, error, disconnect, share } = body;
  const some = <Value>(value: Value | undefined, text: (value: Value) => string) =>
    value === undefined ? [] : [text(value)];
  const delay = (ms: number) => (ms % 1_000 === 0 ? `${ms / 1_000} s` : `${ms} ms`);
  const selectors = [
    body.request ?? "Any request",
    ...some(body.topic, (topic) => (partition === undefined ? `for topic ${topic}` : `for ${topic}-${partition}`)),
    ...some(body.group, (group) => `of group ${group}`),
    ...some(body.transactional_id, (id) => `with transactional id ${id}`),
    ...some(body.client_id, (id) => `from client ${id}`),
    ...some(body.broker, (id) => `to broker ${id}`),
    ...some(body.via, (via) => `over ${TRANSPORT_NAMES[via]}`),
  ];
  const effects = [
    ...some(body.delay_ms || undefined, (ms) => `delay by ${delay(ms)}`),
    ...some(body.response_delay_ms || undefined, (ms) => `delay the response by ${delay(ms)}`),
    ...some(error, (name) => `${body.applied ? "take effect but " : ""}fail with ${name}`),
    ...some(disconnect, (when) => `disconnect ${when} it takes effect`),
  ];
  const limits = [
    ...some(share, (part) => `for ${Number((part * 100).toPrecision(6))}% of requests`),
    ...some(body.times, (times) => (times === 1 ? "once" : `${times} times`)),
    ...some(body.skip || undefined, (skip) => `after ${counted(skip, "request")}`),
  ];
  return `${selectors.join(" ")}: ${[effects.join(" and ") || "only count", ...limits].join(", ")}`;
}
