import { Plus, Send, X } from "lucide-react";
import type { FormEvent, KeyboardEvent } from "react";
import { onTopic } from "../../../access/permission.ts";
import { useDenial } from "../../../access/use-access.ts";
import { useReadOnlyReason } from "../../../clusters/read-only.tsx";
import { curl } from "../../../rest/curl.ts";
import { explain } from "../../../rest/problem-error.ts";
import { useAction } from "../../../rest/use-action.ts";
import { Button } from "../../../ui/button.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { Field, SelectField } from "../../../ui/field.tsx";
import { Notice } from "../../../ui/notice.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { isUntouched, newPart, type Part, type PartFormat, withFormat } from "./draft-part.ts";
import { blankDraft, checkDraft, envelopeText, isCopy, withKey, withTopicSchemas } from "./envelope.ts";
import type { Draft } from "./envelope.ts";
import { addReceipt, saveProduceState, useProduceState } from "./produce-state.ts";
import { FormatSelect, PartText, PartWarning, SchemaSelect, useSchemaChoices } from "./part-fields.tsx";
import { Receipts } from "./produce-receipts.tsx";
import { encodePart, withEncoded } from "./record-draft.ts";
import { useEncodedPart } from "./use-encoded-part.ts";

/** Shorter than Kafka's 30 s, because a user is waiting for the result. */
const ackTimeout = "10s";

const kinds: readonly { id: string; format: PartFormat; label: string }[] = [
  { id: "text", format: "text", label: "Text" },
  { id: "json", format: "json", label: "JSON" },
  { id: "schema", format: "schema", label: "Schema" },
  { id: "base64", format: "base64", label: "Base64" },
  { id: "tombstone", format: "null", label: "Tombstone" },
];

/** Produces one record at a time, and shows the result and the equivalent curl command. */
export function ProduceTab({ topic, partitions }: { topic: string; partitions: number }) {
  const { draft: saved, acks, receipts } = useProduceState(topic);
  const draft = withTopicSchemas(saved, topic, useSchemaChoices().choices);
  const setDraft = (typed: Draft) => saveProduceState(topic, { draft: typed });
  const errors = checkDraft(draft);
  const key = useEncodedPart(topic, draft, "key");
  const value = useEncodedPart(topic, draft, "value");
  const body = key.encoded && value.encoded && envelopeText(withEncoded(draft, key.encoded, value.encoded));
  const path = `/topics/${encodeURIComponent(topic)}/records`;
  const locatesKey = draft.value.format === "null" && draft.partition === "" && partitions > 1;
  const mayRead = useDenial(onTopic("READ", topic)) === null;
  const placement =
    mayRead || partitions === 1
      ? "Goes to the partition that has this key, if one is found"
      : "Placed by Java's hash; finding the partition that other clients use requires READ";
  const followsKey = draft.key.format !== "null" && draft.partition === "" && partitions > 1;
  const lookup = followsKey ? { follow_keys: "1" } : {};
  const query = {
    ...(acks === "all" ? {} : { acks }),
    ...lookup,
    ...(isCopy(draft) && { raw: "1" }),
    timeout: ackTimeout,
  };
  const encoded = async (name: "key" | "value") => {
    const result = await encodePart(topic, draft, name);
    if ("fault" in result) throw new Error(`Nothing was sent: ${result.fault}`);
    return result;
  };
  const send = useAction({
    id: "records.produce",
    request: async (http) => {
      const started = performance.now();
      const produce = async () =>
        http.produce(topic, envelopeText(withEncoded(draft, await encoded("key"), await encoded("value"))), query);
      const outcome = await produce().then(
        (reply) => ({
          ok: true as const,
          written: (reply?.offsets ?? []).map(({ partition, first_offset: offset }) => ({ partition, offset })),
        }),
        (error: unknown) => ({ ok: false as const, ...explain(error) }),
      );
      return { outcome, at: Date.now(), tookMs: performance.now() - started };
    },
    done: () => null,
    onDone: (receipt) => addReceipt(topic, receipt),
  });
  const denial = useDenial(onTopic("WRITE", topic));
  const reason =
    useReadOnlyReason() ?? denial ?? errors.key ?? errors.headers ?? errors.value ?? key.error ?? value.error;
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (reason === null) send.run();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) submit(event);
  };
  const setHeader = (at: number, change: Partial<Draft["headers"][number]>) =>
    setDraft({
      ...draft,
      headers: draft.headers.map((header, index) => (index === at ? { ...header, ...change } : header)),
    });
  // Emptying the field means no key; an empty key is chosen with the format Text.
  const typeKey = (typed: Part) =>
    setKey(typed.format === "text" && typed.text === "" && !isUntouched(typed) ? { ...typed, format: "null" } : typed);
  const setKey = (changed: Part) => setDraft(withKey(draft, changed));
  const setValue = (changed: Part) => setDraft({ ...draft, value: changed });
  const offered = Array.from({ length: Math.min(partitions, 1_000) }, (_, p) => String(p));

  return (
    <div className="grid items-start gap-4 xl:grid-cols-[minmax(0,3fr)_minmax(0,2fr)]">
      <Panel title="Record">
        <form onSubmit={submit} onKeyDown={onKeyDown} className="flex flex-col gap-4">
          {denial !== null && <Notice tone="quiet">You cannot produce to this topic. {denial}</Notice>}
          {draft.source !== null && (
            <div className="flex items-center justify-between gap-3 text-xs text-ink-2">
              <p data-testid="produce-source">
                Editing a copy of {draft.source}. The key, value and headers that you do not change keep their bytes.
              </p>
              <Button size="small" onClick={() => setDraft(blankDraft)} data-testid="produce-clear">
                Clear
              </Button>
            </div>
          )}
          <div className="grid gap-4 sm:grid-cols-[1fr_7rem_9rem]">
            <Field
              label="Key"
              error={errors.key ?? key.error}
              help={draft.partition === "" ? placement : `Goes to partition ${draft.partition} regardless of the key`}
            >
              {(aria) => (
                <div className="flex items-start gap-2">
                  <PartText
                    {...aria}
                    part={draft.key}
                    onChange={typeKey}
                    placeholder={draft.key.format === "null" ? "none" : "empty"}
                    testId="produce-key"
                  />
                  <FormatSelect
                    label="Key format"
                    formats={["null", "text", "schema", "base64"]}
                    part={draft.key}
                    onChange={setKey}
                    testId="produce-key-format"
                  />
                </div>
              )}
            </Field>
            <SelectField
              label="Partition"
              value={draft.partition}
              onValue={(value) => setDraft({ ...draft, partition: value, sourcePartition: null })}
              data-testid="produce-partition"
              emptyLabel="By key"
              options={new Set([...offered, draft.partition || "0"])}
            />
            <SelectField
              label="Acks"
              value={acks}
              onValue={(value) => saveProduceState(topic, { acks: value })}
              data-testid="produce-acks"
            >
              <option value="all">acks=all</option>
              <option value="1">acks=1</option>
              <option value="0">acks=0</option>
            </SelectField>
          </div>
          {draft.key.format === "schema" && (
            <SchemaSelect
              label="Key schema"
              subject={`${topic}-key`}
              part={draft.key}
              onChange={setKey}
              testId="produce-key-schema"
            />
          )}
          <PartWarning part={draft.key} />
          <fieldset className="flex flex-col gap-1.5">
            <legend className="mb-1 text-xs font-medium text-ink-2">Headers</legend>
            {draft.headers.map((header, at) => (
              <div key={at} className="flex items-start gap-2">
                <input
                  aria-label={`Name of header ${at + 1}`}
                  className="field mono w-24 shrink-0 sm:w-40"
                  placeholder="name"
                  value={header.name}
                  onChange={(event) => setHeader(at, { name: event.target.value })}
                  data-testid={`produce-header-${at}-name`}
                />
                <PartText
                  aria-label={`Value of header ${at + 1}`}
                  placeholder={header.value.format === "null" ? "null" : "empty"}
                  part={header.value}
                  onChange={(part) => setHeader(at, { value: part })}
                  testId={`produce-header-${at}-value`}
                />
                <FormatSelect
                  label={`Format of header ${at + 1}`}
                  formats={["null", "text", "base64"]}
                  part={header.value}
                  onChange={(part) => setHeader(at, { value: part })}
                  testId={`produce-header-${at}-format`}
                />
                <Button
                  tone="ghost"
                  aria-label={`Remove header ${at + 1}`}
                  icon={<X aria-hidden size={14} />}
                  onClick={() => setDraft({ ...draft, headers: draft.headers.filter((_, index) => index !== at) })}
                />
              </div>
            ))}
            <div>
              <Button
                size="small"
                icon={<Plus aria-hidden size={13} />}
                onClick={() =>
                  setDraft({ ...draft, headers: [...draft.headers, { name: "", value: newPart("text") }] })
                }
                data-testid="produce-add-header"
              >
                Add header
              </Button>
            </div>
            {errors.headers !== null && <p className="text-xs font-medium text-bad">{errors.headers}</p>}
          </fieldset>
          <div className="flex flex-col gap-1.5">
            <div
              role="radiogroup"
              aria-label="Value format"
              className="inline-flex w-fit flex-wrap rounded-md border border-line-strong p-0.5"
            >
              {kinds.map(({ id, format, label }) => (
                <button
                  key={id}
                  type="button"
                  role="radio"
                  aria-checked={draft.value.format === format}
                  onClick={() => setValue(withFormat(draft.value, format))}
                  data-testid={`produce-kind-${id}`}
                  className="h-6 rounded px-2.5 text-xs text-ink-2 aria-checked:bg-accent-soft aria-checked:font-medium aria-checked:text-accent"
                >
                  {label}
                </button>
              ))}
            </div>
            {draft.value.format === "schema" && (
              <SchemaSelect
                label="Value schema"
                subject={`${topic}-value`}
                part={draft.value}
                onChange={setValue}
                testId="produce-value-schema"
              />
            )}
            <PartWarning part={draft.value} />
            {draft.value.format === "null" ? (
              <p className="rounded-md border border-dashed border-line-strong px-3 py-4 text-sm text-ink-2">
                A null value. On a compacted topic, a tombstone deletes the earlier records with its key.
                {locatesKey && " It is sent to each partition that holds the key."}
              </p>
            ) : (
              <Field label="Value" error={draft.value.text === "" ? null : (errors.value ?? value.error)}>
                {(aria) => (
                  <PartText
                    {...aria}
                    rows={8}
                    part={draft.value}
                    onChange={setValue}
                    placeholder={
                      draft.value.format === "text"
                        ? "hello"
                        : draft.value.format === "base64"
                          ? "aGVsbG8="
                          : '{"id": 7}'
                    }
                    testId="produce-value"
                  />
                )}
              </Field>
            )}
          </div>
          <div className="flex items-center gap-3">
            <Button
              mutates
              tone="primary"
              type="submit"
              icon={<Send aria-hidden size={14} />}
              disabledReason={reason}
              data-testid="produce-send"
            >
              {send.isPending ? "Producing" : "Produce"}
            </Button>
            <span className="hidden text-xs text-ink-3 sm:inline">or press Ctrl+Enter in any field</span>
          </div>
          {body !== null && (
            <CommandLine
              command={curl({
                method: "POST",
                path: `${path}?${new URLSearchParams(query).toString()}`,
                jsonText: body,
              })}
              testId="produce-curl"
            />
          )}
        </form>
      </Panel>
      <Panel title="Results" flush>
        <Receipts topic={topic} receipts={receipts} />
      </Panel>
    </div>
  );
}
