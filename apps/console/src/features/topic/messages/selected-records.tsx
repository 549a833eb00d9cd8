import { formatRecordRanges } from "@vitrine/api";
import { Send } from "lucide-react";
import { useState } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { onTopic } from "../../../access/permission.ts";
import { plural } from "../../../format/numbers.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import { inlineProduceCommand } from "../../../rest/search-envelopes.ts";
import { urlCharactersMax, downloadPath } from "../../../rest/search-records.ts";
import { ActionButton } from "../../../ui/button.tsx";
import { CopyButton } from "../../../ui/command-line.tsx";
import { DownloadLink } from "../../../ui/download-link.tsx";
import { PickedBar } from "../../../ui/table/picked-bar.tsx";
import { SendRecordsDialog } from "../produce/send-records-dialog.tsx";
import { useIsolation } from "../record/use-isolation.ts";

const readMs = 30_000;

/** Actions on the selected records. They are read again in full, because the list holds only previews. */
export function SelectedRecords({
  topic,
  records,
  onNone,
}: {
  topic: string;
  records: readonly TailRecord[];
  onNone: () => void;
}) {
  const [isSending, setSending] = useState(false);
  const positions = formatRecordRanges(records);
  const search = { topic, filter: "", partition: null, positions, serdes: useSerdes(topic), isolation: useIsolation() };
  const count = plural(records.length, "record");
  return (
    <>
      <PickedBar label="Selected records" count={count} onNone={onNone} testId="picked-records" className="my-2">
        {positions.length > urlCharactersMax ? (
          <span className="text-xs text-ink-2">
            The selection is too scattered for one request. Use a search instead.
          </span>
        ) : (
          <>
            <ActionButton
              icon={<Send aria-hidden size={12} />}
              onClick={() => setSending(true)}
              requires={onTopic("WRITE", null)}
              data-testid="picked-send"
            >
              Resend
            </ActionButton>
            <DownloadLink path={downloadPath(search, "csv")} testId="picked-csv">
              CSV
            </DownloadLink>
            <DownloadLink path={downloadPath(search, "ndjson")} testId="picked-ndjson">
              NDJSON
            </DownloadLink>
            <CopyButton
              label="Copy as curl"
              isLabelShown
              text={() => inlineProduceCommand(search, AbortSignal.timeout(readMs))}
              testId="picked-curl"
            />
          </>
        )}
      </PickedBar>
      {isSending && (
        <SendRecordsDialog
          search={search}
          listed={records}
          count={records.length}
          title={`Resend ${count} from ${topic}`}
          onClose={() => setSending(false)}
        />
      )}
    </>
  );
}
