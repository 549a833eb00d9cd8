/**
 * Sample records of a shop, a website or a stock exchange. Quickstart and field names are those of Confluent's Datagen.
 */
import type { ConnectValue, Schema, SchemaType } from "@vitrine/connect/plugin";
import { type Random, randomBelow } from "@vitrine/core";

export interface RecordContext {
  /** Counts the records from 0. */
  readonly iteration: number;
  readonly nowMs: number;
}

export interface RecordSet {
  readonly schema: Schema;
  /** The field that is the key; null if records have none. */
  readonly keyField: string | null;
  readonly make: (random: Random, context: RecordContext) => { readonly [name: string]: ConnectValue };
}

export interface Quickstart extends RecordSet {
  readonly name: string;
  readonly keyField: string;
}

export function struct(name: string, fields: Readonly<Record<string, SchemaType | Schema>>): Schema {
  return {
    type: "struct",
    name,
    fields: Object.entries(fields).map(([field, schema]) => ({
      field,
      schema: typeof schema === "string" ? { type: schema } : schema,
    })),
  };
}

export const between = (random: Random, from: number, to: number) => from + randomBelow(random, to - from + 1);
export const oneOf = <T>(random: Random, words: readonly T[]) => words[randomBelow(random, words.length)]!;

export const BASIC_QUICKSTARTS: readonly Quickstart[] = [
  {
    name: "orders",
    keyField: "orderid",
    schema: struct("orders", {
      ordertime: "int64",
      orderid: "int32",
      itemid: "string",
      orderunits: "float64",
      address: struct("address", { city: "string", state: "string", zipcode: "int64" }),
    }),
    make: (random, { iteration, nowMs }) => ({
      ordertime: nowMs,
      orderid: iteration,
      itemid: `Item_${between(random, 1, 999)}`,
      orderunits: between(random, 1, 1000) / 100,
      address: {
        city: `City_${between(random, 1, 99)}`,
        state: `State_${between(random, 1, 99)}`,
        zipcode: between(random, 10_000, 99_999),
      },
    }),
  },
  {
    name: "users",
    keyField: "userid",
    schema: struct("users", { registertime: "int64", userid: "string", regionid: "string", gender: "string" }),
    make: (random, { nowMs }) => ({
      registertime: nowMs,
      userid: `User_${between(random, 1, 9)}`,
      regionid: `Region_${between(random, 1, 9)}`,
      gender: oneOf(random, ["MALE", "FEMALE", "OTHER"]),
    }),
  },
  {
    name: "pageviews",
    keyField: "viewtime",
    schema: struct("pageviews", { viewtime: "int64", userid: "string", pageid: "string" }),
    make: (random, { iteration }) => ({
      viewtime: iteration * 10 + 1,
      userid: `User_${between(random, 1, 9)}`,
      pageid: `Page_${between(random, 10, 99)}`,
    }),
  },
  {
    name: "ratings",
    keyField: "rating_id",
    schema: struct("ratings", {
      rating_id: "int64",
      user_id: "int32",
      stars: "int32",
      route_id: "int32",
      rating_time: "int64",
      channel: "string",
      message: "string",
    }),
    make: (random, { iteration }) => ({
      rating_id: iteration + 1,
      user_id: between(random, 1, 20),
      stars: between(random, 1, 5),
      route_id: between(random, 1, 10_000),
      rating_time: iteration * 12 + 1,
      channel: oneOf(random, ["web", "ios", "iOS-test", "android"]),
      message: oneOf(random, [
        "thank you for the quick answer",
        "it arrived late",
        "would fly again",
        "seat was broken",
      ]),
    }),
  },
  {
    name: "stock_trades",
    keyField: "symbol",
    schema: struct("stock_trades", {
      side: "string",
      quantity: "int32",
      symbol: "string",
      price: "int32",
      account: "string",
      userid: "string",
    }),
    make: (random) => ({
      side: oneOf(random, ["BUY", "SELL"]),
      quantity: between(random, 1, 5000),
      symbol: oneOf(random, ["ZBZX", "ZJZZT", "ZTEST", "ZVV", "ZVZZT", "ZWZZT", "ZXZZT"]),
      price: between(random, 5, 1000),
      account: oneOf(random, ["ABC123", "LMN456", "XYZ789"]),
      userid: `User_${between(random, 1, 9)}`,
    }),
  },
  {
    name: "inventory",
    keyField: "id",
    schema: struct("inventory", { id: "int64", quantity: "int64", productid: "int64" }),
    make: (random, { iteration }) => ({
      id: iteration,
      quantity: between(random, 0, 1000),
      productid: between(random, 1, 100),
    }),
  },
];
