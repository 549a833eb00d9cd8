/** An error response: a message and Confluent's error code, whose first three digits are the HTTP status. */
export class RegistryError {
  readonly code: number;
  readonly message: string;

  constructor(code: number, message: string) {
    this.code = code;
    this.message = message;
  }
}

export const UNKNOWN_SUBJECT = 40401;

export const registryErrors = {
  forbidden: (message: string) => new RegistryError(40301, message),
  unknownSubject: (subject: string) => new RegistryError(UNKNOWN_SUBJECT, `subject ${subject} not found`),
  unknownVersion: (subject: string, version: number | string) =>
    new RegistryError(40402, `subject ${subject} has no version ${version}`),
  unknownSchema: (what: string) => new RegistryError(40403, `no schema found ${what}`),
  subjectIsDeleted: (subject: string) =>
    new RegistryError(40404, `subject ${subject} is already soft-deleted; use permanent=true to delete it permanently`),
  subjectIsNotDeleted: (subject: string) =>
    new RegistryError(
      40405,
      `subject ${subject} must be soft-deleted (without permanent=true) before it can be deleted permanently`,
    ),
  versionIsDeleted: (subject: string, version: number) =>
    new RegistryError(
      40406,
      `version ${version} of ${subject} is already soft-deleted; use permanent=true to delete it permanently`,
    ),
  versionIsNotDeleted: (subject: string, version: number) =>
    new RegistryError(
      40407,
      `version ${version} of ${subject} must be soft-deleted (without permanent=true) ` +
        "before it can be deleted permanently",
    ),
  noSettings: (subject: string) =>
    new RegistryError(
      40408,
      `${subject} has no compatibility level of its own; use defaultToGlobal=true to get the effective level`,
    ),
  noMode: (subject: string) =>
    new RegistryError(40409, `${subject} has no mode of its own; use defaultToGlobal=true to get the effective mode`),
  incompatible: (reasons: readonly string[]) => new RegistryError(409, reasons.join("\n")),
  invalidSchema: (message: string) => new RegistryError(42201, message),
  invalidVersion: (version: string) =>
    new RegistryError(42202, `${version} is not a valid version; use a positive integer or latest`),
  invalidLevel: (message: string) => new RegistryError(42203, message),
  invalidMode: (message: string) => new RegistryError(42204, message),
  notPermitted: (message: string) => new RegistryError(42205, message),
  isReferenced: (subject: string, version: number, by: readonly number[]) =>
    new RegistryError(
      42206,
      `version ${version} of ${subject} is referenced by the ${by.length === 1 ? "schema" : "schemas"} ` +
        `with id ${by.join(", ")}; delete those first`,
    ),
  idDiffers: (message: string) => new RegistryError(42207, message),
  invalidSubject: (message: string) => new RegistryError(42208, message),
  tooLarge: (message: string) => new RegistryError(42209, message),
  invalidRules: (message: string) => new RegistryError(42210, message),
  contextNotEmpty: (context: string) =>
    new RegistryError(
      42211,
      `context ${context} still has subjects, counting soft-deleted ones; delete them permanently first`,
    ),
  storeFailed: (message: string) => new RegistryError(50001, message),
  timedOut: (message: string) => new RegistryError(50002, message),
} as const;
