import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { formatBytes } from "../../format/numbers.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { ImportFields } from "./import-fields.tsx";
import { importFile, type ImportOptions, type ImportReport } from "./import-file.ts";
import { ImportPreview } from "./import-preview.tsx";
import { ImportStatus } from "./import-status.tsx";
import { FILE_BYTES_MAX } from "./read-items.ts";
import { useImportForm } from "./use-import-form.ts";

const FORM_ID = "import-form";
let nextFileId = 0;

/** Produces the records of a local file to a topic. SPEC.md has the rules. */
export default function ImportDialog({
  topic,
  onClose,
  onShowRecords,
}: {
  topic: string;
  onClose: () => void;
  onShowRecords: () => void;
}) {
  const [selected, setSelected] = useState<{ file: File; id: number } | null>(null);
  const [formBlocked, setFormBlocked] = useState<string | null>(null);
  const { report, isRunning, isStopping, start, stop, reset } = useImport(topic);
  let footer: ReactNode;
  if (report === null)
    footer = (
      <CancelOrConfirm
        onCancel={onClose}
        mutates
        key="start"
        type="submit"
        form={FORM_ID}
        disabledReason={selected === null ? "Select a file." : formBlocked}
        requires={onTopic("WRITE", topic)}
        data-testid="import-start"
      >
        Import
      </CancelOrConfirm>
    );
  else if (isRunning)
    footer = (
      <Button
        onClick={stop}
        disabledReason={isStopping ? "Waiting for the current batch." : null}
        data-testid="import-stop"
      >
        {isStopping ? "Stopping" : "Stop"}
      </Button>
    );
  else
    footer = (
      <>
        <Button onClick={reset} data-testid="import-back">
          Back
        </Button>
        <Button key="show" tone="primary" onClick={onShowRecords} data-testid="import-show">
          Show messages
        </Button>
      </>
    );
  return (
    <Dialog
      // Closing would hide the report, so it only stops a running import.
      onClose={isRunning ? stop : onClose}
      width="wide"
      title={`Import a file into ${topic}`}
      testId="import-dialog"
      footer={footer}
    >
      {report !== null && <ImportStatus report={report} topic={topic} />}
      <div className={report === null ? "flex flex-col gap-4" : "hidden"}>
        <InputField
          label="File"
          help={`NDJSON, a JSON array, CSV or plain lines. At most ${formatBytes(FILE_BYTES_MAX)}, and 1 MiB per record.`}
          type="file"
          onChange={({ target }) => {
            const file = target.files?.[0];
            setSelected(file === undefined ? null : { file, id: nextFileId++ });
          }}
          className="min-w-0 text-sm text-ink-2 file:mr-3 file:h-8 file:rounded-md file:border file:border-line-strong file:bg-surface file:px-3 file:font-medium file:text-ink hover:file:bg-hover"
          data-testid="import-file"
        />
        {selected !== null && (
          <FileForm
            key={selected.id}
            topic={topic}
            {...selected}
            onBlocked={setFormBlocked}
            onSubmit={(options) => start({ file: selected.file, options })}
          />
        )}
      </div>
    </Dialog>
  );
}

function FileForm({
  topic,
  file,
  id,
  onBlocked,
  onSubmit,
}: {
  topic: string;
  file: File;
  id: number;
  onBlocked: (reason: string | null) => void;
  onSubmit: (options: ImportOptions) => void;
}) {
  const form = useImportForm(topic, file, id);
  const blocked = form.isLoading ? "Loading the preview and the topic's schemas." : (form.sample?.error ?? null);
  useLayoutEffect(() => onBlocked(blocked), [blocked, onBlocked]);
  return (
    <form
      id={FORM_ID}
      className="flex flex-col gap-4"
      onSubmit={(event) => {
        event.preventDefault();
        if (blocked === null) onSubmit(form.options);
      }}
    >
      <ImportFields form={form} />
      <ImportPreview form={form} />
      <p className="text-xs text-ink-2" data-testid="import-checks">
        A syntax error anywhere in the file writes nothing. The server checks the rest, such as the schema, while it
        writes: the import stops at a rejected record, and the records before it stay in the topic.
      </p>
    </form>
  );
}

function useImport(topic: string) {
  const [report, setReport] = useState<ImportReport | null>(null);
  const [isStopping, setStopping] = useState(false);
  const running = useRef<AbortController | null>(null);
  const isRunning = report?.phase === "checking" || report?.phase === "writing";
  useEffect(() => () => running.current?.abort(), []);
  useEffect(() => {
    if (!isRunning) return undefined;
    const confirmLeaving = (event: Event) => event.preventDefault();
    addEventListener("beforeunload", confirmLeaving);
    return () => removeEventListener("beforeunload", confirmLeaving);
  }, [isRunning]);
  const { run: start } = useAction({
    id: "records.import",
    request: (http, _, { file, options }: { file: File; options: ImportOptions }) => {
      running.current = new AbortController();
      setStopping(false);
      return importFile(file, options, {
        produce: (request) => http.text("POST", `/topics/${encodeURIComponent(topic)}/records`, request),
        onProgress: setReport,
        signal: running.current.signal,
      });
    },
    done: () => null,
  });
  const stop = () => {
    running.current?.abort();
    setStopping(true);
  };
  return { report, isRunning, isStopping, start, stop, reset: () => setReport(null) };
}
