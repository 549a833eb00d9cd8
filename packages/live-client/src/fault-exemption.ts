import { FAULTS_HEADER } from "@vitrine/api";

/** The headers of a request from a client with the option `faults`. */
export function faultHeaders(faults: boolean | undefined): Record<string, string> {
  return faults === false ? { [FAULTS_HEADER]: "off" } : {};
}
