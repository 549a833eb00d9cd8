/** The one place where fault rules act on HTTP requests: a hook on the routes that read and write records (FI13). */
import type { IncomingMessage, ServerResponse } from "node:http";
import { type FaultRequestName, throwProblem } from "@vitrine/api";
import type { FaultPoint, FaultSubject, InjectedFault } from "@vitrine/core";
import { countRejection, releaseCharge } from "@vitrine/http-server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { problemText } from "../errors/error-reply.ts";
import type { TailGate } from "../http/tail-gate.ts";
import {
  claimFault,
  injectedProblem,
  isExempt,
  onDisconnectRule,
  responseDelay,
  takesEffect,
} from "./injected-fault.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /** The Kafka request that the route stands for, by which fault rules select it. */
    readonly kafkaRequest?: FaultRequestName;
  }
}

const lostResponses = new WeakSet<ServerResponse>();

/**
 * Whether a rule has cut the connection after the request took effect, as a network would without the server knowing.
 */
export function isLostInTransit(response: ServerResponse): boolean {
  return lostResponses.has(response);
}

interface Params {
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly member?: string;
  readonly queue?: string;
}

/** Call it before adding routes. The hook runs after authentication, and returns at once while there are no rules. */
export function injectRouteFaults(app: FastifyInstance, point: FaultPoint): void {
  app.addHook("onRoute", (route) => {
    const name = route.config?.kafkaRequest;
    if (name === undefined) return;
    const hook = (request: FastifyRequest, reply: FastifyReply, done: (error?: Error) => void) => {
      if (point.ruleCount === 0) return done();
      subjectOf(request, name)
        .then((subject) => injectFault(point, reply, subject))
        .then((proceeds) => proceeds && done(), done);
    };
    route.preHandler = [route.preHandler ?? [], hook].flat();
  });
}

/** Applies each new disconnect rule to the tails that are already open. */
export function disconnectTails(point: FaultPoint, gate: TailGate, closing: AbortSignal): void {
  onDisconnectRule(point, closing, (rule) => {
    for (const { request, raw } of gate.replies) {
      if (isExempt(request) || request.routeOptions.config.kafkaRequest !== "Fetch") continue;
      void subjectOf(request, "Fetch")
        .then((subject) => claimFault(point, subject, rule))
        .then((fault) => fault && responseDelay(fault).then(() => raw.destroy()));
    }
  });
}

async function subjectOf({ params, query, services }: FastifyRequest, request: string): Promise<FaultSubject> {
  const { topic, partition, group, member, queue } = params as Params;
  if (topic !== undefined) {
    const listed = (query as { partitions?: string }).partitions?.split(",").map(Number) ?? null;
    return {
      request,
      via: "http",
      topics: [{ name: topic, partitions: partition === undefined ? listed : [partition] }],
    };
  }
  const subject = { request, via: "http", groups: [group ?? queue!] } as const;
  if (request !== "Fetch") return subject;
  // Only the process that hosts a member knows its topics. Any other member counts as a reader of all topics.
  const session = await services.sessions.find(group!, member!).catch(() => null);
  return { ...subject, topics: session?.topics.map((name) => ({ name, partitions: null })) ?? null };
}

/** Resolves with whether the request is to be served, or rejects with the injected error. */
export async function injectFault(point: FaultPoint, reply: FastifyReply, subject: FaultSubject): Promise<boolean> {
  if (isExempt(reply.request)) return true;
  keepReceivedBody(reply.request.raw);
  const fault = await claimFault(point, subject);
  if (fault === null) return true;
  const { rule } = fault;
  // A read of a topic changes nothing, and its response may never end.
  const isPlainRead = subject.request === "Fetch" && subject.groups === undefined;
  if (takesEffect(rule) && !isPlainRead) {
    interceptResponse(reply, fault);
    return true;
  }
  await responseDelay(fault);
  if (rule.error !== null) throwProblem(injectedProblem(rule));
  if (rule.disconnect === null) return true;
  // The handler, which would release the parsed body, never runs.
  releaseCharge(reply.request.raw);
  reply.hijack().raw.destroy();
  return false;
}

/**
 * Node discards an unread body when its connection closes. A delayed request must take effect even if its client has
 * given up, as it would on a slow server.
 */
function keepReceivedBody(raw: IncomingMessage): void {
  const destroy = raw.destroy.bind(raw);
  raw.destroy = (error) => (raw.complete && raw.readableLength > 0 ? raw : destroy(error));
}

/** Works on the raw response, because a streamed write sends its receipts without Fastify's hooks. */
function interceptResponse(reply: FastifyReply, fault: InjectedFault): void {
  const { rule } = fault;
  const { raw } = reply;
  const isDiscarded = rule.error !== null || rule.disconnect !== null;
  if (!isDiscarded && rule.responseDelayMs === 0) return;
  // So far these are only the guard's headers, such as those for CORS.
  const headers = reply.getHeaders() as Record<string, string>;
  const finish = (args: Parameters<ServerResponse["end"]>) => {
    for (const name of Object.keys(replacements)) Reflect.deleteProperty(raw, name);
    if (rule.disconnect !== null) {
      lostResponses.add(raw);
      return void raw.destroy();
    }
    if (rule.error === null) return void raw.end(...args);
    const problem = injectedProblem(rule);
    for (const name of raw.getHeaderNames()) raw.removeHeader(name);
    raw.writeHead(problem.status, { ...headers, "content-type": "application/problem+json" });
    countRejection(reply.request, problem);
    raw.end(problemText(problem, reply.request.id));
  };
  let hasEnded = false;
  const replacements = {
    end(...args: Parameters<ServerResponse["end"]>) {
      if (!hasEnded) void responseDelay(fault).then(() => finish(args));
      hasEnded = true;
      // Fastify would otherwise consider the reply unsent.
      reply.hijack();
      return raw;
    },
    ...(isDiscarded && {
      writeHead: () => raw,
      flushHeaders() {},
      write(...args: unknown[]) {
        const onWritten = args.at(-1);
        if (typeof onWritten === "function") queueMicrotask(onWritten as () => void);
        return true;
      },
    }),
  };
  Object.assign(raw, replacements);
}
