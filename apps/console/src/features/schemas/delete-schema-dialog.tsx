import { useNavigate } from "@tanstack/react-router";
import { useState } from "react";
import { curl } from "../../rest/curl.ts";
import { deletionRequests, sendInOrder } from "../../rest/subject-admin.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { Checkbox, SelectField } from "../../ui/field.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";

const allVersions = "all";

interface DeleteSchemaDialogProps {
  subject: string;
  versions: readonly number[];
  onClose: () => void;
}

/** Deletes a subject or one of its versions. The default is a soft delete. */
export function DeleteSchemaDialog({ subject, versions, onClose }: DeleteSchemaDialogProps) {
  const navigate = useNavigate({ from: "/c/$id" });
  const [version, setVersion] = useState<number | null>(null);
  const [isPermanent, setPermanent] = useState(false);
  const requests = deletionRequests(subject, version, isPermanent);
  const target = version === null ? subject : `version ${version} of ${subject}`;
  const remove = useDialogMutation({
    refresh: ["schemas"],
    request: () => sendInOrder(requests),
    done: () => `Deleted ${target}`,
    onDone: () => {
      onClose();
      if (version === null || versions.length === 1) void navigate({ to: "/c/$id/schemas" });
    },
  });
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
      mutation={remove}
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
        options={versions.map((one) => [one, `Version ${one}`])}
      >
        <option value={allVersions}>All versions</option>
      </SelectField>
      <Checkbox
        label="Delete permanently"
        value={isPermanent}
        onChange={setPermanent}
        testId="schema-delete-permanent"
      />
    </TypedConfirmDialog>
  );
}
