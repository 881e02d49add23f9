// node-postgres's readers for bench/pipelining: readers.mjs STATEMENTS CLIENTS. Answers each line PORT SECONDS with a count.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import pg from 'pg';

const statements = readFileSync(process.argv[2], 'utf8').replaceAll('?', '$$1').trim().split('\n');
const below = (limit) => Math.floor(Math.random() * limit);
const pools = new Map();

for await (const line of createInterface(process.stdin)) {
  const [port, seconds] = line.split(' ').map(Number);
  const clients = pools.getOrInsert(port, []);
  while (clients.length < Number(process.argv[3])) {
    clients.push(new pg.Client({ host: '127.0.0.1', port, user: 'postgres' }));
    await clients.at(-1).connect();
  }

  let count = 0;
  const endsAt = performance.now() + 1000 * seconds;
  await Promise.all(
    clients.map(async (client) => {
      for (; performance.now() < endsAt; count++) {
        await client.query(statements[below(statements.length)], [40000 + below(60000)]);
      }
    }),
  );
  console.log(count);
}
process.exit();
