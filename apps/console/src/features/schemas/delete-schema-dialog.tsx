import { useNavigate } from "@tanstack/react-router";
import { useState } from "react";
import { curl } from "../../rest/curl.ts";
import { deletionRequests, readVersionNumbers, sendInOrder } from "../../rest/subject-admin.ts";
import { useAction } from "../../rest/use-action.ts";
import { Checkbox, SelectField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";

const allVersions = "all";

interface DeleteSchemaDialogProps {
  subject: string;
  onClose: () => void;
}

/** Deletes a subject or one of its versions. The default is a soft delete. */
export function DeleteSchemaDialog({ subject, onClose }: DeleteSchemaDialogProps) {
  const navigate = useNavigate({ from: "/c/$id" });
  const [version, setVersion] = useState<number | null>(null);
  const [isPermanent, setPermanent] = useState(false);
  const requests = deletionRequests(subject, version, isPermanent);
  const target = version === null ? subject : `version ${version} of ${subject}`;
  const remove = useAction({
    id: "schema.delete",
    preview: { key: [subject], read: (signal) => readVersionNumbers(subject, signal) },
    refresh: ["schemas"],
    request: (http, { live, unchanged }) => sendInOrder(http, requests, unchanged).then(() => live.length),
    done: () => `Deleted ${target}`,
    onDone: (versionCount) => {
      onClose();
      if (version === null || versionCount === 1) void navigate({ to: "/c/$id/schemas" });
    },
  });
  const { live = [], deleted = [] } = remove.preview ?? {};
  const removed = isPermanent ? [...live, ...deleted].toSorted((a, b) => a - b) : live;
  return (
    <TypedConfirmDialog
      name={subject}
      noun="subject"
      title={`Delete ${target}?`}
      description={
        isPermanent
          ? "Records written with it can no longer be decoded, unless another subject has the same schema."
          : "A soft delete: it is no longer listed or checked against, but existing records can still be decoded."
      }
      confirm={isPermanent ? "Delete permanently" : "Delete"}
      blocked={
        remove.preview && !(version === null ? live.length > 0 : live.includes(version))
          ? "It is already deleted."
          : null
      }
      action={remove}
      command={requests.map((request) => curl(request)).join(" && ")}
      testId="schema-delete"
      autoFocus={false}
      onClose={onClose}
    >
      <SelectField
        label="Versions"
        value={version ?? allVersions}
        onValue={(value) => setVersion(value === allVersions ? null : Number(value))}
        data-testid="schema-delete-version"
        options={[...new Set(version === null ? live : [...live, version])].map((one) => [one, `Version ${one}`])}
      >
        <option value={allVersions}>All versions</option>
      </SelectField>
      <Checkbox
        label="Delete permanently"
        value={isPermanent}
        onChange={setPermanent}
        testId="schema-delete-permanent"
      />
      {version === null && removed.length > 0 && (
        <Notice tone="quiet" testId="schema-delete-effect">
          Deletes {removed.length === 1 ? "version" : "versions"} {removed.join(", ")}.
        </Notice>
      )}
    </TypedConfirmDialog>
  );
}
