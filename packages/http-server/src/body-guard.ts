/**
 * Rejects a body that a route would ignore, and shows the request that does what it asks (HS15 to HS17). Otherwise,
 * `DELETE /topics/orders/records` with `{"key":"A1"}` would delete every record.
 */
import { httpProblem, type Problem } from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { READ_METHODS } from "./route-name.ts";
import { canonicalName, type Field, fieldsOf, flagOf, narrowingFields } from "./stray-body.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /** For a route without a `body` schema that still reads or forwards its body, or that removes and stops nothing. */
    readonly skipsBodyGuard?: boolean;
    /** The route deletes no data, so only the fields that are known to ask for less are rejected (HS15). */
    readonly deletesNoData?: boolean;
    /** Routes that do a part of what this one does. A rejection shows the first that takes all of a body's fields. */
    readonly narrower?: readonly Alternative[];
    /** The query parameters of a route that has no `querystring` schema. */
    readonly queryNames?: readonly string[];
    /** Set by `guardBodies`, for the tests that enumerate routes. */
    hasBodyGuard?: boolean;
  }
}

/** Returns advice with a request whose path starts with `root`, or null if it cannot do all that the fields ask. */
export type Alternative = (fields: readonly Field[], request: FastifyRequest, root: string) => string | null;

interface BodyGuardOptions {
  /** Null if the request has no body. */
  readonly readText: (request: FastifyRequest) => Promise<string> | string | null;
  readonly reject: (reply: FastifyReply, problem: Problem) => void;
  /** The start of the request's path that routing has removed, if the same route means something else without it. */
  readonly rootOf?: ((request: FastifyRequest) => string) | undefined;
}

const NAMES_SHOWN_MAX = 5;
const NAME_CHARS_MAX = 60;
/**
 * HS17. Confluent's clients add parameters that we do not know, so the services cannot reject every unknown one. These
 * select a part of something.
 */
const SELECTORS = /^(dry_run|(key|version|partition|topic|offset|task|id|name|subject|connector)s?|before)$/;

/** Call it before adding routes. */
export function guardBodies(app: FastifyInstance, { readText, reject, rootOf }: BodyGuardOptions): void {
  app.addHook("onRoute", (route) => {
    const config = (route.config ??= {});
    const changes = [route.method].flat().some((method) => !READ_METHODS.has(method));
    config.hasBodyGuard = changes && route.schema?.body === undefined && config.skipsBodyGuard !== true;
  });
  // Before validation, so that `{"before":5}` gets this advice rather than "?before is required".
  app.addHook("preValidation", (request, reply, done) => {
    if (request.routeOptions.config.hasBodyGuard !== true) return done();
    const check = (text: string | null) => {
      const problem = ignoredInput(request, text ?? "", rootOf?.(request) ?? "");
      if (problem === null) done();
      else reject(reply, problem);
    };
    const text = readText(request);
    if (text instanceof Promise) text.then(check).catch(done);
    else check(text);
  });
}

function ignoredInput(request: FastifyRequest, body: string, root: string): Problem | null {
  const { config, schema, url } = request.routeOptions;
  const path = pathParameters(request);
  const resource = ownValue(path, /:(\w+)$/.exec(url!)?.[1] ?? "");
  const query = queryOf(request);
  const unknown = query.filter(([name]) => !queryNames(request).includes(name) && SELECTORS.test(canonicalName(name)));
  const inQuery = narrowingFields(unknown, { parameters: path, resource });
  const parameters = { ...objectOf(query.map(([name, value]) => [canonicalName(name), value])), ...path };
  const mayNarrow = ([name]: Field) =>
    config.deletesNoData !== true ||
    SELECTORS.test(name) ||
    queryNames(request).some((known) => canonicalName(known) === name);
  const inBody = narrowingFields(fieldsOf(body), { parameters, resource }).filter(mayNarrow);
  const fields = [...inQuery, ...inBody];
  if (fields.length === 0) return null;
  const alternatives = inBody.length > 0 ? [sameRoute, ...(config.narrower ?? [])] : (config.narrower ?? []);
  const advice = alternatives.map((alternative) => alternative(fields, request, root)).find((text) => text !== null);
  if (inBody.length > 0) {
    const detail = `this endpoint takes no body, but got ${describe(inBody)}; nothing was changed`;
    const hint = advice ?? wholeEffectHint(request, fields, "a body");
    return httpProblem("invalid-body", detail, { hint });
  }
  // The validation of the query rejects it next, and lists the known parameters.
  if (advice === undefined && schema?.querystring !== undefined) return null;
  const error = { pointer: `?${inQuery[0]![0]}`, detail: "is not a known parameter" };
  const [detail, hint] = [`${error.pointer} ${error.detail}`, advice ?? wholeEffectHint(request, fields, "it")];
  return httpProblem("invalid-parameter", detail, { hint, errors: [error] });
}

/** If no request does what the fields ask, the caller must still learn what the bare one would do. */
function wholeEffectHint(request: FastifyRequest, fields: readonly Field[], rejected: string): string {
  const { summary } = (request.routeOptions.schema ?? {}) as { readonly summary?: string };
  const lacksDryRun = fields.some(([name]) => name === "dry_run") && !queryNames(request).includes("dry_run");
  return (
    `this endpoint ${lacksDryRun ? "has no dry run" : "cannot be limited in that way"}. Only if you want its whole ` +
    `effect${summary === undefined ? "" : ` (${summary})`}, repeat the request without ${rejected}`
  );
}

/** Only names, because a value may be a secret. */
function describe(fields: readonly Field[]): string {
  const names = [...new Set(fields.map(([name]) => name.slice(0, NAME_CHARS_MAX)))];
  const shown = names.slice(0, NAMES_SHOWN_MAX).map((name) => (name === "" ? "text" : JSON.stringify(name)));
  return shown.join(", ") + (names.length > shown.length ? ", and more" : "");
}

/** The fields belong in this route's query. */
const sameRoute: Alternative = (fields, request, root) => {
  const url = request.routeOptions.url!;
  const kept = queryOf(request).filter(([name]) => queryNames(request).includes(name));
  const target = fill({ url, names: queryNames(request), defaults: objectOf(kept) }, fields, request);
  return target && `put the options in the query. ${requestText(request.method, root + target)}`;
};

/**
 * An alternative whose `url` takes its parameters from the request's path and from the fields. Its query lists the
 * parameters that fields may set, with their defaults: `/topics/:topic/partitions/:partition/records?before=latest`.
 */
export function narrowerRoute(purpose: string, method: string, template: string): Alternative {
  const [url, search] = template.split("?") as [string, string?];
  const defaults = objectOf([...new URLSearchParams(search)]);
  return (fields, request, root) => {
    const target = fill({ url, names: Object.keys(defaults), defaults }, fields, request);
    return target && `${purpose}. ${requestText(method, root + target)}`;
  };
}

/** The end of an advice whose request can be sent as it is. */
export function requestText(method: string, target: string, body?: unknown): string {
  return `Send: ${method} ${target}${body === undefined ? "" : ` with the body ${JSON.stringify(body)}`}`;
}

interface Template {
  readonly url: string;
  readonly names: readonly string[];
  readonly defaults: Readonly<Record<string, string>>;
}

/** Null unless every field has a place of its own, so that the advice never does more than the body asked for. */
function fill({ url, names, defaults }: Template, fields: readonly Field[], request: FastifyRequest): string | null {
  const given = new Map<string, string>();
  for (const [name, value] of fields) {
    // The routes that delete records call their offset `before`.
    const known = name === "offset" && names.includes("before") ? "before" : name;
    if (typeof value === "object" || given.has(known)) return null;
    given.set(known, String(value as string | number | boolean));
  }
  const own = pathParameters(request);
  const take = (name: string) => {
    const value = given.get(name);
    given.delete(name);
    return value;
  };
  const segments = url.split("/").map((segment) => {
    if (!segment.startsWith(":")) return segment;
    const value = ownValue(own, segment.slice(1)) ?? take(segment.slice(1));
    // A client would remove these segments, and so reach the wider route again.
    return value === undefined || /^\.{0,2}$/.test(value) ? null : encodeURIComponent(value.toWellFormed());
  });
  const query = new URLSearchParams(defaults);
  for (const name of names) {
    const value = take(canonicalName(name));
    if (value !== undefined) query.set(name, name === "dry_run" && flagOf(value) !== false ? "1" : value);
  }
  if (given.size > 0 || segments.includes(null)) return null;
  return segments.join("/") + (query.size > 0 ? `?${query.toString()}` : "");
}

function pathParameters({ params }: FastifyRequest): Readonly<Record<string, string>> {
  return params as Record<string, string>;
}

function queryOf({ query }: FastifyRequest): [string, string][] {
  if (query instanceof URLSearchParams) return [...query];
  return Object.entries(query as object).map(([name, value]) => [name, String(value)]);
}

function queryNames({ routeOptions: { config, schema } }: FastifyRequest): readonly string[] {
  return config.queryNames ?? Object.keys((schema?.querystring as { properties?: object })?.properties ?? {});
}
