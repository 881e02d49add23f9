// node_pool.cjs LIFETIME: writes tokens through the pool of node-postgres. See ../load.py.
const { randomUUID } = require("node:crypto");
const { setTimeout } = require("node:timers/promises");
const { Pool } = require("pg");

const pool = new Pool({ maxLifetimeSeconds: Number(process.argv[2]), ssl: { rejectUnauthorized: false } });
// Without these listeners, a connection that closes between two queries would crash the process.
pool.on("error", () => {});
pool.on("connect", client => client.on("error", () => {}));

async function runClient() {
  while (!process.stdin.readableEnded) {
    const token = randomUUID();
    const insert = pool.query("insert into tokens select $1::text from pg_sleep(0.05)", [token]);
    console.log(`${token}\t${await insert.then(() => "", String)}`);
    await setTimeout(20 + 180 * Math.random());
  }
}

process.stdin.resume();
Promise.all([runClient(), runClient(), runClient()]).then(() => process.exit());
