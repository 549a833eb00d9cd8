import { lazy, Suspense, useState } from "react";
import { onGroup, onTopic } from "../../access/permission.ts";
import { ActionButton } from "../../ui/button.tsx";
import type { Skip } from "./skip-record-form.tsx";

const SkipRecordForm = lazy(() => import("./skip-record-form.tsx"));

export function SkipRecordButton({ group, record, candidates, label = "Skip record" }: Skip & { label?: string }) {
  // The dialog stays with the record that was clicked, even if the group moves.
  const [chosen, setChosen] = useState<Skip | null>(null);
  return (
    <>
      <ActionButton
        requires={[onGroup("READ", group), onTopic("READ", record.topic)]}
        onClick={() => setChosen({ group, record, candidates })}
        data-testid="skip-record"
      >
        {label}
      </ActionButton>
      {chosen && <SkipRecordDialog {...chosen} onClose={() => setChosen(null)} />}
    </>
  );
}

/** Loaded when it opens, because the problem list of the first page offers it. */
export function SkipRecordDialog(props: Skip & { onClose: () => void }) {
  return (
    <Suspense>
      <SkipRecordForm {...props} />
    </Suspense>
  );
}
