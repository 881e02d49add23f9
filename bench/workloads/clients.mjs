// The Node.js applications of bench/libraries: clients.mjs NAME CLIENTS.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";

const [name, clients] = [process.argv[2], Number(process.argv[3])];
const isWrite = (step) => step % 3 === 2;

async function sequelizeFindOrCreate() {
  const { Sequelize, DataTypes: { INTEGER } } = await import("sequelize");
  const { PGHOST, PGPORT, PGUSER, PGPASSWORD, PGDATABASE } = process.env;
  const sequelize = new Sequelize(`postgres://${PGUSER}:${PGPASSWORD}@${PGHOST}:${PGPORT}/${PGDATABASE}`, {
    logging: false,
    pool: { min: clients, max: clients },
    define: { timestamps: false },
  });
  const Account = sequelize.define("account", { balance: INTEGER });
  const Payment = sequelize.define("payment", { client: INTEGER, step: INTEGER });
  return {
    async run(client, step) {
      if (isWrite(step)) {
        const [payment, isNew] = await Payment.findOrCreate({ where: { client, step } });
        assert.deepEqual([payment.client, payment.step, isNew], [client, step, true]);
      } else {
        const account = (50 * client + step) % 1000;
        assert.equal((await Account.findByPk(account)).balance, 7 * account);
      }
    },
  };
}

// A job is three transactions: it is added, fetched and completed. The workers start after the jobs were added,
// because the number of their polls would otherwise depend on timing.
async function graphileWorker() {
  const { Logger, makeWorkerUtils, runOnce } = await import("graphile-worker");
  const { Pool } = await import("pg");
  const pgPool = new Pool({ max: clients, idleTimeoutMillis: 0 });
  pgPool.on("error", report).on("connect", (connection) => connection.on("error", report));
  const logger = new Logger(() => (level, text) => level === "error" && report(text));
  const utils = await makeWorkerUtils({ pgPool, logger });
  const waiting = new Set();
  const taskList = { pay: ({ key }) => assert.ok(waiting.delete(key), `job ${key} ran twice`) };
  return {
    async run(client, step) {
      if (!isWrite(step)) return;
      waiting.add(`${client} ${step}`);
      await utils.addJob("pay", { key: `${client} ${step}` });
    },
    async finish() {
      await runOnce({ pgPool, logger, taskList, concurrency: clients, noHandleSignals: true });
      assert.equal(waiting.size, 0, "some jobs did not run");
    },
  };
}

const report = (error) => console.log("error", String(error).replace(/\s+/g, " "));
const application = await { "sequelize-find-or-create": sequelizeFindOrCreate, "graphile-worker": graphileWorker }[name]();
for await (const line of createInterface({ input: process.stdin })) {
  const [first, end] = line.split(" ").map(Number);
  await Promise.all(
    Array.from({ length: clients }, async (_, client) => {
      for (let step = first; step < end; step++) await application.run(client, step).catch(report);
    }),
  );
  await application.finish?.().catch(report);
  console.log("done");
}
process.exit();
