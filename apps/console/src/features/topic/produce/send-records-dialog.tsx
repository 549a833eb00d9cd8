import { upperFirst } from "@vitrine/core";
import { PencilLine, Send, Square } from "lucide-react";
import { useEffect, useMemo, useRef, useState } from "react";
import { onTopic } from "../../../access/permission.ts";
import { formatInteger, plural } from "../../../format/numbers.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { collectEnvelopes, searchEnvelopes, resendCommand, produceCommand } from "../../../rest/search-envelopes.ts";
import { explain } from "../../../rest/problem-error.ts";
import { exportOrder, type Search } from "../../../rest/search-records.ts";
import { NONE_SENT, sendEnvelopes } from "../../../rest/send-envelopes.ts";
import { Button } from "../../../ui/button.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { Dialog } from "../../../ui/dialog.tsx";
import { Checkbox, Field } from "../../../ui/field.tsx";
import { originOf, replayRoute } from "./dead-letter-replay.ts";
import { readEnvelopes } from "./edited-envelopes.ts";
import { decodeEnvelopes, encodeEnvelopes } from "./schema-envelopes.ts";
import { rangeText } from "../messages/start-choice.ts";
import { TargetTopic } from "./target-topic.tsx";
import { useKeepsPartition, usePartitionCount, userPartitionCount } from "../use-partition-count.ts";

type Run =
  | { readonly state: "ready" | "sending" | "sent" | "stopped" }
  | { readonly state: "failed"; readonly message: string };

const ready: Run = { state: "ready" };

/** Produces all matching records to a topic, optionally after editing. Used to replay a dead letter queue. */
export function SendRecordsDialog({
  search: matched,
  listed,
  count,
  title,
  onClose,
}: {
  search: Search;
  /** The matches that are loaded. */
  listed: readonly TailRecord[];
  /** Records that match; null: the search has not finished. */
  count: number | null;
  title: string;
  onClose: () => void;
}) {
  const [target, setTarget] = useState("");
  const [choseToKeep, setChoseToKeep] = useState<boolean | null>(null);
  const [partitions, targetPartitions] = [usePartitionCount(matched.topic), usePartitionCount(target)];
  const hasFewer = (targetPartitions ?? Infinity) < (partitions ?? 0);
  const origins = [...new Set(listed.flatMap(({ headers }) => originOf(headers)?.topic ?? []))].toSorted();
  const isReplay = origins.length > 0 && (target === "" || origins.includes(target));
  const destination = target || (origins.length === 1 && count !== null ? origins[0] : "their original topics");
  const [choseErrorHeaders, setChoseErrorHeaders] = useState<boolean | null>(null);
  const keepsErrorHeaders = choseErrorHeaders ?? !isReplay;
  const keepsByDefault = useKeepsPartition(matched.topic, target);
  const keepsPartition = !isReplay && !hasFewer && (choseToKeep ?? keepsByDefault);
  const search = { ...matched, keepsPartition };
  const scope = rangeText(matched, usePreference("zone"));
  const [run, setRun] = useState<Run>(ready);
  const [sent, setSent] = useState(NONE_SENT);
  /** The edited records; null to send them unchanged. */
  const [text, setText] = useState<string | null>(null);
  const [editError, setEditError] = useState<string | null>(null);
  const edited = useMemo(() => (text === null ? null : readEnvelopes(text)), [text]);
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);
  const hasSchemas = /"(?:key|value)_schema"/.test(text ?? "");
  const isSending = run.state === "sending";
  const begin = () => {
    running.current?.abort();
    running.current = new AbortController();
    return running.current.signal;
  };
  const send = async () => {
    const signal = begin();
    setSent(NONE_SENT);
    setEditError(null);
    setRun({ state: "sending" });
    let envelopes;
    try {
      envelopes =
        edited?.ok === true ? [await encodeEnvelopes(target, edited.lines, signal)] : searchEnvelopes(search, signal);
    } catch (error) {
      if (!signal.aborted) setEditError(`Nothing was sent. ${explain(error).text}`);
      return setRun(ready);
    }
    const replay = { target: target || null, keepsErrorHeaders, partitionCountOf: userPartitionCount };
    sendEnvelopes(envelopes, (line) => replayRoute(line, replay), setSent, signal).then(
      () => setRun({ state: "sent" }),
      (error: unknown) =>
        setRun(signal.aborted ? { state: "stopped" } : { state: "failed", message: explain(error).text }),
    );
  };
  const edit = async () => {
    const signal = begin();
    setEditError(null);
    try {
      const lines = await collectEnvelopes(search, signal);
      if (lines === null)
        setEditError("Too many records to edit here. Download them as NDJSON, edit the file and import it.");
      else setText((await decodeEnvelopes(search.topic, lines, signal)).join("\n"));
    } catch (error) {
      if (!signal.aborted) setEditError(explain(error).text);
    }
  };
  return (
    <Dialog
      onClose={onClose}
      title={title}
      description={
        `Produces a copy of each record, ${exportOrder(search)} first, with its key, headers and value. ` +
        "The originals are not changed."
      }
      width={text === null ? "normal" : "wide"}
      testId="send-records"
      footer={
        isSending ? (
          <Button
            icon={<Square aria-hidden size={13} />}
            onClick={() => running.current?.abort()}
            data-testid="send-records-stop"
          >
            Stop
          </Button>
        ) : (
          <Button
            tone="primary"
            icon={<Send aria-hidden size={13} />}
            disabledReason={
              target === "" && !isReplay
                ? "Select a target topic."
                : edited?.ok === false
                  ? edited.message
                  : run.state === "sent"
                    ? "The records have been sent."
                    : null
            }
            onClick={() => void send()}
            requires={(target === "" ? origins : [target]).map((topic) => onTopic("WRITE", topic))}
            data-testid="send-records-go"
          >
            Send all
          </Button>
        )
      }
    >
      {text === null && (
        <p className="text-sm" data-testid="send-records-scope">
          {count === null ? "Sends every match" : `Sends ${plural(count, "record")}`}
          {scope === "" ? "" : ` ${scope}`}
          {count === null ? ", including those that are not listed yet." : "."}
        </p>
      )}
      <div className="flex flex-wrap items-center gap-2">
        <TargetTopic
          currentTopic={search.topic}
          value={target}
          className="max-w-full"
          emptyLabel={
            origins.length > 0 ? `Original topic (${origins.join(", ")}${count === null ? ", …" : ""})` : undefined
          }
          disabled={isSending || text !== null}
          onChange={(topic) => {
            setTarget(topic);
            setRun(ready);
          }}
          testId="send-records-target"
        />
        {text === null && !isSending && (
          <Button
            icon={<PencilLine aria-hidden size={13} />}
            disabledReason={target === "" ? "Select a target topic." : null}
            onClick={() => void edit()}
            data-testid="send-records-edit"
          >
            Edit before sending
          </Button>
        )}
      </div>
      {origins.length > 0 && (
        <Checkbox
          label="Keep the error headers"
          value={keepsErrorHeaders}
          disabled={isSending}
          onChange={setChoseErrorHeaders}
          testId="send-records-error-headers"
        />
      )}
      {isReplay && (
        <p className="text-xs text-ink-2">
          Each dead letter returns to its original partition, where every group and queue receives it.
        </p>
      )}
      {text === null && !isReplay && (
        <Checkbox
          label={
            hasFewer
              ? `${target} has fewer partitions, so records are partitioned by key`
              : "Keep each record's partition"
          }
          value={keepsPartition}
          disabled={isSending || hasFewer}
          onChange={setChoseToKeep}
          testId="send-records-keep"
        />
      )}
      {text !== null && (
        <Field
          label="Records, one per line"
          help={
            hasSchemas ? "Keys and values next to key_schema or value_schema are encoded with that schema." : undefined
          }
          error={edited?.ok === false ? edited.message : null}
          className="mt-3 flex flex-col gap-1"
        >
          {(aria) => (
            <textarea
              {...aria}
              className="field w-full"
              rows={12}
              wrap="off"
              spellCheck={false}
              value={text}
              readOnly={isSending}
              onChange={(event) => {
                setText(event.target.value);
                setRun(ready);
              }}
              data-testid="send-records-text"
            />
          )}
        </Field>
      )}
      <div role="status" className="mt-3 min-h-10 text-sm" data-testid="send-records-status">
        {run.state !== "ready" && (
          <p>
            {plural(sent.written, "record")} written to {destination}
            {run.state === "sent"
              ? "."
              : isSending
                ? " so far"
                : ", and possibly some that were in flight. Sending again creates duplicates."}
          </p>
        )}
        {run.state !== "ready" && sent.rejected > 0 && (
          <p className="text-bad">
            {formatInteger(sent.rejected)} rejected: {sent.reason}
          </p>
        )}
        {run.state === "sent" && text === null && count !== null && sent.written + sent.rejected < count && (
          <p className="text-warn">
            {plural(count - sent.written - sent.rejected, "record")} could no longer be found in {search.topic}.
          </p>
        )}
        {run.state !== "ready" && sent.warning !== null && <p className="text-warn">{upperFirst(sent.warning)}.</p>}
        {run.state === "failed" && <p className="text-bad">{run.message}</p>}
        {editError !== null && <p className="text-bad">{editError}</p>}
      </div>
      {isReplay || !keepsErrorHeaders ? null : text === null ? (
        <CommandLine command={resendCommand(search, target || "TOPIC")} />
      ) : (
        !hasSchemas && (
          <CommandLine
            command={produceCommand(target || "TOPIC", "records.ndjson")}
            label="Equivalent command, with these lines in a file"
          />
        )
      )}
    </Dialog>
  );
}
