import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { curl } from "../../rest/curl.ts";
import { compatibilityRequest, readOwnConfig, readUnchanged, sendInOrder } from "../../rest/subject-admin.ts";
import { useAction } from "../../rest/use-action.ts";
import { ChangedMeanwhile } from "../../ui/changed-meanwhile.tsx";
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
  const [picked, setPicked] = useState<string | null>(null);
  const requestFor = (chosen: string | null) => compatibilityRequest(subject, chosen === inherited ? null : chosen);
  const save = useAction({
    id: "schema.compatibility",
    preview: {
      key: [subject],
      read: async (signal) => ({
        unchanged: await readUnchanged(subject, signal),
        config: await readOwnConfig(subject, signal),
      }),
    },
    refresh: ["schemas"],
    request: (http, { unchanged }) => sendInOrder(http, [requestFor(picked)], unchanged),
    done: () => (picked === inherited ? `${subject} uses the default compatibility` : `Compatibility is now ${picked}`),
    onDone: onClose,
  });
  const config = save.preview?.config;
  const current = config === undefined ? null : (config.compatibilityLevel ?? inherited);
  const level = picked ?? current;
  const otherSettings = Object.keys(config ?? {}).filter((name) => name !== "compatibilityLevel");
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
      action={save}
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          disabledReason={save.blockedReason ?? (level === current ? "Select a different level." : null)}
          onClick={() => save.run()}
          data-testid="compatibility-save"
        >
          Save
        </CancelOrConfirm>
      }
    >
      {level === null || current === null ? (
        save.previewError === null && (
          <p role="status" className="text-sm text-ink-2">
            Loading the current level.
          </p>
        )
      ) : (
        <>
          <ChangedMeanwhile settings={{ "the level": current }} />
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
          {level !== current && <CommandLine command={curl(requestFor(level))} />}
        </>
      )}
    </Dialog>
  );
}
