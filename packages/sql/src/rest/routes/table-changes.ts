/** A table's rows and then its changes, as server-sent events. */
import { PAGES } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import type { TableSubscription } from "../../server/service.ts";
import type { RestContext } from "../context.ts";
import { problemOf, toSqlError } from "../errors.ts";
import { ResponseStream } from "../response-stream.ts";
import { SSE_STREAM, sseEvent } from "../sql-encodings.ts";

export function tableChangeRoutes(app: FastifyInstance, { service, sessions, onError }: RestContext): void {
  const options = { config: { openTo: PAGES }, exposeHeadRoute: false };
  app.get<{ Params: { name: string } }>("/sql/tables/:name/changes", options, async (request, reply) => {
    const { headers, params, query } = request;
    const session = sessions.open(request, reply.raw);
    // An EventSource reconnects with its original URL, so the header is the newer of the two.
    const cursor = String(headers["last-event-id"] ?? "") || (query as URLSearchParams).get("cursor") || null;
    let subscription: TableSubscription | undefined;
    let out: ResponseStream | undefined;
    const open = () => (out ??= new ResponseStream(reply, (subscription ?? session).signal, SSE_STREAM));
    try {
      subscription = await service.subscribe(params.name, cursor, session);
      for await (const { event, cursor: id, data } of subscription.events)
        await open().send([id === null ? "" : `id: ${id}\n`, sseEvent(event, data)]);
      session.signal.throwIfAborted();
      open().end();
    } catch (thrown) {
      const error = toSqlError(session.signal.aborted ? session.signal.reason : thrown, onError);
      const problem = problemOf(error);
      // An EventSource never reconnects after an error status.
      const shouldReconnect = problem.retriable && headers.accept === SSE_STREAM.type;
      if (out === undefined && !shouldReconnect) throw error;
      open().end(sseEvent("error", JSON.stringify(problem)));
    } finally {
      subscription?.release();
    }
  });
}
