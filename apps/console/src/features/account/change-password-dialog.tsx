import { isProblem } from "@vitrine/api";
import { useState } from "react";
import { changeSession, refreshSession } from "../../access/session.ts";
import { connection } from "../../live/connection.ts";
import { useAction } from "../../rest/use-action.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { PASSWORD_RULE, passwordError } from "./password.ts";

/** Changes the signed-in user's own password. */
export function ChangePasswordDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const [form, setForm] = useState({ current: "", password: "", repeated: "" });
  const json = { current_password: form.current, password: form.password };
  const change = useAction({
    id: "password.change",
    request: (http) => changeSession(() => http.text("PUT", "/session/password", { json })),
    done: () => "Password changed",
    onDone: () => {
      onClose();
      void refreshSession();
      // The live connection belonged to the session that the change has replaced.
      connection.reconnect();
    },
    fields: { "/current_password": form.current, "/password": form.password },
    fieldOf: (problem) => (isProblem(problem, "wrong-password") ? "/current_password" : null),
    showsErrorInline: true,
  });
  const input = (field: keyof typeof form) => ({
    type: "password",
    value: form[field],
    onChange: (event: { target: { value: string } }) => setForm({ ...form, [field]: event.target.value }),
    "data-testid": `change-password-${field}`,
  });
  const reason =
    (form.current === "" ? "Enter your current password." : passwordError(form.password)) ??
    (form.repeated !== form.password ? "The new passwords differ." : null);
  return (
    <FormDialog
      onClose={onClose}
      title="Change password"
      description="Your other sessions end, and Kafka clients that use this account need the new password."
      testId="change-password-dialog"
      submit={{ children: "Change password", disabledReason: reason, "data-testid": "change-password-confirm" }}
      action={change}
      onSubmit={() => change.run()}
    >
      {/* Tells password managers which entry to update. */}
      <input hidden readOnly name="username" autoComplete="username" value={name} />
      <InputField
        label="Current password"
        autoComplete="current-password"
        autoFocus
        error={change.fieldError("/current_password")}
        {...input("current")}
      />
      <InputField
        label="New password"
        help={PASSWORD_RULE}
        error={change.fieldError("/password")}
        autoComplete="new-password"
        {...input("password")}
      />
      <InputField label="Repeat the new password" autoComplete="new-password" {...input("repeated")} />
    </FormDialog>
  );
}
