/** The parts of the serdes on which SQL's formats are built. It is not part of the published API. */
export { RetriableError, StreamsError } from "../api/errors.ts";
export { bufferOf, int32String, int64String } from "./binary-string.ts";
export { formats } from "./registry/formats.ts";
export { PendingError } from "./registry/pending-error.ts";
export { RegistryClient } from "./registry/registry-client.ts";
export { STRING as STRING_SERDE } from "./text.ts";
export { sessionWindowed, timeWindowed } from "./windowed.ts";
