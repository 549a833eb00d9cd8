/** Ordinary queries, whose text is the same for Vitrine and DuckDB. Each has one row or a total order. */
import { randomBelow, type seededRandom } from "@vitrine/core";

const SALES = 3_000;
const BUYERS = 60;
const START_MS = Date.UTC(2025, 11, 1);

/** A stream, a table and an undeclared topic. The first column is the key of the table. */
export function analystSources(random: ReturnType<typeof seededRandom>) {
  const below = (limit: number) => randomBelow(random, limit);
  const pick = <Item>(...items: Item[]) => items[below(items.length)] ?? null;
  const sales = Array.from({ length: SALES }, (_, id) => ({
    id,
    buyer: `b${below(BUYERS - 5)}`,
    item: pick("tea", "jam", "oil", "rye", "figs"),
    coupon: pick("new", "vip", null),
    units: 1 + below(9),
    price: (1 + below(8_000)) / 4,
    sold: new Date(START_MS + below(100 * 86_400) * 1_000).toISOString().slice(0, 19),
  }));
  const buyers = Array.from({ length: BUYERS }, (_, at) => ({ name: `b${at}`, city: pick("Oslo", "Lima", "Pune") }));
  // Only the first amount, which is outside the sample, is not an integer.
  const refunds = Array.from({ length: 400 }, (_, at) => ({ sale: below(SALES), amount: at === 0 ? 0.5 : below(90) }));
  const saleColumns = "id INT, buyer STRING, item STRING, coupon STRING, units INT, price DOUBLE, sold TIMESTAMP";
  return [
    { name: "sales", kind: "STREAM", columns: saleColumns, rows: sales },
    { name: "buyers", kind: "TABLE", columns: "name STRING PRIMARY KEY, city STRING", rows: buyers },
    { name: "refunds", kind: null, columns: "sale BIGINT, amount DOUBLE", rows: refunds },
  ];
}

export const ANALYST_QUERIES = [
  "SELECT COUNT(*), SUM(amount), MIN(amount), MAX(amount) FROM refunds",
  "SELECT item, SUM(units * price) AS revenue FROM sales GROUP BY item ORDER BY revenue DESC, item LIMIT 3",
  "SELECT DISTINCT item, coupon FROM sales ORDER BY 1, 2",
  "SELECT COUNT(DISTINCT price), COUNT(DISTINCT coupon), SUM(DISTINCT units) FROM sales",
  "SELECT coupon, COUNT(DISTINCT id), AVG(price) FROM sales GROUP BY 1 ORDER BY 1 NULLS FIRST",
  "SELECT id, price FROM sales ORDER BY price DESC, id LIMIT 10 OFFSET 20",
  "SELECT UPPER(item) || '/' || COALESCE(coupon, '-') AS label, COUNT(*) FROM sales GROUP BY label ORDER BY label",
  "SELECT buyer, COUNT(*) AS bought FROM sales GROUP BY buyer HAVING bought > 55 ORDER BY buyer",
  "SELECT EXTRACT(YEAR FROM sold), EXTRACT(MONTH FROM sold), SUM(units) FROM sales GROUP BY 1, 2 ORDER BY 1, 2",
  "SELECT CAST(CAST(DATE_TRUNC('week', sold) AS DATE) AS STRING), COUNT(DISTINCT buyer) FROM sales GROUP BY 1 ORDER BY 1",
  "SELECT COUNT(*) FROM sales WHERE sold > (SELECT MAX(sold) FROM sales) - INTERVAL '7' DAY",
  "SELECT COUNT(*) FROM sales WHERE sold + INTERVAL '1 month 12 hours' < DATE '2026-03-31' - INTERVAL 1 MONTH",
  "SELECT item, COUNT(*) FILTER (WHERE coupon = 'vip'), COUNT(*) FROM sales GROUP BY item ORDER BY item",
  "SELECT CASE WHEN price < 500 THEN 'low' ELSE 'high' END AS band, COUNT(*) FROM sales GROUP BY band ORDER BY band",
  "SELECT city, SUM(units) FROM sales JOIN buyers ON buyer = name GROUP BY city ORDER BY city",
  "SELECT item, COUNT(*), SUM(amount) FROM sales s LEFT JOIN refunds r ON r.sale = s.id GROUP BY item ORDER BY item",
  "SELECT AVG(total), MAX(total) FROM (SELECT buyer, SUM(price) AS total FROM sales GROUP BY buyer) AS totals",
  "SELECT id FROM sales WHERE id IN (SELECT sale FROM refunds WHERE amount > 80) ORDER BY id",
  "SELECT name FROM buyers WHERE name NOT IN (SELECT buyer FROM sales) ORDER BY name",
  "SELECT name FROM buyers b WHERE NOT EXISTS (SELECT * FROM sales WHERE buyer = b.name AND price > 1950) ORDER BY 1",
  "SELECT item, id FROM sales s WHERE price = (SELECT MAX(price) FROM sales WHERE item = s.item) ORDER BY item, id",
  "SELECT name, (SELECT item FROM sales WHERE buyer = name ORDER BY sold DESC, id LIMIT 1) FROM buyers ORDER BY name",
  `WITH items AS (SELECT item, SUM(price) AS revenue FROM sales GROUP BY item),
     overall AS (SELECT SUM(revenue) AS total FROM items)
   SELECT item, revenue / total FROM items CROSS JOIN overall ORDER BY item`,
  `WITH firsts AS (SELECT buyer, MIN(sold) AS began FROM sales GROUP BY buyer)
   SELECT COUNT(DISTINCT s.buyer) FROM sales s JOIN firsts f ON s.buyer = f.buyer
   WHERE sold > began AND sold <= began + INTERVAL 1 DAY`,
];
