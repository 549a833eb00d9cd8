/** Requests of `startVitrine()` to its cluster. Uses `node:https`, because `fetch` cannot be given a CA. */
import { readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { URL } from "node:url";
import type { ReadyReport } from "../../server/src/up/ready-file.ts";

/**
 * Acts as the administrator on a secured cluster, and with the start-up token on any other. Resolves with the JSON
 * response, if there is one. Rejects with `failure` and the response unless it succeeds. A string `body` is JSON text.
 */
export async function adminRequest<Reply = void>(
  { gateway, token, security }: ReadyReport,
  failure: string,
  method: string,
  path: string,
  body?: object | string,
): Promise<Reply> {
  const options = {
    method,
    headers: {
      "vitrine-faults": "off",
      ...(body && { "content-type": "application/json" }),
      ...(!security && { authorization: `Bearer ${token}` }),
    },
    // A pooled connection would keep a finished test run waiting.
    agent: false,
    ...(security && { ca: readFileSync(security.ca_file), auth: `${security.username}:${security.password}` }),
  };
  const send = gateway.startsWith("https:") ? httpsRequest : httpRequest;
  const [status, text] = await new Promise<[number, string]>((resolve, reject) => {
    const request = send(new URL(path, gateway), options, (response) => {
      const warning = response.headers["vitrine-warning"];
      if (warning !== undefined) process.emitWarning(String(warning), "VitrineWarning");
      let received = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (received += chunk));
      response.on("error", reject).on("end", () => resolve([response.statusCode!, received]));
    });
    request.on("error", reject).end(typeof body === "object" ? JSON.stringify(body) : body);
  });
  // Thrown here and not in the callback, so that the stack has the line of the test.
  if (status >= 300) throw Object.assign(new Error(`${failure}: ${status} ${problemText(text)}`), { status });
  return (text === "" ? undefined : JSON.parse(text)) as Reply;
}

/** The detail and the hint of a problem document; any other response as it is. */
function problemText(text: string): string {
  try {
    const { detail = text, hint } = JSON.parse(text) as { detail?: string; hint?: string };
    return hint === undefined ? detail : `${detail}; ${hint}`;
  } catch {
    return text;
  }
}
