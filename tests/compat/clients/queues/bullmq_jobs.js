// BullMQ's jobs for queues.py: plain ones, retries, delays, priorities and flows.
//
// `rate [JOBS [CONCURRENCY [QUEUE [PRIORITIES]]]]` is for ./dev bench --elements: it prints how many jobs a second the
// server at QUEUE_URL takes and hands out. A name like {rate} puts all keys of the queue into one shard. With PRIORITIES,
// each job gets one of so many at random. If QUEUE_URL has several addresses with spaces between them, each gets a
// producer and a worker, and these share the concurrency.
"use strict";

const assert = require("assert/strict");
const { once } = require("events");
const fs = require("fs");
const readline = require("readline");
const { setTimeout: sleep } = require("timers/promises");

const { FlowProducer, Queue, Worker } = require("bullmq");
const Redis = require("ioredis");

const urls = process.env.QUEUE_URL.split(" ").map((url) => new URL(url));
const connections = urls.map(({ hostname, port }) => ({ host: hostname, port: Number(port) }));
const [connection] = connections;
const skipVersionCheck = process.argv[2] === "rate"; // Kvrocks calls itself Redis 4, which BullMQ refuses.
const WORKERS = 8;
const HOUR_MS = 3600 * 1000;

const note = (event, number) => fs.appendFileSync(process.env.QUEUE_JOURNAL, `${event} ${number}\n`);
const range = (count) => Array.from({ length: count }, (_, i) => i);
const logged = (emitter) => emitter.on("error", (error) => console.error(error.message));

function addOne(queue, flows, number) {
    const data = { number };
    switch (number % 10) {
        case 1:
            return queue.add("retried", data, { attempts: 3, backoff: 100 });
        case 2:
            return queue.add("delayed", data, { delay: 500 });
        case 3:
            return queue.add("plain", data, { priority: 1 + (number % 7) });
        case 4: {
            const children = [1, 2].map((value) => ({ name: "child", queueName: "jobs", data: { value } }));
            return flows.add({ name: "parent", queueName: "jobs", data, children });
        }
        default:
            return queue.add("plain", data);
    }
}

async function add() {
    const queue = logged(new Queue("jobs", { connection }));
    const flows = logged(new FlowProducer({ connection }));
    for await (const line of readline.createInterface({ input: process.stdin })) {
        const [first, end] = line.split(" ").map(Number);
        for (let number = first; number < end; number++) {
            try {
                await addOne(queue, flows, number);
                note("acknowledged", number);
            } catch (error) {
                console.error(error.message);
                note("refused", number);
                await sleep(100);
            }
        }
    }
}

// A job whose check fails is never noted as done, so it counts as lost.
async function run(job) {
    if (job.name === "child") return job.data.value;
    if (job.name === "retried" && job.attemptsMade === 0) throw new Error("the first attempt fails");
    if (job.name === "delayed") assert(Date.now() >= job.timestamp + 500);
    if (job.name === "parent") assert.deepEqual(Object.values(await job.getChildrenValues()).sort(), [1, 2]);
    note("done", job.data.number);
}

function work() {
    const workers = range(WORKERS).map(() => logged(new Worker("jobs", run, { connection })));
    return Promise.all(workers.map((worker) => new Promise((resolve) => worker.on("closed", resolve))));
}

// Returns the data of the next `count` jobs, in the order of their completion.
async function workOff(name, count, concurrency) {
    const workers = connections.map((connection, i) => {
        const share = Math.ceil((concurrency - i) / connections.length);
        return new Worker(name, async () => {}, { connection, concurrency: share, skipVersionCheck });
    });
    const completed = [];
    for (const worker of workers) {
        worker.on("completed", (job) => completed.push(job.data) === count && worker.emit("finished"));
    }
    await Promise.race(workers.map((worker) => once(worker, "finished")));
    await Promise.all(workers.map((worker) => worker.close()));
    return completed;
}

async function checkPriorities() {
    const queue = new Queue("priorities", { connection });
    const priorities = range(200).map((i) => 1 + ((i * 37) % 200));
    await queue.addBulk(priorities.map((priority) => ({ name: "plain", data: priority, opts: { priority } })));
    assert.deepEqual(await workOff(queue.name, 200, 1), priorities.toSorted((a, b) => a - b));
    await queue.obliterate();
}

async function inspect() {
    const queue = new Queue("jobs", { connection });
    while ((await queue.count()) + (await queue.getActiveCount()) > 0) await sleep(100);
    assert.equal(await queue.getFailedCount(), 0);
    assert.equal(await queue.getWorkersCount(), WORKERS);
    const completed = await queue.getCompletedCount();
    let cleaned = 0;
    // One call is one transaction, whose locks would hold up the workers.
    for (let ids; (ids = await queue.clean(0, 1000, "completed")).length > 0; ) cleaned += ids.length;
    assert(cleaned > 0 && cleaned === completed);
    assert.equal(await queue.getCompletedCount(), 0);
    console.log(`  clean has removed ${cleaned} jobs, with the children of flows`);
    await checkPriorities();
}

async function list() {
    const queue = new Queue("jobs", { connection });
    const failed = await queue.getJobs("failed");
    for (const state of ["waiting", "prioritized", "delayed", "waiting-children", "active", "failed"]) {
        for (const job of await queue.getJobs(state)) {
            const child = failed.find((other) => other.parent?.id === job.id);
            console.log(job.data.number, child ? `${state}, since a child has failed: ${child.failedReason}` : state);
        }
    }
}

function* chunks(items) {
    for (let at = 0; at < items.length; at += 1000) yield items.slice(at, at + 1000);
}

// Copies one real job, since BullMQ would run up to three scripts for each. Completed copies are two hours old.
async function load(redis, queue, ids, size, isCompleted) {
    const model = await queue.add("plain", "x".repeat(size));
    if (isCompleted) await workOff(queue.name, 1, 1);
    const fields = await redis.hgetall(queue.toKey(model.id));
    await model.remove();
    if (isCompleted) for (const time of ["timestamp", "processedOn", "finishedOn"]) fields[time] -= 2 * HOUR_MS;
    for (const some of chunks(ids)) {
        await Promise.all(some.map((id) => redis.hset(queue.toKey(id), fields)));
        if (isCompleted) await redis.zadd(queue.toKey("completed"), some.flatMap((id) => [fields.finishedOn, id]));
        else await redis.lpush(queue.toKey("wait"), some);
    }
    assert.equal(await (isCompleted ? queue.getCompletedCount() : queue.getWaitingCount()), ids.length);
}

// A command may wait too long for the locks of a long transaction. Its outcome is unknown if the router has sent a copy
// that the leader has not refused yet. A job with an id may be added again either way.
function ignoreTimeout(error) {
    assert.match(error.message, /^(TIMEOUT|UNKNOWN) /);
}

// Another client adds jobs before, during and after the action. Returns their ids, and the longest time for one.
async function addBeside(name, action) {
    const queue = new Queue(name, { connection });
    const added = { ids: [], longestMs: 0 };
    let hasEnded = false;
    async function addNext() {
        const began = performance.now();
        let job;
        while (!job) job = await queue.add("plain", {}, { jobId: `new-${added.ids.length}` }).catch(ignoreTimeout);
        added.ids.push(job.id);
        added.longestMs = Math.max(added.longestMs, performance.now() - began);
    }
    async function keepAdding() {
        while (!hasEnded) await addNext();
    }
    await queue.waitUntilReady();
    await addNext();
    await Promise.all([keepAdding(), action().then(() => (hasEnded = true))]);
    await addNext();
    return added;
}

async function bulk(call, jobs, size) {
    const redis = new Redis({ ...connection, enableAutoPipelining: true });
    const queue = new Queue(call, { connection });
    const old = range(Number(jobs)).map((i) => `old-${i}`);
    const calls = {
        clean: async () => assert.deepEqual((await queue.clean(HOUR_MS, 0, "completed")).sort(), old.toSorted()),
        drain: () => queue.drain(),
        obliterate: () => queue.obliterate({ count: 1e9 }), // By default one script removes only 1,000 jobs.
    };
    async function timed(what, action) {
        const began = performance.now();
        await action();
        console.log(`  ${what}: ${Math.round(performance.now() - began)} ms`);
    }
    async function countStored(ids) {
        let count = 0;
        for (const some of chunks(ids)) count += await redis.exists(some.map(queue.toKey));
        return count;
    }
    await timed("load", () => load(redis, queue, old, Number(size), call === "clean"));
    // In the other cases a worker would take the jobs that the call is to remove.
    if (call === "clean") await new Worker(call, async () => {}, { connection }).on("error", ignoreTimeout).waitUntilReady();
    const { ids, longestMs } = await addBeside(call, () => timed(call, calls[call]));
    console.log(`  another client added ${ids.length} jobs, and waited at most ${Math.round(longestMs)} ms`);

    assert.equal(await countStored(old), 0);
    if (call === "clean") {
        while ((await queue.getJobCountByTypes("waiting", "active")) > 0) await sleep(100);
        // A worker marks a job as failed if the script that completes it has waited too long.
        const reasons = (await queue.getFailed()).map((job) => job.failedReason);
        console.log(`  ${reasons.length} of them have failed`, ...new Set(reasons));
        for (const message of reasons) ignoreTimeout({ message });
        assert.equal((await queue.getCompletedCount()) + reasons.length, ids.length);
        assert.equal(await countStored(ids), ids.length);
    } else {
        // The call is atomic, so exactly the jobs after some instant are left.
        const left = (await queue.getWaiting()).map((job) => job.id);
        assert(left.length > 0 && left.length < ids.length);
        assert.deepEqual(left, ids.slice(-left.length));
        assert.equal(await queue.getWaitingCount(), left.length);
        assert.equal(await countStored(ids), left.length);
    }
}

async function rate(jobs = "5000", concurrency = "64", name = "rate", priorities = "0") {
    const queues = connections.map((connection) => new Queue(`${name}-${process.pid}`, { connection, skipVersionCheck }));
    async function timed(what, action) {
        const began = performance.now();
        await action();
        console.log(`${what}: ${Math.round((1000 * jobs) / (performance.now() - began))} jobs/s`);
    }
    let added = 0;
    async function addSome(producer) {
        const queue = queues[producer % queues.length];
        while (added < jobs) {
            const priority = Math.ceil(Math.random() * priorities);
            await queue.add("plain", { number: added++ }, { removeOnComplete: true, priority });
        }
    }
    await Promise.all(queues.map((queue) => queue.waitUntilReady()));
    await timed("added", () => Promise.all(range(Number(concurrency)).map(addSome)));
    await timed("done", () => workOff(queues[0].name, Number(jobs), Number(concurrency)));
    await queues[0].obliterate();
}

({ add, work, inspect, list, bulk, rate })[process.argv[2]](...process.argv.slice(3)).then(
    () => process.exit(0),
    (error) => {
        console.error(error.stack); // Node would also print the command, with the whole text of its script.
        process.exit(1);
    },
);
