/** What HTTP requests and WebSocket frames share when a fault rule takes them. */
import { FAULTS_HEADER, kafkaProblem, type Problem } from "@vitrine/api";
import {
  errorInfo,
  type FaultPoint,
  type FaultRule,
  type FaultSubject,
  type InjectedFault,
  injectedMessage,
  selectsType,
} from "@vitrine/core";
import type { FastifyRequest } from "fastify";

/** The console, the cluster's own processes and a test's checks opt out. Browsers cannot give a WebSocket a header. */
export function isExempt({ headers }: FastifyRequest): boolean {
  return headers[FAULTS_HEADER] === "off";
}

/** Resolves after the rule's delay, or with null if no rule takes the request. */
export async function claimFault(
  point: FaultPoint,
  subject: FaultSubject,
  only?: FaultRule,
): Promise<InjectedFault | null> {
  const taken = await new Promise<InjectedFault | null>((resolve) =>
    point.claim(
      subject,
      (fault) => (fault ? fault.wait(fault.rule.delayMs, () => resolve(fault)) : resolve(null)),
      only,
    ),
  );
  // The request has waited for the end of an outage, and another outage or rule may select it now.
  return taken?.rule.outage === "hang" && takesEffect(taken.rule) ? claimFault(point, subject, only) : taken;
}

export function responseDelay(fault: InjectedFault): Promise<void> {
  return new Promise((resolve) => fault.wait(fault.rule.responseDelayMs, resolve));
}

/** Whether the request is served, so that the fault acts on its response. */
export function takesEffect({ error, isApplied, disconnect }: FaultRule): boolean {
  return error === null ? disconnect !== "before" : isApplied;
}

/** Calls the listener, outside the broker's turn, for each new rule that cuts the reads that are already open. */
export function onDisconnectRule(point: FaultPoint, closing: AbortSignal, listener: (rule: FaultRule) => void): void {
  const stop = point.onRule((rule) => {
    if (selectsType(rule, "Fetch") && rule.disconnect !== null) queueMicrotask(() => listener(rule));
  });
  closing.addEventListener("abort", stop);
}

export function injectedProblem(rule: FaultRule): Problem {
  const problem = kafkaProblem(rule.error!, `${injectedMessage(rule)}. ${errorInfo(rule.error!).message}`, {
    fault_rule: rule.id,
  });
  return rule.isApplied && problem.side_effects === "none" ? { ...problem, side_effects: "possible" } : problem;
}
