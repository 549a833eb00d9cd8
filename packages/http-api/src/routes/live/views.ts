/**
 * Live views over SSE: `GET /live?view=cluster&view=topic:orders&hz=4` and `GET /cluster/events`, both also under
 * `/v1`. Event bodies are the WebSocket frames without `t` and `id`. With a JSON Accept header, `/live` returns one
 * snapshot and `/cluster/events` a list.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { describeEvent, parseView, type Problem, ProblemError, throwProblem, type ViewSpec } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import type { PastCluster } from "@vitrine/kafka-client/engine";
import { URL_TOKEN_PAGES } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { watchAccess } from "../../access/access-watch.ts";
import { SharedLimit } from "../../access/shared-limit.ts";
import { toProblem } from "../../errors/to-problem.ts";
import type { RingEntry } from "@vitrine/monitoring/live-state";
import { snapBody, type ViewMessage, type ViewSink, viewQuery } from "@vitrine/monitoring/live-state";
import { afterCatchingUp, needsMetadata } from "../../access/catching-up.ts";
import { negotiate } from "../../http/negotiation.ts";
import { RETRY_MS } from "../../errors/error-reply.ts";
import type { HttpContext } from "../../options.ts";
import { clusterAt } from "../../reading/past/cluster-at.ts";
import { pastRows, type PastViews } from "../../reading/past/past-views.ts";
import { parameterProblem, rejectParameter, unknownParameter } from "../../http/query.ts";
import { ByMediaType, NO_CONTENT_SCHEMA, replies } from "../schemas.ts";
import { errorLine, StreamReply } from "../../http/stream-reply.ts";
import { badEventCursor, unknownView } from "../../reading/subscriptions/subscription-problems.ts";
import { viewDenial } from "../../live/view-permissions.ts";

const VIEWS_MAX = 16;
/** Ticks are skipped while a stream has more unsent bytes than this. */
const BUFFER_MAX = 1024 * 1024;
/** Lower than the limit of tails, because each stream may fill its own buffer. */
const STREAMS_MAX = 2_000;
const COMMENT_MS = 15_000;
const EVENTS_DEFAULT = 100;

const SSE = "text/event-stream";
const JSON_TYPE = "application/json";
const NDJSON = "application/x-ndjson";

const LiveQuery = Type.Object({
  view: Type.Optional(
    Type.Array(Type.String(), {
      description:
        "clusters, cluster, metrics, events, topics, topic:NAME, topic:*, partition:NAME/N, quorum, groups, " +
        "group:ID, clients, client-errors, client-metrics:ID, transactions, problems; may be repeated",
    }),
  ),
  hz: Type.Optional(Type.Number({ description: "requested frames per second" })),
  from: Type.Optional(Type.String({ description: "event cursor to resume from; Last-Event-ID takes precedence" })),
  accept: Type.Optional(
    Type.String({ description: "overrides the Accept header, for EventSource and browser address bars" }),
  ),
  at: Type.Optional(Type.String({ description: "JSON only: the state at a past time, age or metadata log offset" })),
});
const EventsQuery = Type.Object({
  from: Type.Optional(Type.String({ description: "event cursor, earliest, or -N for the last N" })),
  limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 10_000 })),
  follow: Type.Optional(Type.Boolean({ description: "NDJSON: keep the connection open and stream new events" })),
  accept: Type.Optional(Type.String()),
});

const Lines = Type.String();
const EventsReply = new ByMediaType({
  "application/json": Type.Object({ data: Type.Array(NO_CONTENT_SCHEMA), next: Type.String() }),
  "application/x-ndjson": Lines,
  "text/event-stream": Lines,
});

export const viewRoutes: FastifyPluginAsyncTypebox<{ readonly past: PastViews }> = async (app, { past }) => {
  const { context } = app;
  const streamsMax = Math.min(STREAMS_MAX, context.limits.tailsMax);
  const streams = new SharedLimit(
    streamsMax,
    "too-many-streams",
    `this process has reached its limit of ${streamsMax} live streams; retry later or use the WebSocket`,
  );
  const parts = { context, past, streams };
  app.get("/live", {
    schema: {
      tags: ["cluster"],
      operationId: "live",
      summary: "Live views, as SSE or one snapshot",
      querystring: LiveQuery,
      response: replies(
        { 200: new ByMediaType({ "application/json": Type.Unknown(), "text/event-stream": Lines }) },
        [404, 406, 410, 422, 503],
      ),
    },
    config: {
      permission: { checkedBy: "each view has its own permission, and includes only what the caller may DESCRIBE" },
      openTo: URL_TOKEN_PAGES,
    },
    ...skipValidation,
    onRequest: afterCatchingUp(requiresMetadata),
    handler: (request, reply) => live(request, reply, parts),
  });
  app.get("/cluster/events", {
    schema: {
      tags: ["cluster"],
      operationId: "clusterEvents",
      summary: "Cluster events, as SSE, NDJSON or a list",
      description:
        "As text/event-stream, this is the `events` view: first a snap, whose id is the cursor to resume " +
        "from, then each event as it happens. With Last-Event-ID or from, missed events precede the snap. " +
        'NDJSON with follow=1 omits the snap: each line is an event, or {"gap": ...} if events were lost.',
      querystring: EventsQuery,
      response: replies({ 200: EventsReply }, [406, 422, 503]),
    },
    config: { permission: { checkedBy: "includes only the events of resources that the caller may DESCRIBE" } },
    ...skipValidation,
    handler: (request, reply) => clusterEvents(request, reply, parts),
  });
};

/** Bypasses the shared parameter parser, because `view` may be repeated. */
const skipValidation = { validatorCompiler: () => (value: unknown) => ({ value }) };

function requiresMetadata({ query }: FastifyRequest): boolean {
  const { view = [], at } = query as { readonly view?: string | string[]; readonly at?: unknown };
  return at !== undefined || [view].flat().some((name) => needsMetadata(parseView(name)));
}

interface Parts {
  readonly context: HttpContext;
  readonly past: PastViews;
  readonly streams: SharedLimit;
}

function live(request: FastifyRequest, reply: FastifyReply, parts: Parts): FastifyReply | Promise<FastifyReply> {
  const query = new Query(request, ["view", "hz", "from", "accept", "at"]);
  const names = query.all("view");
  if (names.length === 0) rejectParameter("?view", "is required", "?view=cluster");
  if (names.length > VIEWS_MAX) rejectParameter("?view", `may be specified at most ${VIEWS_MAX} times`);
  const views = names.map((name) => parseView(name) ?? throwProblem(unknownView(name)));
  const hz = query.number("hz", 0.1, 60);
  const type = negotiate(request.headers.accept, query.one("accept"), [JSON_TYPE, SSE]);
  const at = query.one("at");
  // A stream reports a denied view with an error event, as long as there is another view to send.
  const denials = views.flatMap((view) => viewDenial(request.identity, view) ?? []);
  if (denials.length === views.length || (denials.length > 0 && type === JSON_TYPE)) throwProblem(denials[0]!);
  if (type === JSON_TYPE)
    return sendSnaps(
      reply,
      names,
      at === undefined ? request.live.snapshots(views) : pastSnaps(parts.past, clusterAt(request.engine, at), views),
    );
  if (at !== undefined)
    rejectParameter("?at", "applies only to snapshots, not to streams", "add accept=application/json");
  const from = cursorOf(request, query);
  const stream = openStream(request, reply, parts);
  const subscriptions = new Set(
    views.map((view, index) => {
      const sink = sseSink(stream, names.length > 1 ? `"view":${JSON.stringify(names[index])},` : "");
      return { view, sink, subscription: request.live.subscribe({ view, hz, from, sink }) };
    }),
  );
  const endDenied = () => {
    for (const open of subscriptions) {
      const problem = viewDenial(request.identity, open.view);
      if (problem === null) continue;
      subscriptions.delete(open);
      open.subscription.close();
      open.sink.failed?.(new ProblemError(problem));
    }
    if (subscriptions.size === 0) stream.end();
  };
  if (denials.length > 0) endDenied();
  // The stream itself ends when the credentials become invalid.
  const stopWatching = watchAccess(request.identity, { onInvalid() {}, onPermissionsChanged: endDenied });
  const clock = setInterval(() => {
    if (stream.bufferedBytes < BUFFER_MAX)
      stream.write(`event: clock\ndata: ${JSON.stringify({ ts: Date.now(), ages: request.live.ages() })}\n\n`);
  }, 1_000);
  stream.gone.addEventListener("abort", () => {
    clearInterval(clock);
    stopWatching();
    for (const { subscription } of subscriptions) subscription.close();
  });
  for (const { subscription } of subscriptions) subscription.begin();
  return reply;
}

/** Sends one view's snapshot as a document, and those of several views as a list. */
async function sendSnaps(
  reply: FastifyReply,
  names: readonly string[],
  bodies: Promise<string[]> | string[],
): Promise<FastifyReply> {
  const snaps = (await bodies).map((body, index) => `{"view":${JSON.stringify(names[index])},${body}}`);
  const text = snaps.length === 1 ? snaps[0]! : `[${snaps.join(",")}]`;
  return reply.header("cache-control", "no-store").type(JSON_TYPE).serializer(String).send(`${text}\n`);
}

/** Snapshots of a past point in time: `ts` is its time, and `at` its offset in the metadata log. */
function pastSnaps(past: PastViews, pointInTime: PastCluster, views: readonly ViewSpec[]): string[] {
  const source = past.at(pointInTime);
  source.refresh();
  return views.map((view) => {
    const { rows, info } = viewQuery(source.tables, view, null, pointInTime.engine.visibility).snapshot();
    const { timestampMs: nowMs, offset } = pointInTime;
    return `"at":${offset},${snapBody({ view, nowMs, next: source.events.cursor, rows: pastRows(view, rows), info })}`;
  });
}

function clusterEvents(request: FastifyRequest, reply: FastifyReply, parts: Parts): FastifyReply {
  const query = new Query(request, ["from", "limit", "follow", "accept"]);
  const limit = query.number("limit", 1, 10_000) ?? EVENTS_DEFAULT;
  const follow = query.flag("follow");
  const type = negotiate(request.headers.accept, query.one("accept"), [JSON_TYPE, SSE, NDJSON]);
  const from = cursorOf(request, query);
  if (type === SSE || (type === NDJSON && follow)) {
    const stream = openStream(request, reply, parts, type);
    const sink = type === SSE ? sseSink(stream, "") : linesSink(stream);
    const subscription = request.live.subscribe({ view: { kind: "events" }, from, sink });
    stream.gone.addEventListener("abort", () => subscription.close());
    subscription.begin();
    return reply;
  }
  const { entries, next } = request.live.events(from, limit);
  reply.header("cache-control", "no-store").serializer(String).type(type);
  if (type === NDJSON) return reply.send(entries.map(eventLine).join(""));
  return reply.send(
    `{"data":[${entries.map((entry) => eventLine(entry).trimEnd()).join(",")}],"next":${JSON.stringify(next)}}\n`,
  );
}

/** NDJSON omits the snapshot, so every line is an event or a gap. */
function linesSink(stream: StreamReply): ViewSink {
  return {
    write(messages) {
      for (const message of messages) {
        if (message.t === "event") stream.write(`{${message.body}}\n`);
        else if (message.t === "gap") stream.write(`{"gap":{${message.body}}}\n`);
      }
    },
    blocked: () => stream.bufferedBytes > BUFFER_MAX,
    failed: () => stream.end(),
  };
}

/** Includes the event's message, for reading in a terminal. */
function eventLine(entry: RingEntry): string {
  return `{${entry.body},"text":${JSON.stringify(describeEvent(entry.e))}}\n`;
}

function openStream(request: FastifyRequest, reply: FastifyReply, parts: Parts, type: string = SSE): StreamReply {
  const { streams, context } = parts;
  const release = streams.take(request.principal);
  const stream = new StreamReply(request, reply, type);
  stream.endIfRevoked(type === SSE ? (problem) => sseError("", problem) : errorLine);
  if (type === SSE) stream.write(`: connected\nretry: ${RETRY_MS}\n\n`);
  const comment = setInterval(() => type === SSE && stream.write(": \n\n"), COMMENT_MS);
  const end = () => stream.end();
  context.closing.addEventListener("abort", end);
  stream.gone.addEventListener("abort", () => {
    release();
    clearInterval(comment);
    context.closing.removeEventListener("abort", end);
  });
  return stream;
}

function sseSink(stream: StreamReply, name: string): ViewSink {
  return {
    write: (messages: readonly ViewMessage[]) => {
      stream.write(messages.map((message) => sseText(message, name)).join(""));
    },
    blocked: () => stream.bufferedBytes > BUFFER_MAX,
    failed: (error) => void stream.write(sseError(name, toProblem(error))),
  };
}

function sseError(name: string, problem: Problem): string {
  return `event: error\ndata: {${name}"problem":${JSON.stringify(problem)}}\n\n`;
}

function sseText(message: ViewMessage, name: string): string {
  const id = message.next === null ? "" : `id: ${message.next}\n`;
  return `event: ${message.t}\n${id}data: {${name}"seq":${message.seq},${message.body}}\n\n`;
}

/** Last-Event-ID takes precedence over `?from=`. Undefined means the current position. */
function cursorOf(request: FastifyRequest, query: Query): string | undefined {
  const header = request.headers["last-event-id"];
  const text = typeof header === "string" && header !== "" ? header : query.one("from");
  if (text !== undefined && !request.live.isEventCursor(text)) throwProblem(badEventCursor(text));
  return text;
}

/** Raw query parameters. Unknown names are rejected. */
class Query {
  readonly #values: Readonly<Record<string, string | string[] | undefined>>;

  constructor(request: FastifyRequest, names: readonly string[]) {
    this.#values = request.query as Record<string, string | string[] | undefined>;
    const unknown = Object.keys(this.#values).filter((name) => !names.includes(name));
    if (unknown.length === 0) return;
    throwProblem(parameterProblem(unknown.map((name) => unknownParameter(name, `?${name}`, names))));
  }

  all(name: string): readonly string[] {
    const value = ownValue(this.#values, name);
    if (value === undefined) return [];
    return Array.isArray(value) ? value : [value];
  }

  one(name: string): string | undefined {
    const values = this.all(name);
    if (values.length > 1) rejectParameter(`?${name}`, "is specified more than once");
    return values[0];
  }

  flag(name: string): boolean {
    const text = this.one(name) ?? "0";
    if (!["1", "true", "", "0", "false"].includes(text)) rejectParameter(`?${name}`, "must be 1 or 0");
    return ["1", "true", ""].includes(text);
  }

  number(name: string, min: number, max: number): number | undefined {
    const text = this.one(name);
    if (text === undefined) return undefined;
    const value = Number(text);
    if (text === "" || !(value >= min && value <= max))
      rejectParameter(`?${name}`, `must be a number from ${min} to ${max}`);
    return value;
  }
}
