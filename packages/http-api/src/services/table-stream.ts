/** Reads a table's events from the SQL service, for a caller that has a live connection to this process. */
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { type Problem, throwProblem } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { NoResponseError, type OnwardCaller, requestAs } from "../http/proxy.ts";
import { callService, type ServiceAddresses, type ServiceTarget } from "../routes/services.ts";

/** Three of the service's heartbeats. A connection can be lost without being closed. */
const SILENCE_MAX_MS = 45_000;

/** Yields the events of each chunk. It never ends regularly: it throws a `ProblemError`, also when it is aborted. */
export type TableStream = (
  table: string,
  cursor: string | undefined,
  signal: AbortSignal,
) => AsyncIterable<readonly EventSourceMessage[]>;

export function tableStream(caller: OnwardCaller, addresses: () => ServiceAddresses): TableStream {
  return async function* (table, cursor, signal) {
    const asService = <Result>(step: (target: ServiceTarget) => Promise<Result>) =>
      callService({ method: "GET" }, addresses(), "ksql", (target) =>
        step(target).catch((error: unknown) => {
          throw new NoResponseError(errorMessageOf(error), true);
        }),
      );
    const query = cursor === undefined ? "" : `?cursor=${encodeURIComponent(cursor)}`;
    const path = `/sql/tables/${encodeURIComponent(table)}/changes${query}`;
    const response = await asService(({ isHttps, ...target }) => {
      const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
      const request = requestAs(caller, { ...target, path, headers: {}, signal, timeout: SILENCE_MAX_MS }, isHttps);
      request.once("timeout", () => request.destroy(new Error(`no data for ${SILENCE_MAX_MS / 1_000} s`)));
      request.once("response", resolve).on("error", reject).end();
      return promise;
    });
    try {
      if (response.statusCode !== 200)
        throwProblem(await asService(async () => JSON.parse(await text(response)) as Problem));
      const events: EventSourceMessage[] = [];
      const parser = createParser({ onEvent: (event) => events.push(event) });
      const chunks = response.setEncoding("utf8")[Symbol.asyncIterator]() as AsyncIterator<string>;
      const nextChunk = async () => {
        const { done, value } = await chunks.next();
        if (done === true) throw new Error("the stream ended");
        return value;
      };
      for (;;) {
        parser.feed(await asService(nextChunk));
        const failure = events.at(-1)?.event === "error" ? events.pop() : undefined;
        yield events.splice(0);
        if (failure) throwProblem(JSON.parse(failure.data) as Problem);
      }
    } finally {
      response.destroy();
    }
  };
}
