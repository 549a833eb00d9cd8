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

// Confluent's message has no space after the full stop either.
const IS_DELETED = "was soft deleted.Set permanent=true to delete permanently";
const IS_NOT_DELETED = "was not deleted first before being permanently deleted; delete it without permanent=true first";

const notConfigured = (subject: string, setting: string) =>
  `Subject '${subject}' does not have subject-level ${setting} configured; ` +
  "use defaultToGlobal=true to get the effective one";

/** Clients pass messages on and test suites match them, so each begins as Confluent's does (SR11). */
export const registryErrors = {
  forbidden: (message: string) => new RegistryError(40301, message),
  unknownSubject: (subject: string) => new RegistryError(UNKNOWN_SUBJECT, `Subject '${subject}' not found.`),
  unknownVersion: (version: number | string) => new RegistryError(40402, `Version ${version} not found.`),
  unknownSchema: (idOrGuid: string) => new RegistryError(40403, `Schema ${idOrGuid} not found`),
  noMatchingSchema: (subject: string) => new RegistryError(40403, `Schema not found in subject '${subject}'`),
  subjectIsDeleted: (subject: string) => new RegistryError(40404, `Subject '${subject}' ${IS_DELETED}`),
  subjectIsNotDeleted: (subject: string) => new RegistryError(40405, `Subject '${subject}' ${IS_NOT_DELETED}`),
  versionIsDeleted: (subject: string, version: number) =>
    new RegistryError(40406, `Subject '${subject}' Version ${version} ${IS_DELETED}`),
  versionIsNotDeleted: (subject: string, version: number) =>
    new RegistryError(40407, `Subject '${subject}' Version ${version} ${IS_NOT_DELETED}`),
  noSettings: (subject: string) => new RegistryError(40408, notConfigured(subject, "compatibility")),
  noMode: (subject: string) => new RegistryError(40409, notConfigured(subject, "mode")),
  incompatible: (subject: string, reasons: readonly string[]) =>
    new RegistryError(
      409,
      `Schema being registered is incompatible with an earlier schema for subject "${subject}", details: ` +
        reasons.join("\n"),
    ),
  /** Confluent has no conditional requests, and so no code for these two. */
  hasChanged: (subject: string | null) =>
    new RegistryError(
      412,
      `${subject === null ? "The default configuration" : `Subject '${subject}'`} was changed after you read it, ` +
        "so the request was not carried out; read it again",
    ),
  exists: (subject: string | null) => new RegistryError(412, `Subject '${subject ?? ""}' already exists`),
  invalidSchema: (message: string) => new RegistryError(42201, `Invalid schema: ${message}`),
  /** The schema may be valid, but it is ambiguous or over its budget. */
  unusableSchema: (message: string) => new RegistryError(42201, message),
  invalidVersion: (version: string) =>
    new RegistryError(
      42202,
      `The specified version '${version}' is not a valid version id. Use a positive integer or "latest"`,
    ),
  invalidLevel: (message: string) => new RegistryError(42203, message),
  invalidMode: (message: string) => new RegistryError(42204, `Invalid mode. ${message}`),
  notPermitted: (message: string) => new RegistryError(42205, message),
  isReadOnly: (subject: string, mode: string) =>
    new RegistryError(42205, `Subject ${subject} is in read-only mode; change its mode from ${mode} to READWRITE`),
  isReferenced: (subject: string, version: number, by: readonly number[]) =>
    new RegistryError(
      42206,
      `One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=${subject},version=${version}}. ` +
        `It is referenced by the ${by.length === 1 ? "schema" : "schemas"} with id ${by.join(", ")}; delete those first`,
    ),
  idDiffers: (id: number) =>
    new RegistryError(42207, `Overwrite new schema with id ${id} is not permitted. The id belongs to another schema`),
  invalidSubject: (subject: string, reason: string) =>
    new RegistryError(42208, `The specified subject '${subject}' is not a valid name: ${reason}`),
  tooLarge: (message: string) =>
    new RegistryError(42209, `Register operation failed because schema is too large: ${message}`),
  invalidRules: (message: string) => new RegistryError(42210, message),
  contextNotEmpty: (context: string) =>
    new RegistryError(
      42211,
      `The specified context '${context}' is not empty. Permanently delete its subjects, including soft-deleted ones`,
    ),
  storeFailed: (message: string) => new RegistryError(50001, message),
  timedOut: (message: string) => new RegistryError(50002, message),
} as const;
