import type { ReactNode } from "react";
import { useState } from "react";
import type { ActionStatus } from "../rest/use-action.ts";
import { FormDialog } from "./dialog.tsx";
import { InputField } from "./field.tsx";
import { Notice } from "./notice.tsx";
import { ShellCommands } from "./shell-commands.tsx";

interface TypedConfirmDialogProps {
  /** The name that the user must type; `noun` is its kind, such as "topic". */
  name: string;
  noun: string;
  title: string;
  description: string;
  /** The confirm button's label. */
  confirm: string;
  /** Disables the confirm button with this reason, regardless of the input. */
  blocked?: string | null;
  action: ActionStatus & { readonly run: () => void };
  /** The equivalent curl command. */
  command: string;
  /** The equivalent Kafka CLI command. */
  kafka?: string;
  /** Ids are `<testId>-dialog`, `-typed` and `-confirm`. */
  testId: string;
  /** Set to false if other fields precede the name field. */
  autoFocus?: boolean;
  children?: ReactNode;
  onClose: () => void;
}

/** Confirms an irreversible action: the user must type the resource's name. */
export function TypedConfirmDialog(props: TypedConfirmDialogProps) {
  const { name, noun, title, description, confirm, blocked = null, action, command, testId, children, onClose } = props;
  const { typed, setTyped, notice } = useTypedConfirmation(action, `The ${noun}`);
  const reason = blocked ?? (typed.trim() === name ? null : `Type the name of the ${noun} first.`);
  return (
    <FormDialog
      onClose={onClose}
      title={title}
      description={description}
      testId={`${testId}-dialog`}
      submit={{ children: confirm, tone: "danger", disabledReason: reason, "data-testid": `${testId}-confirm` }}
      action={action}
      onSubmit={action.run}
    >
      {notice}
      {children}
      <InputField
        label={`Type ${name} to confirm`}
        autoFocus={props.autoFocus ?? true}
        value={typed}
        onValue={setTyped}
        data-testid={`${testId}-typed`}
      />
      <ShellCommands curl={command} kafka={props.kafka} />
    </FormDialog>
  );
}

/**
 * What the user has typed to confirm. The request carries the latest preview's ETag, so the server cannot tell that the
 * user meant an earlier resource of that name. A new ETag therefore clears the text, and `notice` says why.
 */
export function useTypedConfirmation({ changeCount }: ActionStatus, subject: string) {
  const [input, setInput] = useState({ text: "", changeCount });
  if (input.changeCount !== changeCount) setInput({ text: "", changeCount });
  return {
    typed: input.text,
    setTyped: (text: string) => setInput({ text, changeCount }),
    notice: changeCount > 0 && (
      <Notice tone="warn" testId="action-replaced">
        {subject} was recreated or changed after you opened this dialog. Check the new preview, and type the
        confirmation again.
      </Notice>
    ),
  };
}
