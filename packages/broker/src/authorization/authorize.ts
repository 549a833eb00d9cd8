/** Applies a request's rule around the code that serves it. */
import { ApiKey, apiName, newProduceResponse } from "@vitrine/protocol/types";
import type { Runtime } from "../runtime/runtime.ts";
import type { RuleContext } from "./rule.ts";
import { RULES } from "./rules.ts";
import { noteUnsentResponse } from "../observability/response-errors.ts";

type Respond = (body: object | null | "close") => void;

/** An error in a rule closes the request's connection. It never stops the broker or lets the request pass. */
export function serveAuthorized(
  { errors, settings }: Runtime,
  { apiKey, body }: { readonly apiKey: number; readonly body: unknown },
  context: Omit<RuleContext, "autoCreatesTopics">,
  respond: Respond,
  serve: (body: unknown, respond: Respond) => void,
): void {
  const contained = <Result>(run: () => Result): Result | "close" => {
    try {
      return run();
    } catch (error) {
      errors.take("answer", `the authorization of ${apiName(apiKey)}`, error);
      return "close";
    }
  };
  const rule = RULES.get(apiKey);
  const ruling = rule
    ? contained(() => rule(body, { ...context, autoCreatesTopics: settings.autoCreateTopics }))
    : "close";
  if (ruling === null) return serve(body, respond);
  if (ruling === "close") return respond(ruling);
  if ("rejection" in ruling) return respond(ruling.rejection);
  serve(ruling.permitted ?? body, (response) => {
    if (apiKey === ApiKey.Produce && response === null)
      contained(() => noteUnsentResponse(body as object, ruling.amend(newProduceResponse())));
    // A producer with acks=0 can learn of a denial only by losing its connection.
    if (response === null) respond(context.listener === "client" ? "close" : null);
    else respond(response === "close" ? response : contained(() => ruling.amend(response)));
  });
}
