/** An error response: a message and Confluent's error code, whose first three digits are the HTTP status. */
export class Refusal {
  readonly code: number;
  readonly message: string;

  constructor(code: number, message: string) {
    this.code = code;
    this.message = message;
  }
}

export const UNKNOWN_SUBJECT = 40401;

export const refusals = {
  forbidden: (why: string) => new Refusal(40301, why),
  unknownSubject: (subject: string) => new Refusal(UNKNOWN_SUBJECT, `subject ${subject} not found`),
  unknownVersion: (subject: string, version: number | string) =>
    new Refusal(40402, `subject ${subject} has no version ${version}`),
  unknownSchema: (what: string) => new Refusal(40403, `no schema found ${what}`),
  subjectIsDeleted: (subject: string) =>
    new Refusal(40404, `subject ${subject} is already soft-deleted; use permanent=true to delete it permanently`),
  subjectIsNotDeleted: (subject: string) =>
    new Refusal(
      40405,
      `subject ${subject} must be soft-deleted (without permanent=true) before it can be deleted permanently`,
    ),
  versionIsDeleted: (subject: string, version: number) =>
    new Refusal(
      40406,
      `version ${version} of ${subject} is already soft-deleted; use permanent=true to delete it permanently`,
    ),
  versionIsNotDeleted: (subject: string, version: number) =>
    new Refusal(
      40407,
      `version ${version} of ${subject} must be soft-deleted (without permanent=true) ` +
        "before it can be deleted permanently",
    ),
  noSettings: (subject: string) =>
    new Refusal(
      40408,
      `${subject} has no compatibility level of its own; use defaultToGlobal=true to get the effective level`,
    ),
  noMode: (subject: string) =>
    new Refusal(40409, `${subject} has no mode of its own; use defaultToGlobal=true to get the effective mode`),
  incompatible: (reasons: readonly string[]) => new Refusal(409, reasons.join("\n")),
  invalidSchema: (why: string) => new Refusal(42201, why),
  invalidVersion: (version: string) =>
    new Refusal(42202, `${version} is not a valid version; use a positive integer or latest`),
  invalidLevel: (why: string) => new Refusal(42203, why),
  invalidMode: (why: string) => new Refusal(42204, why),
  notPermitted: (why: string) => new Refusal(42205, why),
  isReferenced: (subject: string, version: number, by: readonly number[]) =>
    new Refusal(
      42206,
      `version ${version} of ${subject} is referenced by the ${by.length === 1 ? "schema" : "schemas"} ` +
        `with id ${by.join(", ")}; delete those first`,
    ),
  idDiffers: (why: string) => new Refusal(42207, why),
  invalidSubject: (why: string) => new Refusal(42208, why),
  tooLarge: (why: string) => new Refusal(42209, why),
  invalidRules: (why: string) => new Refusal(42210, why),
  contextNotEmpty: (context: string) =>
    new Refusal(
      42211,
      `context ${context} still has subjects, counting soft-deleted ones; delete them permanently first`,
    ),
  storeFailed: (why: string) => new Refusal(50001, why),
  timedOut: (why: string) => new Refusal(50002, why),
} as const;
