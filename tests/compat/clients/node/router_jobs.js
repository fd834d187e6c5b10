// The jobs of ../routers/routers.py with the cluster and Sentinel clients of ioredis and node-redis.
"use strict";

const { appendFileSync } = require("fs");
const { setTimeout: sleep } = require("timers/promises");
const Redis = require("ioredis");
const { createCluster, createSentinel } = require("redis");

const [name, word] = process.argv.slice(2);
const { JOBS_HOSTS, JOBS_PORT, JOBS_JOURNAL, JOBS_PASSWORD: password } = process.env;
const nodes = JOBS_HOSTS.split(",").map((host) => ({ host, port: Number(JOBS_PORT) }));
const [waiting, working] = [`{${name}}:waiting`, `{${name}}:working`];
const tls = password && {};
const options = { password, socket: { tls: !!password } };

const note = (event, number) => appendFileSync(JOBS_JOURNAL, `${event} ${number} ${Date.now() / 1000}\n`);
const log = (error) => console.error(error.message);

// Each returns a function that runs a command whose first argument is a key.
const connect = {
    "ioredis"() {
        const client = new Redis.Cluster(nodes, { redisOptions: { password, tls } }).on("error", log);
        return (command, ...words) => client.call(command, ...words);
    },
    "ioredis-sentinel"() {
        const secure = password && { password, sentinelPassword: password, tls, sentinelTLS: tls, enableTLSForSentinelMode: true };
        const client = new Redis({ name: "mymaster", sentinels: nodes, ...secure }).on("error", log);
        return (command, ...words) => client.call(command, ...words);
    },
    async "node-redis"() {
        const client = createCluster({ rootNodes: nodes.map((socket) => ({ socket })), defaults: options });
        await client.on("error", log).connect();
        return (...words) => client.sendCommand(words[1], false, words);
    },
    async "node-redis-sentinel"() {
        const client = createSentinel({ name: "mymaster", sentinelRootNodes: nodes, nodeClientOptions: options,
                                        sentinelClientOptions: options });
        await client.on("error", log).connect();
        return (...words) => client.sendCommand(false, words);
    },
};

async function repeat(step) {
    for (;;) {
        try {
            return await step();
        } catch (error) {
            log(error);
            await sleep(100);
        }
    }
}

// The keys of the jobs have slots of all routers. A job stays in a list until it is done.
async function main() {
    const call = await connect[name]();
    for (let number = 1; word === "add"; number++) {
        await repeat(async () => {
            await call("set", `${name}:${number}`, `${number}`);
            await call("lpush", waiting, `${number}`);
        });
        note("acknowledged", number);
        await sleep(100);
    }
    for (;;) {
        await repeat(async () => {
            const number = await call("lindex", working, "-1") ?? await call("blmove", waiting, working, "RIGHT", "LEFT", "1");
            if (number === null) return;
            note("done", await call("get", `${name}:${number}`));
            await call("lrem", working, "0", number);
        });
    }
}

main();
