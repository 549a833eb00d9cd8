/** A server on the memory engine. Finite requests are injected; streams use a real socket. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import type { FastifyInstance, InjectOptions } from "fastify";
import { afterFile } from "../../../e2e/tools/runner/file-cleanup.ts";
import { createHttpServer } from "../src/index.ts";
import type { HttpApiOptions } from "../src/index.ts";
import { Description, type OpenApi } from "./description.ts";
import { MemoryEngine } from "./memory-engine.ts";

const OPENAPI = { method: "GET", url: "/openapi.json", headers: { host: "localhost" } } as const;

export const TOKEN = "token-of-the-tests";

export interface Harness {
  readonly engine: MemoryEngine;
  readonly app: FastifyInstance;
  /** Sends a request, and parses a JSON response. Throws if the response does not match /openapi.json. */
  readonly send: (
    method: InjectOptions["method"] & string,
    url: string,
    body?: string | Buffer | object,
    headers?: Record<string, string>,
  ) => Promise<TestResponse>;
}

export interface TestResponse {
  readonly status: number;
  readonly headers: Record<string, unknown>;
  readonly text: string;
  // Untyped, because the tests compare whole documents.
  readonly json: Record<string, never> & { [name: string]: unknown };
}

/** By `shapeOf` the options. Generating and compiling a document costs more than most tests. */
const descriptions = new Map<string, Promise<Description>>();

/** The routes depend on which options and members of options are set, and on the values of the primitive ones. */
function shapeOf(value: unknown, depth = 2): unknown {
  if (typeof value === "function") return "function";
  if (typeof value !== "object" || value === null) return value;
  return depth === 0 ? "object" : Object.entries(value).map(([name, member]) => [name, shapeOf(member, depth - 1)]);
}

/** A server with further routes, which take the place of the live views. */
export async function serveRoutes(plugin: FastifyPluginAsyncTypebox, options: Partial<HttpApiOptions> = {}) {
  return (await serve({ ...options, live: () => ({ decorate() {}, routes: async () => plugin }) })).app;
}

export async function serve({
  engine = new MemoryEngine(),
  ...options
}: Partial<HttpApiOptions> & { readonly engine?: MemoryEngine } = {}): Promise<Harness> {
  const app = await createHttpServer({
    cluster: sharedCluster(engine),
    role: "gateway",
    guard: { clusterId: engine.clusterId, token: TOKEN, tickets: ["printed"] },
    ...options,
  });
  afterFile(() => {
    app.server.closeAllConnections();
    return app.close();
  });
  let base: Promise<string> | null = null;
  let description: Description | null = null;
  const shape = JSON.stringify(shapeOf(options));
  const send: Harness["send"] = async (method, url, body, headers = {}) => {
    const isObject = typeof body === "object" && !Buffer.isBuffer(body);
    const payload = isObject ? JSON.stringify(body) : body;
    const all = { ...(isObject ? { "content-type": "application/json" } : {}), ...headers };
    if (!/ndjson|json-seq|csv/.test(headers["content-type"] ?? "") && !url.includes("split=")) {
      const given = payload === undefined ? {} : { payload };
      if (!descriptions.has(shape)) descriptions.set(shape, descriptionOf(app));
      description ??= await descriptions.get(shape)!;
      const response = await app.inject({
        method: method as "GET",
        url,
        headers: { host: "localhost:8080", ...all },
        ...given,
      });
      const { statusCode: status, headers: got, payload: text } = response;
      const sent = isObject ? JSON.stringify(body) : body === undefined ? "" : undefined;
      const violation = description.fault({
        method,
        url,
        status,
        contentType: String(got["content-type"]),
        text,
        sent,
      });
      if (violation !== null) throw new Error(`${method} ${url}, /openapi.json: ${violation}`);
      return result(status, got, text);
    }
    // A streamed reply needs a socket.
    base ??= app.listen({ port: 0, host: "127.0.0.1" });
    const response = await fetch((await base) + url, {
      method,
      headers: all,
      ...(payload === undefined ? {} : { body: typeof payload === "string" ? payload : new Uint8Array(payload) }),
    });
    return result(response.status, Object.fromEntries(response.headers), await response.text());
  };
  return { engine, app, send };
}

function result(status: number, headers: Record<string, unknown>, text: string): TestResponse {
  try {
    return { status, headers, text, json: JSON.parse(text) as TestResponse["json"] };
  } catch {
    // The body is not JSON.
    return { status, headers, text, json: {} };
  }
}

async function descriptionOf(app: FastifyInstance): Promise<Description> {
  return new Description(JSON.parse((await app.inject(OPENAPI)).payload) as OpenApi);
}

/** Values of a partition as text, read back through the API. */
export async function valuesOf({ send }: Harness, topic: string): Promise<string[]> {
  const { json } = await send("GET", `/topics/${topic}/records?value_format=text&limit=10000`);
  return (json["records"] as unknown as { value: string }[]).map((record) => record.value);
}

/** Reads a page of records. Its positions are `PARTITION:OFFSET`. */
export async function readPage(h: Harness, url: string) {
  const { status, json } = await h.send("GET", url);
  const records = (json["records"] ?? []) as unknown as { partition: number; offset: number }[];
  return {
    status,
    positions: records.map((record) => `${record.partition}:${record.offset}`),
    next: json["next"],
    json,
  };
}
