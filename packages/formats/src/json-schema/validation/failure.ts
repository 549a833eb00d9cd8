/** Why a value is invalid. Only one reason is kept, so an error's size does not grow with the alternatives (SR62). */

export interface Failure {
  /** Higher if the value came closer to matching. Chooses the alternative to report. */
  readonly rank: number;
  readonly message?: string;
  /** `cause` concerns this property or item. */
  readonly at?: string | number;
  /** `cause` is the closest alternative of this keyword. */
  readonly choice?: string;
  readonly cause?: Failure;
}

/** A wrong type, or a wrong `const` one level down, suggests that another alternative was meant. */
export const RANK = { constant: -2, type: 0, other: 1, level: 2 };

export function failure(message: string, rank = RANK.other): Failure {
  return { rank, message };
}

export function inside(at: string | number, cause: Failure): Failure {
  return { rank: cause.rank + RANK.level, at, cause };
}

/** `/items/0/price must be number` */
export function describeFailure(outermost: Failure): string {
  let [path, note] = ["", ""];
  let last = outermost;
  for (; last.cause !== undefined; last = last.cause) {
    if (last.at !== undefined) path += `/${String(last.at).replaceAll("~", "~0").replaceAll("/", "~1")}`;
    if (last.choice !== undefined) note = `, or ${path || "the value"} must match another schema in ${last.choice}`;
  }
  return `${path || "the value"} ${last.message}${note}`;
}
