/** Requests of `startVitrine()` to its cluster. Uses `node:https`, because `fetch` cannot be given a CA. */
import { readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import type { ReadyReport } from "../../server/src/up/ready-file.ts";

/** Acts as the administrator on a secured cluster. Rejects with `failure` and the response unless it succeeds. */
export function adminRequest(
  { gateway, security }: ReadyReport,
  failure: string,
  method: string,
  path: string,
  body?: object,
): Promise<void> {
  const options = {
    method,
    headers: body === undefined ? {} : { "content-type": "application/json" },
    // A pooled connection would keep a finished test run waiting.
    agent: false,
    ...(security && { ca: readFileSync(security.ca_file), auth: `${security.username}:${security.password}` }),
  };
  const send = gateway.startsWith("https:") ? httpsRequest : httpRequest;
  return new Promise((resolve, reject) => {
    const request = send(new URL(path, gateway), options, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      response.on("error", reject).on("end", () => {
        if (response.statusCode! < 300) resolve();
        else reject(new Error(`${failure}: ${response.statusCode} ${text}`));
      });
    });
    request.on("error", reject).end(body && JSON.stringify(body));
  });
}
