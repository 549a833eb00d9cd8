import { useQueryClient } from "@tanstack/react-query";
import type { Problem } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import { type HttpClient, ProblemError } from "@vitrine/live-client";
import { useRef, useState } from "react";
import { toast } from "sonner";
import { useQuorumReason } from "../live/outage.ts";
import { pointInTimeStore } from "../live/point-in-time.ts";
import { ignoreRepeats, isRepeatedClick } from "../ui/repeated-input.ts";
import { type ActionId, needsQuorum } from "./action-ids.ts";
import { actionHttp, IN_THE_PAST } from "./http.ts";
import { explain, fieldErrors } from "./problem-error.ts";
import { statusOf } from "./use-polled.ts";
import { type PreviewSource, usePreview } from "./use-preview.ts";

export interface ActionOptions<Result, Preview, Input> {
  readonly id: ActionId;
  /** What the action would do, according to the server. The action cannot run without a current preview. */
  readonly preview?: PreviewSource<Preview>;
  /**
   * Sends the change with `http`, the only client that can. It must pass `confirmed`, the preview that was on the
   * screen, as a condition, so that the server responds with 412 instead of doing more.
   */
  readonly request: (http: HttpClient, confirmed: NoInfer<Preview>, input: Input) => Promise<Result>;
  /** The success message, made from the response. Null if the page itself shows the outcome. */
  readonly done: (result: Result) => string | null;
  readonly onDone?: (result: Result) => void;
  /** The key of the queries to refetch afterwards. */
  readonly refresh?: readonly unknown[];
  /** The form's values by JSON Pointer, such as `{ "/lock_ms": text }`. See `fieldError`. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The field of a problem that names none, such as "/name" for a name that is taken. */
  readonly fieldOf?: (problem: Problem) => string | null;
  /** The page shows `error`, so there is no toast. */
  readonly showsErrorInline?: boolean;
  /** A button for the toast of an error, which runs the action with another input. */
  readonly remedy?: (problem: Problem) => { readonly label: string; readonly input: Input } | null;
}

/** What a dialog shows of its action. */
export interface ActionStatus {
  readonly isPending: boolean;
  /** Why it cannot run now: it is in progress, the quorum is lost, or its preview is missing. */
  readonly blockedReason: string | null;
  /** The server rejected the last run, because the preview no longer held. */
  readonly isOutdated: boolean;
  readonly previewError: unknown;
  /** How often the preview's ETag has changed, so that it may describe another resource of the same name. */
  readonly changeCount: number;
  /** With `showsErrorInline`, the error of the last run, unless it belongs to a field. Otherwise null. */
  readonly error: unknown;
}

export interface Action<Result = unknown, Preview = unknown, Input = void> extends ActionStatus {
  /** Runs it now or never. Does nothing while it is blocked, or on the second click of a double click. */
  readonly run: (input: Input) => void;
  readonly preview: Preview | undefined;
  /** The result of the last run, if it succeeded. */
  readonly result: Result | undefined;
  /** The server's error about one of `fields`, until its value is edited. */
  readonly fieldError: (pointer: string) => string | null;
  /** Forgets the last run. */
  readonly reset: () => void;
}

interface Run<Result> {
  readonly isPending?: true;
  readonly result?: Result;
  readonly error?: unknown;
  readonly isOutdated?: true;
  readonly rejected?: { readonly errors: ReadonlyMap<string, string>; readonly values: Record<string, unknown> };
}

/** The only way for the console to change something. The README's "Actions" has its rules. */
export function useAction<Result, Preview = undefined, Input = void>(
  options: ActionOptions<Result, Preview, Input>,
): Action<Result, Preview, Input> {
  const { request, done, onDone, refresh, fields = {}, fieldOf, showsErrorInline = false, remedy } = options;
  const queries = useQueryClient();
  const [last, setLast] = useState<Run<Result>>({});
  // State would be too late for a second event that arrives before the next render.
  const isRunning = useRef(false);
  const isPending = last.isPending === true;
  const preview = usePreview(options.id, options.preview, isPending);
  const quorumReason = useQuorumReason();
  const obstacle = (needsQuorum(options.id) ? quorumReason : null) ?? preview.blockedReason;

  const failed = async (error: unknown): Promise<Run<Result>> => {
    if (statusOf(error) === 412 && options.preview !== undefined) {
      await preview.refresh();
      return { isOutdated: true };
    }
    const problem = error instanceof ProblemError ? error.problem : null;
    const errors = problem && fieldErrors(problem, Object.keys(fields), fieldOf?.(problem) ?? null);
    if (errors !== null) return { rejected: { errors, values: fields } };
    if (showsErrorInline) return { error };
    const { title, text } = explain(error);
    const offer = problem && remedy?.(problem);
    const action = offer && { label: offer.label, onClick: () => run(offer.input) };
    toast.error(title, { description: text, ...(action && { action, duration: 30_000, closeButton: true }) });
    return {};
  };
  const succeeded = (result: Result): Run<Result> => {
    const message = done(result);
    if (message !== null) toast.success(message);
    onDone?.(result);
    return { result };
  };
  const send = async (input: Input) => {
    try {
      if (pointInTimeStore.getState().pointInTime !== null) throw new ProblemError(IN_THE_PAST);
      setLast(succeeded(await request(actionHttp, preview.data as Preview, input)));
    } catch (error) {
      setLast(await failed(error));
    } finally {
      isRunning.current = false;
      if (refresh !== undefined) void queries.invalidateQueries({ queryKey: refresh });
    }
  };
  const run = (input: Input): void => {
    if (isRunning.current || obstacle !== null || isRepeatedClick()) return;
    isRunning.current = true;
    ignoreRepeats();
    setLast({ isPending: true });
    void send(input);
  };
  return {
    run,
    isPending,
    blockedReason: isPending ? "The request is in progress." : obstacle,
    preview: preview.data,
    previewError: preview.error,
    changeCount: preview.changeCount,
    isOutdated: last.isOutdated === true,
    result: last.result,
    error: last.error ?? null,
    fieldError: (pointer) => {
      const { errors, values = {} } = last.rejected ?? {};
      return ownValue(values, pointer) === ownValue(fields, pointer) ? (errors?.get(pointer) ?? null) : null;
    },
    reset: () => setLast((now) => (now.isPending ? now : {})),
  };
}
