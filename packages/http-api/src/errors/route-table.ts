import { httpProblem, type Problem } from "@vitrine/api";
import { closest } from "@vitrine/core";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { pathHint } from "./path-hint.ts";

/** The routes of these paths pass the request for a missing file on to the not-found handler. */
const FILE_PATH = /^\/(?:assets|docs)\//;

/** Tracks the registered paths, so that a wrong method gets 405 with Allow and a misspelled path gets a hint. */
export class RouteTable {
  readonly #routes: { readonly segments: readonly string[]; readonly method: string }[] = [];
  readonly #leadingSegments = new Set<string>();

  constructor(routes: FastifyInstance["routes"]) {
    for (const { method, url, config } of routes) {
      // The console's files match any path of one segment.
      if (url === "/:file") continue;
      this.#add(url, method);
      if (!config.isUnversioned) this.#add(`/v1${url}`, method);
    }
  }

  /** `url` is in router syntax, where `::` is a literal colon. */
  #add(url: string, method: string): void {
    const segments = url
      .split("/")
      .slice(1)
      .map((segment) => segment.replaceAll("::", ":"));
    for (const word of segments.slice(0, 2)) if (/^[a-z]/.test(word)) this.#leadingSegments.add(word);
    this.#routes.push({ segments, method });
  }

  /** Whether this is the first or second segment of a registered path. */
  hasSegment(word: string): boolean {
    return this.#leadingSegments.has(word);
  }

  /** The methods that the path supports. */
  methodsOf(path: string): string[] {
    const segments = path.split("/").slice(1);
    const methods = this.#routes.filter((route) => matches(route.segments, segments)).map((route) => route.method);
    return [...new Set(methods)].sort();
  }

  /** Explains common mistakes with curl, where -T implies PUT and -d implies POST. */
  #methodHint(path: string, method: string, allow: readonly string[]): string | null {
    if (method === "PUT" && allow.includes("POST")) return "curl -T sends a PUT: add -X POST";
    if (method === "POST" && this.methodsOf(`${path}/records`).includes("POST"))
      return `produce records to ${path}/records or ${path}/values`;
    if (method === "POST" && /^(\/v1)?\/queues\/[^/]+(\/jobs)?$/.test(path))
      return "to add a job, produce a record to the queue's topic: POST /topics/TOPIC/values";
    if (method === "POST" && this.methodsOf(`${path}/NAME`).includes("PUT")) return `PUT ${path}/NAME creates one`;
    return null;
  }

  missing(request: FastifyRequest): [Problem, Record<string, string>] {
    const path = request.clientUrl.split("?")[0]!;
    const allow = this.methodsOf(path);
    if (allow.includes(request.method) && FILE_PATH.test(path)) {
      const detail = `the file ${JSON.stringify(path.slice(0, 200))} is not part of this build; reload the page`;
      return [httpProblem("unknown-file", detail), {}];
    }
    if (allow.length > 0) {
      const list = allow.join(", ");
      const detail = `${path} does not support ${request.method}; use ${list}`;
      const hint = keyDeletionHint(request.method, path) ?? this.#methodHint(path, request.method, allow);
      return [httpProblem("method-not-allowed", detail, { hint: hint ?? undefined }), { allow: list }];
    }
    const word = path.split("/").find((part) => part !== "" && part !== "v1") ?? "";
    const near = closest(word, this.#leadingSegments);
    const first = near === undefined || near === word ? "GET / lists the endpoints" : `did you mean /${near}?`;
    const patterns = this.#routes.map(({ segments }) => segments);
    return [
      httpProblem("unknown-path", `no endpoint exists at ${JSON.stringify(path.slice(0, 200))}`, {
        hint:
          keyDeletionHint(request.method, path) ?? slashHint(request.method, path) ?? pathHint(path, patterns) ?? first,
      }),
      {},
    ];
  }
}

/** For guesses such as `DELETE /topics/seats/records/A1`. The nearest route would delete all records. */
function keyDeletionHint(method: string, path: string): string | null {
  const topicPath = /^((?:\/v1)?\/topics\/[\w.-]+)\/(?:values|latest|keys?|records)(?:\/|$)/.exec(path)?.[1];
  if (method !== "DELETE" || topicPath === undefined) return null;
  return `to delete a key, write a tombstone: POST {"key":KEY,"tombstone":true} to ${topicPath}/records`;
}

/** Without its last slash, such a path would delete the whole of what it meant to delete a part of. */
function slashHint(method: string, path: string): string | null {
  return method === "DELETE" && path.endsWith("/") ? "the path ends with a slash, so a name may be missing" : null;
}

function matches(pattern: readonly string[], path: readonly string[]): boolean {
  for (let i = 0; i < pattern.length; i++) {
    if (pattern[i] === "*") return i < path.length;
    if (i >= path.length || (!pattern[i]!.startsWith(":") && pattern[i] !== path[i])) return false;
    if (pattern[i]!.startsWith(":") && path[i] === "") return false;
  }
  return pattern.length === path.length;
}
