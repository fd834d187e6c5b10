// The calls of ../routers/restarts.py with ioredis and node-redis. Both ask all masters for a tag too.
"use strict";

const { createInterface } = require("readline");

const [name, ...addresses] = process.argv.slice(2);
const nodes = addresses.map((address) => address.split(":")).map(([host, port]) => ({ host, port: Number(port) }));

// Each returns the client, and a function that gives a sender of commands for each master.
const libraries = {
    ioredis() {
        const client = new (require("ioredis").Cluster)(nodes).on("error", () => {});
        return [client, () => client.nodes("master").map((master) => (words) => master.call(...words))];
    },
    async "node-redis"() {
        const client = require("redis").createCluster({ rootNodes: nodes.map((socket) => ({ socket })) });
        await client.on("error", () => {}).connect();
        return [client, () => client.masters.map((master) => async (words) => (await client.nodeClient(master)).sendCommand(words))];
    },
};

async function scan(masters, pattern) {
    const keys = [];
    for (const send of masters) {
        let cursor = "0", page;
        do {
            [cursor, page] = await send(["SCAN", cursor, "MATCH", pattern, "COUNT", "1000"]);
            keys.push(...page);
        } while (cursor !== "0");
    }
    return keys;
}

async function main() {
    const [client, masters] = await libraries[name]();
    for await (const line of createInterface({ input: process.stdin })) {
        const [verb, word] = line.split(" ");
        const result = verb === "set" ? client.set(word, "1").then(() => []) : scan(masters(), word);
        console.log(await result.then((keys) => `ok ${keys.join(" ")}`, (error) => `error ${JSON.stringify(error.message)}`));
    }
    process.exit();
}

main();
