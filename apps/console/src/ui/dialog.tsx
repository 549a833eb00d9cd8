import { X } from "lucide-react";
import { Dialog as Radix } from "radix-ui";
import { type FormEvent, type MouseEvent, type ReactNode, useEffect, useId } from "react";
import { useDenial } from "../access/use-access.ts";
import type { ActionStatus } from "../rest/use-action.ts";
import { InCluster } from "../shell/cluster-name.tsx";
import { ActionNotices } from "./action-notices.tsx";
import { Button, type ButtonProps } from "./button.tsx";
import { classNames } from "./class-names.ts";
import { ModalContent } from "./modal-content.tsx";
import { ignoreRepeats } from "./repeated-input.ts";

interface DialogProps {
  onClose: () => void;
  title: ReactNode;
  /** Shown under the title. */
  description?: ReactNode;
  children: ReactNode;
  footer?: ReactNode;
  /** The dialog shows its errors, and a `FormDialog` cannot be submitted while it is blocked. */
  action?: ActionStatus | undefined;
  width?: "normal" | "wide";
  testId?: string;
}

/** A modal dialog for changes, which names the cluster. Escape or a click outside closes it and restores the focus. */
export function Dialog({ onClose, title, description, children, footer, action, width, testId }: DialogProps) {
  useEffect(ignoreRepeats, []);
  return (
    <Radix.Root open onOpenChange={(next) => !next && onClose()}>
      <Radix.Portal>
        <Radix.Overlay
          data-testid="scrim"
          onClick={onSingleClick(onClose)}
          className="fixed inset-0 z-40 bg-[var(--scrim)]"
        />
        <ModalContent
          onPointerDownOutside={stayOpen}
          data-testid={testId}
          {...(description === undefined ? { "aria-describedby": undefined } : {})}
          className={classNames(
            "fixed top-[8vh] left-1/2 z-40 flex max-h-[84vh] w-[calc(100vw-1.5rem)] -translate-x-1/2 flex-col rounded-xl border border-line bg-surface shadow-[var(--shadow-lg)] motion-safe:animate-[appear_140ms_ease-out]",
            width === "wide" ? "max-w-3xl" : "max-w-xl",
          )}
        >
          <Header title={title} titleClass="text-base font-semibold text-ink" description={description} />
          <div className="flex min-h-0 flex-1 flex-col gap-4 overflow-y-auto px-5 py-4">
            <InCluster />
            {children}
            {action && <ActionNotices action={action} />}
          </div>
          {footer !== undefined && (
            <footer className="flex flex-wrap items-center justify-end gap-2 border-t border-line px-5 py-3">
              {footer}
            </footer>
          )}
        </ModalContent>
      </Radix.Portal>
    </Radix.Root>
  );
}

/** A side panel with the details of one item. */
export function Drawer({
  onClose,
  title,
  description,
  children,
  testId,
}: Omit<DialogProps, "footer" | "action" | "width">) {
  return (
    <Radix.Root open onOpenChange={(next) => !next && onClose()}>
      <Radix.Portal>
        <Radix.Overlay
          onClick={onSingleClick(onClose)}
          className="fixed inset-0 z-40 bg-[var(--scrim)] sm:bg-transparent"
        />
        <ModalContent
          onPointerDownOutside={stayOpen}
          data-testid={testId}
          {...(description === undefined ? { "aria-describedby": undefined } : {})}
          className="fixed inset-y-0 right-0 z-40 flex w-full max-w-xl flex-col border-l border-line bg-surface shadow-[var(--shadow-lg)] motion-safe:animate-[slide-in_160ms_ease-out]"
        >
          <Header title={title} titleClass="truncate text-base font-semibold" description={description} />
          <div className="min-h-0 flex-1 overflow-y-auto px-5 py-4">{children}</div>
        </ModalContent>
      </Radix.Portal>
    </Radix.Root>
  );
}

/** Radix closes a modal at any press outside it, even at the second of the double click that opened it. */
function stayOpen(event: Event): void {
  event.preventDefault();
}

function onSingleClick(close: () => void) {
  return (event: MouseEvent) => {
    // React passes events from a portal to its parents, such as the row that opened the modal.
    event.stopPropagation();
    if (event.detail <= 1) close();
  };
}

/** The usual footer of a dialog. The confirm button receives the remaining props. */
export function CancelOrConfirm({ onCancel, ...confirm }: ButtonProps & { onCancel: () => void }) {
  return (
    <>
      <Button onClick={onCancel}>Cancel</Button>
      <Button tone="primary" {...confirm} />
    </>
  );
}

interface FormDialogProps extends Omit<DialogProps, "footer"> {
  /** The submit button. While it is disabled, Enter does not submit the form either. */
  submit: ButtonProps;
  onSubmit: () => void;
  noValidate?: boolean;
}

/** A dialog whose content is one form. */
export function FormDialog({ submit, onSubmit, noValidate, children, ...dialog }: FormDialogProps) {
  const formId = useId();
  const denial = useDenial(submit.requires);
  const disabledReason = submit.disabledReason || dialog.action?.blockedReason;
  const handleSubmit = (event: FormEvent) => {
    event.preventDefault();
    if (!disabledReason && denial === null) onSubmit();
  };
  return (
    <Dialog
      {...dialog}
      footer={
        <CancelOrConfirm
          onCancel={dialog.onClose}
          type="submit"
          form={formId}
          {...submit}
          disabledReason={disabledReason}
        />
      }
    >
      <form id={formId} onSubmit={handleSubmit} className="flex flex-col gap-4" noValidate={noValidate}>
        {children}
      </form>
    </Dialog>
  );
}

function Header({ title, titleClass, description }: { title: ReactNode; titleClass: string; description: ReactNode }) {
  return (
    <header className="flex items-start gap-3 border-b border-line px-5 pt-4 pb-3">
      <div className="min-w-0 flex-1">
        <Radix.Title className={titleClass}>{title}</Radix.Title>
        {description !== undefined && (
          <Radix.Description className="mt-0.5 text-sm text-ink-2">{description}</Radix.Description>
        )}
      </div>

      <Radix.Close asChild>
        <Button tone="ghost" aria-label="Close" icon={<X aria-hidden size={16} />} data-testid="dialog-close" />
      </Radix.Close>
    </header>
  );
}
