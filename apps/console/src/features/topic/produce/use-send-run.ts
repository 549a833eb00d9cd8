import type { HttpClient } from "@vitrine/live-client";
import { useEffect, useRef, useState } from "react";
import { explain } from "../../../rest/problem-error.ts";
import { searchEnvelopes } from "../../../rest/search-envelopes.ts";
import type { Search } from "../../../rest/search-records.ts";
import { NONE_SENT, sendEnvelopes, type Sent } from "../../../rest/send-envelopes.ts";
import { useAction } from "../../../rest/use-action.ts";
import { encodeEnvelopes } from "./schema-envelopes.ts";
import type { SendPlan } from "./send-plan.ts";

export interface SendRun {
  readonly state: "ready" | "sending" | "sent" | "interrupted";
  readonly sent: Sent;
  readonly error: string | null;
}

interface SendRequest {
  readonly plan: SendPlan;
  readonly search: Search;
  /** Edited lines, which are sent instead of the matches of `search`. */
  readonly lines: readonly string[] | null;
}

const READY: SendRun = { state: "ready", sent: NONE_SENT, error: null };

/** Sends records by a plan, and reports the progress. Closing the dialog stops it. */
export function useSendRun() {
  const [run, setRun] = useState(READY);
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);
  const update = (change: Partial<SendRun>) => setRun((known) => ({ ...known, ...change }));

  const send = async (http: HttpClient, { plan: { route }, search, lines: edited }: SendRequest) => {
    const { signal } = (running.current = new AbortController());
    // Which schemas a user may encode with depends on the topic.
    const topicOf = (line: string) => {
      const routed = route(line);
      return "topic" in routed ? routed.topic : search.topic;
    };
    setRun({ ...READY, state: "sending" });
    let envelopes;
    try {
      envelopes = edited === null ? searchEnvelopes(search, signal) : [await encodeEnvelopes(topicOf, edited, signal)];
    } catch (error) {
      return setRun({ ...READY, error: signal.aborted ? null : `Nothing was sent. ${explain(error).text}` });
    }
    try {
      await sendEnvelopes(http, envelopes, route, (sent) => update({ sent }), signal);
      update({ state: "sent" });
    } catch (error) {
      update({ state: "interrupted", error: signal.aborted ? null : explain(error).text });
    }
  };
  const { run: start } = useAction({
    id: "records.resend",
    request: (http, _, request: SendRequest) => send(http, request),
    done: () => null,
  });
  return { run, start, stop: () => running.current?.abort(), reset: () => setRun(READY) };
}
