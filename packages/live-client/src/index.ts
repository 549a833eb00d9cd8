export { Backoff } from "./backoff.ts";
export { joinGroup } from "./group-subscription.ts";
export { HttpClient } from "./http.ts";
export { type CallOptions, type HttpClientOptions, queryText } from "./http-calls.ts";
export { itemSlices, memberSlices, skipValue } from "./json-slices.ts";
export { LiveSocket } from "./live-socket.ts";
export type {
  GroupHandle,
  GroupHandlers,
  GroupRequest,
  LiveSocketOptions,
  LiveStatus,
  PartitionsOfTopics,
  RecordsEvent,
  RecordsGap,
  RecordsHandle,
  RecordsHandlers,
  RecordsRequest,
  ViewMessageFrame,
  WatchHandlers,
  WatchOptions,
} from "./live-types.ts";
export { openNodeConnection } from "./node-connection.ts";
export type { NodeConnectionHandlers } from "./node-connection.ts";
export { noResponse, ProblemError, problemOf } from "./problem-error.ts";
export { sseEvents } from "./sse-events.ts";
export { storedJson } from "./stored-json.ts";
export { parseRecordsFrame } from "./tail-record.ts";
export type { RecordBatch, TailRecord } from "./tail-record.ts";
export type { OpenTransport, Transport, TransportEvents } from "./transport.ts";
export { watchView } from "./watch-view.ts";
export type { WatchedView } from "./watch-view.ts";
export { openWebSocket } from "./ws-transport.ts";
export { receiptsOfFailure, recordsUpToFailure } from "./upload-receipts.ts";
