/** Calls the cluster's SQL service with the credentials of a request. */
import type { IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { type ProblemSlug, rejectRequest } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { NoResponseError, requestAsCaller } from "../http/proxy.ts";
import { callService, type ServiceAddresses } from "../routes/services.ts";

interface SqlCall {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly timeoutMs: number;
  /** The problem for a request that the service finds invalid. */
  readonly invalid?: ProblemSlug;
}

/** Resolves with the JSON response, and rejects the request if the call fails. */
export async function callSql<Body>(
  request: FastifyRequest,
  addresses: ServiceAddresses,
  { method, path, timeoutMs, invalid }: SqlCall,
): Promise<Body> {
  const { status, body } = await callService(request, addresses, "ksql", async ({ isHttps, ...target }) => {
    const options = { ...target, method, path, headers: {}, signal: AbortSignal.timeout(timeoutMs) };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        requestAsCaller(request, options, isHttps).once("response", resolve).on("error", reject).end();
      });
      const parsed = (await json(response)) as Body & { detail?: string; message?: string };
      return { status: response.statusCode, body: parsed };
    } catch (error) {
      throw new NoResponseError(errorMessageOf(error), true);
    }
  });
  if (status === 200) return body;
  const detail = body.detail ?? body.message ?? `the SQL service responded with status ${status}`;
  if (status === 400 && invalid) rejectRequest(invalid, detail);
  return rejectRequest("service-away", detail, { sideEffects: "possible" });
}
