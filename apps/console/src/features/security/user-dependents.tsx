import { isProblem, type UserDependents } from "@vitrine/api";
import { useState } from "react";
import { plural } from "../../format/numbers.ts";
import { userName } from "../../format/principal.ts";
import { readTagged } from "../../rest/read-tagged.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionNotices } from "../../ui/action-notices.tsx";
import { Button } from "../../ui/button.tsx";
import { Notice } from "../../ui/notice.tsx";
import { SECURITY_QUERIES, send, userPath } from "./security-http.ts";
import { UserInput } from "./user-input.tsx";

/** Its preview lists the queues and queries that stop without this user. */
export function useTransfer(name: string) {
  const [typed, setTyped] = useState("");
  const to = userName(typed.trim());
  const transfer = useAction({
    id: "user.transfer",
    preview: { key: [name], read: (signal) => readTagged<UserDependents>(`${userPath(name)}/dependents`, signal) },
    refresh: SECURITY_QUERIES,
    request: (http, { unchanged }) =>
      send<UserDependents>(http, { method: "POST", path: `${userPath(name)}/transfer`, json: { to } }, unchanged),
    done: ({ queues, queries }) =>
      `Transferred ${plural(queues.length, "queue")} and ${plural(queries.length, "query", "queries")} to ${to}`,
    onDone: () => setTyped(""),
    fields: { "/to": to },
    fieldOf: (problem) => (isProblem(problem, "invalid-owner") ? "/to" : null),
    showsErrorInline: true,
  });
  return { name, typed, setTyped, to, transfer };
}

/** The queues and queries that stop without this user, and a field to transfer them. */
export function Dependents({ name, typed, setTyped, to, transfer }: ReturnType<typeof useTransfer>) {
  // The field stays while the preview fails.
  const [data, setData] = useState(transfer.preview?.data);
  if (transfer.preview && transfer.preview.data !== data) setData(transfer.preview.data);
  if (data === undefined) return <ActionNotices action={transfer} />;
  const items = [...data.queues.map((queue) => `Queue ${queue}`), ...data.queries.map((id) => `Query ${id}`)];
  const blocked = to === "" ? "Enter the new owner." : transfer.blockedReason;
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
              error={transfer.fieldError("/to")}
              value={typed}
              onChange={(event) => setTyped(event.target.value)}
              onKeyDown={(event) => {
                if (event.key !== "Enter") return;
                // Enter would submit the surrounding form, which removes the user.
                event.preventDefault();
                if (blocked === null) transfer.run();
              }}
              data-testid="transfer-to"
            />
            <Button mutates disabledReason={blocked} onClick={() => transfer.run()} data-testid="transfer-confirm">
              Transfer
            </Button>
          </div>
          <ActionNotices action={transfer} />
        </>
      )}
    </>
  );
}
