/** The optional fields that each action of an acknowledgement takes. */
import { Acknowledgement, type FieldError, strictObject } from "@vitrine/api";
import type { TObject } from "typebox";

const { delay_ms, reason, lock_ms } = Acknowledgement.properties;

export const ACTION_OPTIONS: Readonly<Record<Acknowledgement["action"], TObject>> = {
  accept: strictObject({}),
  release: strictObject({ delay_ms, reason }),
  reject: strictObject({ reason }),
  extend: strictObject({ lock_ms }),
  return: strictObject({}),
};

/** The first field that its action would ignore. */
export function misplacedOption(acknowledgements: readonly Acknowledgement[]): FieldError | null {
  for (const [index, { receipt: _receipt, action, ...options }] of acknowledgements.entries()) {
    const name = Object.keys(options).find((option) => !Object.hasOwn(ACTION_OPTIONS[action].properties, option));
    if (name !== undefined)
      return { pointer: `/acknowledgements/${index}/${name}`, detail: `does not apply to ${action}` };
  }
  return null;
}
