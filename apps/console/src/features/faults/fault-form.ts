/** The fields of the "Inject a fault" dialog, and the rule that they describe. Pure. */
import {
  ANY_FAULT_REQUEST,
  APPLIED_FAULT_ERRORS,
  FAULT_LIMITS,
  type FaultBody,
  type FaultRequestName,
  type FaultRequestType,
  faultRequestTypes,
} from "@vitrine/api";
import type { FaultTransport } from "@vitrine/core";
import { durationError, parseDuration } from "../../format/quantities.ts";
import { formatDuration } from "../../format/time.ts";

export const REQUEST_TYPES = { "": ANY_FAULT_REQUEST, ...faultRequestTypes() };

export type Selector = FaultRequestType["selectors"][number] | "client_id" | "broker";
export type TextField = Selector | "delay" | "responseDelay" | "times" | "skip" | "percent" | "expiresIn";

/** A field that does not apply to the request retains its text, but is not part of the rule. */
export interface FaultForm extends Readonly<Record<TextField, string>> {
  readonly request: FaultRequestName | "";
  readonly via: FaultTransport | "";
  /** `before` and `after` disconnect; `none` only delays. */
  readonly outcome: "error" | "before" | "after" | "none" | "count";
  readonly error: string;
  readonly isApplied: boolean;
}

const NO_EFFECT = {
  outcome: "none",
  error: "",
  isApplied: false,
  delay: "",
  responseDelay: "",
  times: "",
  skip: "",
  percent: "",
} as const;

const preset = (label: string, request: FaultRequestName, fields: Partial<FaultForm>) => ({
  label,
  fields: { ...NO_EFFECT, request, ...fields },
});

/** A preset replaces the request, the effect and the counts, and leaves the selectors. */
export const PRESETS = [
  preset("Rejected writes", "Produce", { outcome: "error", error: "NOT_ENOUGH_REPLICAS", times: "3" }),
  preset("Lost acknowledgement", "Produce", { outcome: "after", times: "1" }),
  preset("Failed commit", "OffsetCommit", { outcome: "error", error: "REBALANCE_IN_PROGRESS", times: "1" }),
  preset("Slow broker", "Produce", { responseDelay: "2s" }),
  preset("Dropped reader", "Fetch", { outcome: "before", times: "1" }),
] as const;

export function initialForm(clientId: string): FaultForm {
  const selectors = { topic: "", partition: "", group: "", transactional_id: "", client_id: clientId, broker: "" };
  return { ...selectors, via: "", expiresIn: "", ...PRESETS[0].fields };
}

/** Replaces the choices that the request does not allow. */
export function withValidChoices(form: FaultForm): FaultForm {
  const { transports } = REQUEST_TYPES[form.request];
  const error = form.error || "UNKNOWN_SERVER_ERROR";
  return {
    ...form,
    via: transports.length > 1 && form.via !== "" && transports.includes(form.via) ? form.via : "",
    error,
    isApplied: isAlwaysApplied(error) || (form.isApplied && APPLIED_FAULT_ERRORS.includes(error)),
  };
}

export function isAlwaysApplied(error: string): boolean {
  return error === "NOT_ENOUGH_REPLICAS_AFTER_APPEND";
}

export function selectorsOf({ request, via }: FaultForm): readonly Selector[] {
  const { selectors, httpSelectors } = REQUEST_TYPES[request];
  return via === "" || via === "kafka" ? [...selectors, "client_id", "broker"] : httpSelectors;
}

/** The rule omits the fields that have an error. The server checks how the fields combine. */
export function ruleOf(form: FaultForm): { rule: FaultBody; errors: ReadonlyMap<TextField, string> } {
  const errors = new Map<TextField, string>();
  const parsed = (field: TextField, parse: (text: string) => number | string) => {
    const result = form[field].trim() === "" ? undefined : parse(form[field].trim());
    if (typeof result !== "string") return result;
    errors.set(field, result);
    return undefined;
  };
  const offered = selectorsOf(form);
  const name = (field: Selector) => (offered.includes(field) && form[field] !== "" ? form[field] : undefined);
  const id = (field: Selector) => (offered.includes(field) ? parsed(field, integer(0)) : undefined);
  const onlyCounts = form.outcome === "count";
  const delay = (field: TextField) => (onlyCounts ? undefined : parsed(field, duration(0, FAULT_LIMITS.delayMs)));
  const fields = {
    request: form.request || undefined,
    via: form.via || undefined,
    topic: name("topic"),
    partition: id("partition"),
    group: name("group"),
    transactional_id: name("transactional_id"),
    client_id: name("client_id"),
    broker: id("broker"),
    error: form.outcome === "error" ? form.error : undefined,
    applied: (form.outcome === "error" && form.isApplied) || undefined,
    disconnect: form.outcome === "before" || form.outcome === "after" ? form.outcome : undefined,
    delay_ms: delay("delay"),
    response_delay_ms: delay("responseDelay"),
    count_only: onlyCounts || undefined,
    times: parsed("times", integer(1)),
    skip: parsed("skip", integer(0)),
    share: parsed("percent", share),
    expires_in_ms: parsed("expiresIn", duration(1, FAULT_LIMITS.expiryMsMax)),
  };
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return { rule: Object.fromEntries(given) as FaultBody, errors };
}

/** The arguments of `vitrine` that add the rule, unquoted. */
export function commandArguments(rule: FaultBody): string[] {
  const flags = Object.entries(rule).flatMap(([field, value]) => {
    const flag = `--${field.replace(/_ms$/, "").replaceAll("_", "-")}`;
    if (typeof value === "boolean") return value ? [flag] : [];
    if (typeof value === "string" || !field.endsWith("_ms")) return [flag, String(value)];
    return [flag, value % 1_000 === 0 ? `${value / 1_000}s` : `${value}ms`];
  });
  return ["faults", "add", ...flags];
}

function integer(min: number) {
  return (text: string) =>
    /^\d{1,9}$/.test(text) && Number(text) >= min ? Number(text) : `Enter an integer of at least ${min}.`;
}

function duration(minMs: number, maxMs: number) {
  return (text: string) => {
    const ms = parseDuration(text);
    if (ms === null) return /^[\d.]+$/.test(text) ? durationError(text) : "Enter a duration such as 500ms or 5s.";
    return ms >= minMs && ms <= maxMs ? ms : `Enter ${minMs} ms to ${formatDuration(maxMs).replace(/ 0+ \w+$/, "")}.`;
  };
}

function share(text: string): number | string {
  const percent = Number(text.replace(/%$/, ""));
  return percent > 0 && percent <= 100 ? Number((percent / 100).toPrecision(10)) : "Enter more than 0, up to 100.";
}
