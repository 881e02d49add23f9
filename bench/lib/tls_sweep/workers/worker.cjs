// The worker for node-postgres.
const { createHash } = require('node:crypto');
const { once } = require('node:events');
const { createInterface } = require('node:readline');
const { Client } = require('pg');

const clients = [];
const payloads = [];

// Each command returns the texts that it has read.
const commands = {
    async connect(argument) {
        const [port, negotiation] = argument.split(' ');
        const url = `postgresql://postgres@127.0.0.1:${port}/postgres?sslmode=no-verify&sslnegotiation=${negotiation}`;
        const client = new Client(url);
        client.on('notification', ({ payload }) => payloads.push(payload));
        await client.connect();
        clients.push(client);
        return [];
    },
    async close() {
        await clients.shift().end();
        return [];
    },
    rows: async sql => (await clients[0].query(sql)).rows.map(row => row.text),
    error: sql => clients[0].query(sql).then(() => [], error => [error.message]),
    async copy(sql) {
        const lines = [];
        clients[0].connection.on('copyData', ({ chunk }) => lines.push(chunk.toString()));
        await clients[0].query(sql);
        return lines;
    },
    async notifications(count) {
        while (payloads.length < Number(count)) await once(clients[0], 'notification');
        return payloads.splice(0);
    },
};

async function main() {
    console.log(require('pg/package.json').version);
    for await (const line of createInterface({ input: process.stdin })) {
        const [, command, argument] = line.match(/(\S+) (.*)/);
        const texts = await commands[command](argument);
        console.log(createHash('sha256').update(texts.join('')).digest('hex'));
    }
}

main();
