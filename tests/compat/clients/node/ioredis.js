// ioredis; matrix.js has what it is put through.
"use strict";

const Redis = require("ioredis");

const port = Number(process.argv[2]);
const { CLIENT_USER: username, CLIENT_PASSWORD: password } = process.env;
let redis;

require("./matrix.js").run({
    version: `ioredis ${require("ioredis/package.json").version}`,
    connectionLost: (error) => /max retries per request|Connection is closed|ECONNREFUSED|ECONNRESET/.test(error.message),

    async connect(protocol) {
        // Otherwise it sends again what it had no answer to, and an INCR could count twice. With
        // autoResendUnfulfilledCommands: false such a call would never end.
        redis = new Redis({ port, protocol, username, password, tls: username && {}, maxRetriesPerRequest: 0 });
        redis.on("error", () => {}); // Each call says itself what became of it.
        redis.defineCommand("add", { numberOfKeys: 1, lua: "return redis.call('incrby', KEYS[1], ARGV[1])" });
        await redis.ping();
    },
    close: () => redis.quit(),
    call: ([name, ...words]) => redis.call(name, ...words),
    async pipeline(commands) {
        const lowered = commands.map(([name, ...words]) => [name.toLowerCase(), ...words]);
        const answers = await redis.pipeline(lowered).exec();
        return answers.map(([error, answer]) => {
            if (error) throw error;
            return answer;
        });
    },
    async scan() {
        const keys = [];
        for await (const some of redis.scanStream({ count: 1000 })) keys.push(...some);
        return keys;
    },
    set: (key, value) => redis.set(key, value),
    get: (key) => redis.get(key),
    incr: (key) => redis.incr(key),
    mget: (keys) => redis.mget(keys),
    async transfer(from, to) {
        const answers = await redis.multi().decr(from).incr(to).exec();
        return answers && answers.map(([error, answer]) => error ?? answer);
    },
    add: (key, number) => redis.add(key, number),
    getIn(db, key) {
        const other = redis.duplicate({ db });
        return other.get(key).finally(() => other.quit());
    },
    async subscribe(channel, listener) {
        const other = redis.duplicate().on("message", (_, message) => listener(message));
        await other.subscribe(channel);
        return () => other.quit();
    },
});
