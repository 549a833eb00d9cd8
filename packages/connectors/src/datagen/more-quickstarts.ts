/** Further quickstarts that tutorials use. Field names and types are Confluent's; the values are made up here. */
import { DATE, DECIMAL, type Schema, TIMESTAMP } from "@vitrine/connect/plugin";
import { decimalBytes } from "@vitrine/formats/decimal-bytes";
import { between, oneOf, type Quickstart, struct } from "./quickstarts.ts";

const FIRST_NAMES = ["Amara", "Bruno", "Chen", "Dalia", "Emil", "Farah", "Goran", "Hana"];
const LAST_NAMES = ["Okafor", "Silva", "Wang", "Haddad", "Novak", "Rahman", "Petrov", "Sato"];
const CITIES = [
  ["Austin", "TX"],
  ["Boston", "MA"],
  ["Denver", "CO"],
  ["Miami", "FL"],
  ["Oakland", "CA"],
  ["Portland", "OR"],
  ["Seattle", "WA"],
] as const;
const STATUSES = [
  [200, "Successful"],
  [302, "Redirect"],
  [404, "Page not found"],
  [405, "Method not allowed"],
  [406, "Not acceptable"],
  [407, "Proxy authentication required"],
] as const;
const SHOES = 200;
const CUSTOMERS = 100;
const TIME: Schema = { type: "int64", name: TIMESTAMP, version: 1 };

/** The same id in every set, so that the sets can be joined. */
const uuid = (kind: number, number: number) => `0000000${kind}-0000-4000-8000-${String(number).padStart(12, "0")}`;
const nth = <Item>(items: readonly Item[], number: number) => items[number % items.length]!;

export const MORE_QUICKSTARTS: readonly Quickstart[] = [
  {
    name: "clickstream",
    keyField: "ip",
    schema: struct("clickstream.events", {
      ip: "string",
      userid: "int32",
      remote_user: "string",
      time: "string",
      _time: "int64",
      request: "string",
      status: "string",
      bytes: "string",
      referrer: "string",
      agent: "string",
    }),
    make: (random, { iteration }) => ({
      ip: `192.0.2.${between(random, 1, 40)}`,
      userid: between(random, 1, 39),
      remote_user: "-",
      time: String(iteration * 10 + 1),
      _time: iteration * 10 + 1,
      request: `GET ${oneOf(random, ["/index.html", "/site/login.html", "/site/cart.html", "/images/logo.png"])} HTTP/1.1`,
      status: String(oneOf(random, STATUSES)[0]),
      bytes: String(between(random, 200, 15_000)),
      referrer: "-",
      agent: oneOf(random, ["Mozilla/5.0 (X11; Linux x86_64)", "Mozilla/5.0 (Windows NT 10.0; Win64; x64)"]),
    }),
  },
  {
    name: "clickstream_codes",
    keyField: "code",
    schema: struct("clickstream.codes", { code: "int32", definition: "string" }),
    make: (_random, { iteration }) => ({ code: nth(STATUSES, iteration)[0], definition: nth(STATUSES, iteration)[1] }),
  },
  {
    name: "clickstream_users",
    keyField: "user_id",
    schema: struct("clickstream.users", {
      user_id: "int32",
      username: "string",
      registered_at: "int64",
      first_name: "string",
      last_name: "string",
      city: "string",
      level: "string",
    }),
    make: (random, { iteration, nowMs }) => ({
      user_id: iteration + 1,
      username: `user_${iteration + 1}`,
      registered_at: nowMs,
      first_name: oneOf(random, FIRST_NAMES),
      last_name: oneOf(random, LAST_NAMES),
      city: oneOf(random, CITIES)[0],
      level: oneOf(random, ["Gold", "Silver", "Platinum"]),
    }),
  },
  {
    name: "users_",
    keyField: "userid",
    schema: struct("users", {
      registertime: "int64",
      userid: "string",
      regionid: "string",
      gender: "string",
      interests: { type: "array", items: { type: "string" } },
      contactinfo: { type: "map", keys: { type: "string" }, values: { type: "string" } },
    }),
    make: (random, { nowMs }) => {
      const [city, state] = oneOf(random, CITIES);
      return {
        registertime: nowMs,
        userid: `User_${between(random, 1, 9)}`,
        regionid: `Region_${between(random, 1, 9)}`,
        gender: oneOf(random, ["MALE", "FEMALE", "OTHER"]),
        interests: [oneOf(random, ["Game", "News"]), oneOf(random, ["Sport", "Movies", "Travel"])],
        contactinfo: {
          phone: `555010${between(random, 1000, 9999)}`,
          city,
          state,
          zipcode: String(between(random, 10_000, 99_999)),
        },
      };
    },
  },
  {
    name: "product",
    keyField: "id",
    schema: struct("product", { id: "int64", name: "string", description: "string", price: "float64" }),
    make: (random, { iteration }) => ({
      id: iteration,
      name: `Product_${iteration}`,
      description: `Description_${iteration}`,
      price: between(random, 100, 10_000) / 100,
    }),
  },
  {
    name: "purchases",
    keyField: "id",
    schema: struct("purchase", {
      id: "int64",
      item_type: "string",
      quantity: "int64",
      price_per_unit: { type: "bytes", name: DECIMAL, version: 1, parameters: { scale: "2" } },
    }),
    make: (random, { iteration }) => ({
      id: iteration,
      item_type: oneOf(random, ["boots", "shirt", "coat", "hat", "scarf"]),
      quantity: between(random, 1, 9),
      price_per_unit: decimalBytes((between(random, 1000, 4999) / 100).toFixed(2), 2),
    }),
  },
  {
    name: "transactions",
    keyField: "transaction_id",
    schema: struct("transactions", {
      transaction_id: "int64",
      card_id: "int64",
      user_id: "string",
      purchase_id: "int64",
      store_id: "int32",
    }),
    make: (random, { iteration }) => ({
      transaction_id: iteration + 1,
      card_id: between(random, 1, 23),
      user_id: `User_${between(random, 1, 9)}`,
      purchase_id: iteration,
      store_id: between(random, 1, CITIES.length),
    }),
  },
  {
    name: "stores",
    keyField: "store_id",
    schema: struct("stores", { store_id: "int32", city: "string", state: "string" }),
    make: (_random, { iteration }) => {
      const [city, state] = nth(CITIES, iteration);
      return { store_id: (iteration % CITIES.length) + 1, city, state };
    },
  },
  {
    name: "credit_cards",
    keyField: "card_id",
    schema: struct("credit_cards", { card_id: "int32", card_number: "int64", cvv: "int32", expiration_date: "string" }),
    make: (_random, { iteration }) => {
      const id = (iteration % 23) + 1;
      return {
        card_id: id,
        card_number: 4_000_000_000_000_000 + id,
        cvv: 100 + id * 37,
        expiration_date: `0${(id % 9) + 1}/35`,
      };
    },
  },
  {
    name: "pizza_orders",
    keyField: "store_id",
    schema: struct("pizza_orders", {
      store_id: "int32",
      store_order_id: "int32",
      coupon_code: "int32",
      date: { type: "int32", name: DATE, version: 1 },
      status: "string",
      order_lines: {
        type: "array",
        items: struct("order_line", {
          product_id: "int32",
          category: "string",
          quantity: "int32",
          unit_price: "float64",
          net_price: "float64",
        }),
      },
    }),
    make: (random, { iteration }) => ({
      store_id: between(random, 1, 9),
      store_order_id: 1000 + iteration,
      coupon_code: between(random, 1000, 1999),
      date: between(random, 18_000, 18_999),
      status: "accepted",
      order_lines: Array.from({ length: between(random, 1, 4) }, () => {
        const [quantity, cents] = [between(random, 1, 5), between(random, 200, 2500)];
        return {
          product_id: between(random, 1, 99),
          category: oneOf(random, ["pizza", "calzone", "salad", "dessert"]),
          quantity,
          unit_price: cents / 100,
          net_price: (quantity * cents) / 100,
        };
      }),
    }),
  },
  {
    name: "shoes",
    keyField: "id",
    schema: struct("shoe_product", {
      id: "string",
      brand: "string",
      name: "string",
      sale_price: "int32",
      rating: "float64",
    }),
    make: (_random, { iteration }) => {
      const number = iteration % SHOES;
      return {
        id: uuid(1, number),
        brand: `${nth(LAST_NAMES, number)} Footwear`,
        name: `${nth(["Trail", "Court", "Road"], number)} ${number}`,
        sale_price: 4995 + (number % 15) * 1000,
        rating: (number % 11) / 2,
      };
    },
  },
  {
    name: "shoe_customers",
    keyField: "id",
    schema: struct("shoe_customers", {
      id: "string",
      first_name: "string",
      last_name: "string",
      email: "string",
      phone: "string",
      street_address: "string",
      state: "string",
      zip_code: "string",
      country: "string",
      country_code: "string",
    }),
    make: (_random, { iteration }) => {
      const number = iteration % CUSTOMERS;
      return {
        id: uuid(2, number),
        first_name: nth(FIRST_NAMES, number),
        last_name: nth(LAST_NAMES, Math.floor(number / FIRST_NAMES.length)),
        email: `customer${number}@example.com`,
        phone: `202-555-0${100 + number}`,
        street_address: `${number + 1} Main Street`,
        state: nth(CITIES, number)[1],
        zip_code: String(10_000 + number * 811),
        country: "United States",
        country_code: "US",
      };
    },
  },
  {
    name: "shoe_orders",
    keyField: "order_id",
    schema: struct("shoe_orders", { order_id: "int32", product_id: "string", customer_id: "string", ts: TIME }),
    make: (random, { iteration, nowMs }) => ({
      order_id: 1000 + iteration,
      product_id: uuid(1, between(random, 0, SHOES - 1)),
      customer_id: uuid(2, between(random, 0, CUSTOMERS - 1)),
      ts: nowMs,
    }),
  },
  {
    name: "shoe_clickstream",
    keyField: "product_id",
    schema: struct("shoe_clickstream", {
      product_id: "string",
      user_id: "string",
      view_time: "int32",
      page_url: "string",
      ip: "string",
      ts: TIME,
    }),
    make: (random, { nowMs }) => {
      const shoe = between(random, 0, SHOES - 1);
      return {
        product_id: uuid(1, shoe),
        user_id: uuid(2, between(random, 0, CUSTOMERS - 1)),
        view_time: between(random, 10, 119),
        page_url: `https://shop.example/product/${shoe}`,
        ip: `192.0.2.${between(random, 1, 100)}`,
        ts: nowMs,
      };
    },
  },
];
