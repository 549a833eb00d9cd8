import { httpProblem, type Problem, type ProblemOptions } from "@vitrine/api";

export function invalidFrame(detail: string, more?: Pick<ProblemOptions, "hint" | "errors">): Problem {
  return httpProblem("invalid-frame", detail, more);
}

export function tooManySubs(limit: number, what: string): Problem {
  const detail = `this connection has reached its limit of ${limit} ${what}; end one with unsub first`;
  return httpProblem("too-many-subscriptions", detail, { status: 429, retriable: false });
}

export function unknownView(name: string): Problem {
  return httpProblem("unknown-view", `unknown view ${JSON.stringify(name.slice(0, 100))}`, {
    hint: "views are clusters, cluster, metrics, events, topics, topic:NAME, topic:*, partition:NAME/N, quorum, groups, group:ID, clients, client-errors, client-metrics:ID, transactions",
  });
}

export function badEventCursor(text: string): Problem {
  return httpProblem(
    "invalid-cursor",
    `from ${JSON.stringify(text.slice(0, 100))} is not a valid event cursor; use next from a snap or an event`,
    { title: "Invalid event cursor" },
  );
}
