import { useQuery } from "@tanstack/react-query";
import type { UserDependents } from "@vitrine/api";
import { useState } from "react";
import { userName } from "../../format/principal.ts";
import { http } from "../../rest/http.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { Button } from "../../ui/button.tsx";
import { FormError } from "../../ui/form-error.tsx";
import { Notice } from "../../ui/notice.tsx";
import { SECURITY_QUERIES, send, userPath } from "./security-http.ts";
import { UserInput } from "./user-input.tsx";

export function useDependents(name: string) {
  const path = `${userPath(name)}/dependents`;
  return useQuery({
    queryKey: [...SECURITY_QUERIES, path],
    queryFn: ({ signal }) => http.json<UserDependents>("GET", path, { signal }),
    gcTime: 0,
  });
}

/** The queues and queries that stop without this user, and a field to transfer them. */
export function Dependents({ name }: { name: string }) {
  const { data, error } = useDependents(name);
  const [typed, setTyped] = useState("");
  const to = userName(typed.trim());
  const transfer = useDialogMutation({
    refresh: SECURITY_QUERIES,
    request: () => send({ method: "POST", path: `${userPath(name)}/transfer`, json: { to } }),
    done: () => `Transferred the queues and queries of ${name} to ${to}`,
    onDone: () => setTyped(""),
    showsErrorInline: true,
  });
  if (data === undefined) return <FormError error={error} />;
  const items = [...data.queues.map((queue) => `Queue ${queue}`), ...data.queries.map((id) => `Query ${id}`)];
  const blocked = to === "" ? "Enter the new owner." : transfer.isPending ? "Transferring." : null;
  return (
    <>
      {data.warnings.map((warning) => (
        <Notice key={warning} tone="warn">
          {warning}.
        </Notice>
      ))}
      {items.length > 0 && (
        <>
          <Notice tone="warn" testId="user-dependents">
            These run with the permissions of {name}, and stop without them unless you transfer them:
            {items.map((item) => (
              <span key={item} className="block font-medium wrap-anywhere">
                {item}
              </span>
            ))}
          </Notice>
          <div className="grid grid-cols-[1fr_auto] items-end gap-2">
            <UserInput
              label="New owner"
              value={typed}
              onChange={(event) => setTyped(event.target.value)}
              onKeyDown={(event) => {
                if (event.key !== "Enter") return;
                // Enter would submit the surrounding form, which removes the user.
                event.preventDefault();
                if (blocked === null) transfer.mutate();
              }}
              data-testid="transfer-to"
            />
            <Button mutates disabledReason={blocked} onClick={() => transfer.mutate()} data-testid="transfer-confirm">
              Transfer
            </Button>
          </div>
          <FormError error={transfer.error} />
        </>
      )}
    </>
  );
}
