import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { curl } from "../../rest/curl.ts";
import { explain } from "../../rest/problem-error.ts";
import { compatibilityRequest, readOwnConfig, sendInOrder } from "../../rest/subject-admin.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { SelectField } from "../../ui/field.tsx";

const inherited = "inherited";

const levels: ReadonlyMap<string, string> = new Map([
  ["BACKWARD", "Consumers with the new schema can read data written with the previous version."],
  ["BACKWARD_TRANSITIVE", "Consumers with the new schema can read data written with every earlier version."],
  ["FORWARD", "Consumers with the previous version can read data written with the new schema."],
  ["FORWARD_TRANSITIVE", "Consumers with any earlier version can read data written with the new schema."],
  ["FULL", "Backward and forward compatible with the previous version."],
  ["FULL_TRANSITIVE", "Backward and forward compatible with every earlier version."],
  ["NONE", "New versions are not checked."],
]);

/** The subject's own configuration, or the global one if `subject` is null. */
export function useOwnConfig(subject: string | null) {
  return useQuery({
    queryKey: ["schemas", subject, "config"],
    queryFn: ({ signal }) => readOwnConfig(subject, signal),
  });
}

/** Changes the compatibility level of one subject, or the default level if `subject` is null. */
export function CompatibilityDialog({ subject, onClose }: { subject: string | null; onClose: () => void }) {
  const config = useOwnConfig(subject);
  const current = config.data === undefined ? null : (config.data.compatibilityLevel ?? inherited);
  const [picked, setPicked] = useState<string | null>(null);
  const level = picked ?? current;
  const request = compatibilityRequest(subject, level === inherited ? null : level);
  const save = useDialogMutation({
    refresh: ["schemas"],
    request: () => sendInOrder([request]),
    done: () => (level === inherited ? `${subject} uses the default compatibility` : `Compatibility is now ${level}`),
    onDone: onClose,
  });
  const otherSettings = Object.keys(config.data ?? {}).filter((name) => name !== "compatibilityLevel");
  const inheritHelp =
    otherSettings.length === 0
      ? "The subject follows the registry's default."
      : `The subject follows the registry's default. This also removes its own ${otherSettings.join(", ")}.`;
  return (
    <Dialog
      onClose={onClose}
      title={subject === null ? "Default compatibility" : `Compatibility of ${subject}`}
      description={
        subject === null
          ? "Applies to new versions of every subject that has no level of its own."
          : "Applies to new versions. Existing versions are not checked again."
      }
      testId="compatibility-dialog"
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          disabledReason={level === current ? "Select a different level." : save.isPending ? "Saving." : null}
          onClick={() => save.mutate()}
          data-testid="compatibility-save"
        >
          Save
        </CancelOrConfirm>
      }
    >
      {level === null ? (
        <p role="status" className="text-sm text-ink-2">
          {config.isError ? explain(config.error).text : "Loading the current level."}
        </p>
      ) : (
        <>
          <SelectField
            label="Level"
            help={levels.get(level) ?? inheritHelp}
            value={level}
            onValue={setPicked}
            data-testid="compatibility-level"
            options={[...levels.keys()]}
          >
            {subject !== null && <option value={inherited}>Registry default</option>}
          </SelectField>
          {level !== current && <CommandLine command={curl(request)} />}
        </>
      )}
    </Dialog>
  );
}
