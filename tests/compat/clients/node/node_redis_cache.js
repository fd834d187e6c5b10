// The program of node-redis for tests/cluster/router/caches/libraries.py. A line that is not GET is first written as the key's value.
"use strict";
const readline = require("node:readline");
const { createClient } = require("redis");

async function main(host, port) {
    const client = createClient({ socket: { host, port: Number(port) }, RESP: 3, clientSideCache: { maxEntries: 100 } });
    await client.connect();
    for await (const line of readline.createInterface({ input: process.stdin })) {
        if (line !== "GET") await client.set("k", line);
        await client.get("k");
        console.log((await client.get("k")) ?? "none");
    }
    client.destroy();
}

main(...process.argv.slice(2));
