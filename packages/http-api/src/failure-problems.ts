export { problemOf } from "@vitrine/operations";
