import type { ActionStatus } from "../rest/use-action.ts";
import { FormError, reveal } from "./form-error.tsx";
import { Notice } from "./notice.tsx";

/** Why an action has no preview, or why its last run did nothing. */
export function ActionNotices({ action }: { action: ActionStatus }) {
  return (
    <>
      {action.isOutdated && (
        <div ref={reveal}>
          <Notice tone="warn" testId="action-outdated">
            Nothing was changed, because the preview was out of date. Check the new preview, and confirm again.
          </Notice>
        </div>
      )}
      {action.error === null ? (
        <FormError error={action.previewError} lead="The preview failed" />
      ) : (
        <FormError error={action.error} />
      )}
    </>
  );
}
