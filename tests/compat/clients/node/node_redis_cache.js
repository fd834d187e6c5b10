// The program of node-redis for tests/cluster/router/caches/libraries.py. A line other than GET and RACE is first written as the key's value.
"use strict";
const { execFileSync } = require("node:child_process");
const readline = require("node:readline");
const { createClient } = require("redis");

// The reply to a read and the invalidation of FLUSHALL arrive together, because the program is busy meanwhile.
async function race(client) {
    await client.set("k", "old");
    await client.ping();
    const read = client.get("k");
    await new Promise(setImmediate);
    await new Promise(setImmediate);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    execFileSync("redis-cli", ["-h", process.argv[2], "-p", process.argv[3], "FLUSHALL"]);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    await read;
}

async function main(host, port) {
    const client = createClient({ socket: { host, port: Number(port) }, RESP: 3, clientSideCache: { maxEntries: 100 } });
    await client.connect();
    for await (const line of readline.createInterface({ input: process.stdin })) {
        if (line === "RACE") await race(client);
        else if (line !== "GET") await client.set("k", line);
        await client.get("k");
        console.log((await client.get("k")) ?? "none");
    }
    client.destroy();
}

main(...process.argv.slice(2));
