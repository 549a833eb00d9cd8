import { type ComponentProps, useId } from "react";
import { InputField } from "../../ui/field.tsx";
import { Options } from "../../ui/options.tsx";
import { useUsers } from "./security-http.ts";

const SUGGESTIONS_MAX = 1_000;

/** A user name with suggestions. Any name is valid, because OIDC and certificate users have no account here. */
export function UserInput(input: Partial<ComponentProps<typeof InputField>>) {
  const listId = useId();
  const users = useUsers().data?.data ?? [];
  return (
    <>
      <InputField label="User" list={listId} autoCapitalize="none" {...input} />
      <datalist id={listId}>
        <Options of={users.slice(0, SUGGESTIONS_MAX).map(({ name }) => name)} />
      </datalist>
    </>
  );
}
