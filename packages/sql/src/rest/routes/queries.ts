/** ksqlDB's endpoints for push queries, pull queries and PRINT. */
import type { WebSocket } from "@fastify/websocket";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { RestContext } from "../context.ts";
import { badRequest, toSqlError } from "../errors.ts";
import {
  arrayEncoding,
  DELIMITED,
  delimitedEncoding,
  KSQL_JSON,
  messageEncoding,
  printEncoding,
  webSocketEncoding,
} from "../ksql-encodings.ts";
import { negotiate } from "../media-types.ts";
import { parseFields, readText, requiredText } from "../request-body.ts";
import { ResponseStream } from "../response-stream.ts";
import { type ResultSink, sendResult } from "../result-encoding.ts";
import { startKsqlQuery } from "../start-query.ts";
import { FOR_PAGES } from "./for-pages.ts";

const JSON_TYPE = "application/json";
const NORMAL_CLOSURE = 1000;
const INTERNAL_ERROR = 1011;

export function queryRoutes(app: FastifyInstance, context: RestContext): void {
  const { service, sessions, onError } = context;

  const stream = async (request: FastifyRequest, reply: FastifyReply, type: string, hasMessages: boolean) => {
    const session = sessions.open(request, reply.raw);
    const { signal } = session;
    // No variable holds the fields, because their charge ends when the response begins.
    const { result, isPrint, limit } = await readText(request.raw, signal).then((text) =>
      startKsqlQuery(context, parseFields(text), session),
    );
    const encodeRows = hasMessages ? messageEncoding : type === DELIMITED ? delimitedEncoding : arrayEncoding;
    const encoding = isPrint ? printEncoding("\n") : encodeRows(result, limit);
    const isChunkPerMessage = isPrint || type === DELIMITED || (hasMessages && result.kind !== "pull");
    const sink = new ResponseStream(reply, signal, { type: isPrint ? DELIMITED : type, isChunkPerMessage });
    await sendResult(result, encoding, sink, { signal, onError });
  };

  app.post("/query", FOR_PAGES, (request, reply) => {
    // Clients that accept any type expect the format of /query-stream.
    const type = request.headers.accept ? negotiate(request, [DELIMITED, KSQL_JSON, JSON_TYPE]) : KSQL_JSON;
    return stream(request, reply, type, type !== DELIMITED);
  });

  app.post("/query-stream", FOR_PAGES, (request, reply) => {
    const type = negotiate(request, [DELIMITED, JSON_TYPE, KSQL_JSON]);
    return stream(request, reply, type, type === KSQL_JSON);
  });

  app.post("/close-query", FOR_PAGES, async (request, reply) => {
    const { caller, signal } = sessions.open(request, reply.raw);
    service.closeQuery(requiredText(parseFields(await readText(request.raw, signal)), "queryId"), caller);
    return reply.send();
  });

  app.route({
    method: "GET",
    url: "/ws/query",
    ...FOR_PAGES,
    handler() {
      throw badRequest('/ws/query needs a WebSocket on the SQL port, with the parameter request={"ksql":"..."}');
    },
    async wsHandler(socket, request) {
      const session = sessions.open(request, socket);
      const { signal } = session;
      const sink = webSocketSink(socket, signal);
      try {
        const json = (request.query as URLSearchParams).get("request");
        if (json === null) throw badRequest('the URL needs the parameter request={"ksql":"..."}');
        const { result, isPrint } = await startKsqlQuery(context, parseFields(json), session);
        await sendResult(result, isPrint ? printEncoding("") : webSocketEncoding(result), sink, { signal, onError });
      } catch (error) {
        sink.end(JSON.stringify({ error: toSqlError(error, onError).message }));
      }
    },
  });
}

function webSocketSink(socket: WebSocket, signal: AbortSignal): ResultSink {
  let wake = () => {};
  let closeReason = "";
  signal.addEventListener("abort", () => wake());
  return {
    async send(messages) {
      const texts = messages.filter((message) => message !== "");
      const last = texts.pop();
      if (last === undefined || signal.aborted) return;
      for (const text of texts) socket.send(text);
      await new Promise<void>((resolve) => socket.send(last, (wake = () => resolve())));
    },
    // Only an error has a last message.
    end(last = "") {
      if (last !== "") socket.send(last);
      socket.close(last === "" ? NORMAL_CLOSURE : INTERNAL_ERROR, closeReason);
    },
    mark(header, reasons) {
      if (header === "vitrine-incomplete") closeReason = `Incomplete result: ${reasons}`;
    },
    breakOff: () => socket.terminate(),
  };
}
