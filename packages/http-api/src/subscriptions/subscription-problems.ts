import { httpProblem, type HttpProblemOptions, type Problem } from "@vitrine/api";

export function invalidFrame(detail: string, more?: Pick<HttpProblemOptions, "hint" | "errors">): Problem {
  return httpProblem({ status: 422, slug: "invalid-frame", title: "Invalid frame", detail, ...more });
}

export function tooManySubs(limit: number, what: string): Problem {
  const detail = `this connection has reached its limit of ${limit} ${what}; end one with unsub first`;
  return httpProblem({ status: 429, slug: "too-many-subscriptions", title: "Too many subscriptions", detail });
}

export function unknownView(name: string): Problem {
  return httpProblem({
    status: 404,
    slug: "unknown-view",
    title: "Unknown view",
    detail: `unknown view ${JSON.stringify(name.slice(0, 100))}`,
    hint: "views are clusters, cluster, metrics, events, topics, topic:NAME, topic:*, partition:NAME/N, quorum, groups, group:ID, clients, client-errors, client-metrics:ID, transactions",
  });
}

export function badEventCursor(text: string): Problem {
  return httpProblem({
    status: 422,
    slug: "invalid-cursor",
    title: "Invalid event cursor",
    detail: `from ${JSON.stringify(text.slice(0, 100))} is not a valid event cursor; use next from a snap or an event`,
  });
}
