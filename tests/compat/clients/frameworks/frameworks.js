// Frameworks for node.js against a router or redis-server; ../conduct.c says how this is run.
"use strict";

const assert = require("assert/strict");
const { once } = require("events");
const http = require("http");

const express = require("express");
const Redis = require("ioredis");
const { createClient } = require("redis");

const HOST = "127.0.0.1";
const { CLIENT_USER, CLIENT_PASSWORD } = process.env;
const url = `${CLIENT_USER ? `rediss://${CLIENT_USER}:${CLIENT_PASSWORD}@` : "redis://"}${HOST}:${process.argv[2]}/1`;

const times = (count, call) => Promise.all(Array.from({ length: count }, () => call()));

// Returns the server's URL.
async function listen(server) {
    await once(server.listen(0, HOST), "listening");
    return `http://${HOST}:${server.address().port}`;
}

// Ten connections read and write one counter, each under the lock that `guard` takes.
async function countUnderLock(guard) {
    const counts = await times(10, () => {
        const redis = new Redis(url);
        return guard(redis, async () => {
            const count = Number(await redis.get("count")) + 1;
            await redis.set("count", count);
            return count;
        });
    });
    assert.equal(Math.max(...counts), 10);
}

async function rateLimiterFlexible() {
    const { RateLimiterRedis } = require("rate-limiter-flexible");
    const limiter = new RateLimiterRedis({ storeClient: new Redis(url), points: 30, duration: 600 });
    const allowed = await times(100, () => limiter.consume("client").then(() => true, () => false));
    assert.equal(allowed.filter(Boolean).length, 30);
    assert.equal((await limiter.get("client")).consumedPoints, 100);
    assert(await limiter.delete("client"));
}

async function rateLimitRedis() {
    const { rateLimit } = require("express-rate-limit");
    const { RedisStore } = require("rate-limit-redis");
    const client = await createClient({ url }).connect();
    const store = new RedisStore({ sendCommand: (...words) => client.sendCommand(words) });
    const app = express().use(rateLimit({ limit: 5, store }), (_, response) => response.end());
    const site = await listen(http.createServer(app));
    const statuses = await times(20, async () => (await fetch(site)).status);
    assert.deepEqual(statuses.sort(), [...Array(5).fill(200), ...Array(15).fill(429)]);
}

async function connectRedis() {
    const { RedisStore } = await import("connect-redis");
    const store = new RedisStore({ client: await createClient({ url }).connect() });
    const app = express()
        .use(require("express-session")({ store, secret: "test", resave: false, saveUninitialized: false }))
        .use(({ session }, response) => response.json((session.visits = (session.visits ?? 0) + 1)));
    const site = await listen(http.createServer(app));
    const first = await fetch(site);
    const headers = { cookie: first.headers.get("set-cookie").split(";")[0] };
    assert.equal(await first.json(), 1);
    assert.equal(await (await fetch(site, { headers })).json(), 2);
    assert.equal(await store.length(), 1);
    await store.clear();
    assert.equal(await (await fetch(site, { headers })).json(), 1);
}

function redlock() {
    const Redlock = require("redlock");
    return countUnderLock(async (redis, work) => {
        const lock = await new Redlock([redis], { retryCount: 500, retryDelay: 20 }).acquire(["a", "b", "c"], 20000);
        const extended = await lock.extend(30000);
        return work().finally(() => extended.unlock());
    });
}

function mutex() {
    const { Mutex } = require("redis-semaphore");
    return countUnderLock(async (redis, work) => {
        const lock = new Mutex(redis, "lock");
        await lock.acquire();
        return work().finally(() => lock.release());
    });
}

async function semaphore() {
    const { Semaphore } = require("redis-semaphore");
    const locks = await times(10, () => new Semaphore(new Redis(url), "lock", 3, { acquireAttemptsLimit: 1 }));
    const taken = await Promise.all(locks.map((lock) => lock.tryAcquire()));
    assert.equal(taken.filter(Boolean).length, 3);
    await locks[taken.indexOf(true)].release();
    assert(await locks[taken.indexOf(false)].tryAcquire());
    // A lock that is kept renews itself during the later cases, and ends the process if one renewal is late.
    await Promise.all(locks.map((lock) => lock.release()));
}

async function keyv() {
    const cache = require("@keyv/redis").createKeyv(url, { namespace: "cache" });
    await cache.setMany([{ key: "a", value: [1], ttl: 100000 }, { key: "b", value: "two" }]);
    assert.deepEqual(await cache.getMany(["a", "b", "c"]), [[1], "two", undefined]);
    assert.deepEqual(await cache.hasMany(["a", "c"]), [true, false]);
    await cache.clear();
    assert.equal(await cache.get("a"), undefined);
}

// One server finds a client of another server, and sends it an event.
async function socketIo() {
    const { Server } = require("socket.io");
    const { createAdapter } = require("@socket.io/redis-adapter");
    const [near, far] = await times(2, async () => {
        const subscriber = new Redis(url);
        const server = new Server(http.createServer(), { adapter: createAdapter(new Redis(url), subscriber) });
        await subscriber.ping(); // Its reply follows those of the subscriptions.
        return server;
    });
    const client = require("socket.io-client").io(await listen(near.httpServer));
    await once(client, "connect");
    assert.deepEqual((await far.fetchSockets()).map(({ id }) => id), [client.id]);
    far.emit("news", "hello");
    assert.deepEqual(await once(client, "news"), ["hello"]);
}

async function socketIoSharded() {
    const { Server } = require("socket.io");
    const { createShardedAdapter } = require("@socket.io/redis-adapter");
    const subscribers = [new Redis(url), new Redis(url)];
    const [near, far] = subscribers.map((subscriber) =>
        new Server(http.createServer(), { adapter: createShardedAdapter(new Redis(url), subscriber) }));
    const client = require("socket.io-client").io(await listen(near.httpServer));
    await once(client, "connect");
    near.socketsJoin("room");
    await Promise.all(subscribers.map((subscriber) => subscriber.ping()));
    assert.deepEqual((await far.fetchSockets()).map(({ id }) => id), [client.id]);
    far.to("room").emit("news", "hello");
    assert.deepEqual(await once(client, "news"), ["hello"]);
}

async function bullmq() {
    const { Queue, Worker } = require("bullmq");
    const queue = new Queue("jobs", { connection: new Redis(url) }).on("error", () => {});
    await queue.add("double", 21);
    assert.equal(await queue.count(), 1);
    const connection = new Redis(url, { maxRetriesPerRequest: null });
    const [, result] = await once(new Worker("jobs", async (job) => 2 * job.data, { connection }), "completed");
    assert.equal(result, 42);
}

// docs/use/clients.md tells operators to run a failed job again, so that the jobs that depend on it are released.
async function bullmqRetry() {
    const { FlowProducer, Worker } = require("bullmq");
    const flows = new FlowProducer({ connection: new Redis(url) }).on("error", () => {});
    const { job: parent, children: [{ job: child }] } = await flows.add({
        name: "parent",
        queueName: "parents",
        children: [{ name: "child", queueName: "children" }],
    });
    const work = (queue, processor) => new Worker(queue, processor, { connection: new Redis(url, { maxRetriesPerRequest: null }) });
    const parents = work("parents", (job) => job.getChildrenValues());
    let runs = 0;
    const children = work("children", async () => {
        if (++runs === 1) throw new Error("the first run fails");
        return runs;
    });
    await once(children, "failed");
    assert.equal(await parent.getState(), "waiting-children");
    const [[, values]] = await Promise.all([once(parents, "completed"), child.retry()]);
    assert.deepEqual(Object.values(values), [2]);
}

async function main() {
    const redis = new Redis(url);
    const limiters = [rateLimiterFlexible, rateLimitRedis];
    for (const test of [...limiters, connectRedis, redlock, mutex, semaphore, keyv, socketIo, socketIoSharded, bullmq, bullmqRetry]) {
        await redis.flushall();
        await test();
        console.log(`${test.name}: works`);
    }
    process.exit(0);
}

setTimeout(() => assert.fail("the tests have not ended in a minute"), 60000);
main();
