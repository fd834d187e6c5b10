// node-redis; matrix.js has what it is put through.
"use strict";

const { createClient, defineScript, WatchError } = require("redis");

const port = Number(process.argv[2]);
const { CLIENT_USER: username, CLIENT_PASSWORD: password } = process.env;
let client;

const add = defineScript({
    SCRIPT: "return redis.call('incrby', KEYS[1], ARGV[1])",
    NUMBER_OF_KEYS: 1,
    parseCommand(parser, key, number) {
        parser.pushKey(key);
        parser.push(`${number}`);
    },
});

require("./matrix.js").run({
    version: `node-redis ${require("redis/package.json").version}`,
    connectionLost: (error) => /Socket closed|ECONNREFUSED|ECONNRESET|EPIPE/.test(error.message),

    async connect(protocol) {
        client = createClient({ RESP: protocol, username, password, socket: { port, tls: !!username }, scripts: { add } });
        client.on("error", () => {}); // Each call says itself what became of it.
        await client.connect();
    },
    close: () => client.close(),
    call: (words) => client.sendCommand(words),
    async pipeline(commands) {
        return Promise.all(commands.map((words) => client.sendCommand(words)));
    },
    async scan() {
        const keys = [];
        for await (const some of client.scanIterator({ COUNT: 1000 })) keys.push(...some);
        return keys;
    },
    set: (key, value) => client.set(key, value),
    get: (key) => client.get(key),
    incr: (key) => client.incr(key),
    mget: (keys) => client.mGet(keys),
    async transfer(from, to) {
        try {
            return await client.multi().decr(from).incr(to).exec();
        } catch (error) {
            if (error instanceof WatchError) return null;
            throw error;
        }
    },
    add: (key, number) => client.add(key, number),
    async getIn(database, key) {
        const other = await client.duplicate({ database }).connect();
        return other.get(key).finally(() => other.close());
    },
    async subscribe(channel, listener) {
        const other = await client.duplicate().connect();
        await other.subscribe(channel, listener);
        return () => other.close();
    },
});
