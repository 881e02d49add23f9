// The worker for Drizzle on node-postgres's pool, with the manual's error handlers, but without its own checkout.
// @ts-ignore Only bench/commit-safety installs Drizzle.
import { sql } from "drizzle-orm";
// @ts-ignore
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { options, serve } from "./protocol.mjs";

const pool = new pg.Pool(options), db = drizzle(pool);
pool.on("error", () => {});
pool.on("connect", client => client.on("error", () => {}));

function logLostPlace(error) {
  if (error.query === "begin") console.error(new Date(), "BEGIN failed:", error.cause.message);
  throw error;
}

serve("drizzle-orm", {
  pool: db,
  transaction: body => db.transaction(body).catch(logLostPlace),
  run(executor, text, token) {
    const [before, after] = text.split("$1");
    return executor.execute(sql`${sql.raw(before)}${token}${sql.raw(after)}`);
  },
});
