// BullMQ's jobs for queues.py: plain ones, retries, delays, priorities and flows.
//
// `rate [JOBS [CONCURRENCY [QUEUE]]]` is not part of that test: it prints how many jobs a second the server at
// QUEUE_URL takes and hands out. A name like {rate} puts all keys of the queue into one shard.
"use strict";

const assert = require("assert/strict");
const { once } = require("events");
const fs = require("fs");
const readline = require("readline");
const { setTimeout: sleep } = require("timers/promises");

const { FlowProducer, Queue, Worker } = require("bullmq");

const { hostname, port } = new URL(process.env.QUEUE_URL);
const connection = { host: hostname, port: Number(port) };
const WORKERS = 8;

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
    const worker = new Worker(name, async () => {}, { connection, concurrency });
    const completed = [];
    worker.on("completed", (job) => completed.push(job.data) === count && worker.emit("finished"));
    await once(worker, "finished");
    await worker.close();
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
    // One call is one transaction, whose size is limited on torc.
    for (let ids; (ids = await queue.clean(0, 1000, "completed")).length > 0; ) cleaned += ids.length;
    assert(cleaned > 0 && cleaned === completed);
    assert.equal(await queue.getCompletedCount(), 0);
    console.log(`  clean has removed ${cleaned} jobs, with the children of flows`);
    await checkPriorities();
}

async function list() {
    const queue = new Queue("jobs", { connection });
    for (const state of ["waiting", "prioritized", "delayed", "waiting-children", "active", "failed"]) {
        for (const job of await queue.getJobs(state)) console.log(job.data.number, state);
    }
}

async function rate(jobs = "5000", concurrency = "64", name = "rate") {
    const queue = new Queue(`${name}-${process.pid}`, { connection });
    async function timed(what, action) {
        const began = performance.now();
        await action();
        console.log(`${what}: ${Math.round((1000 * jobs) / (performance.now() - began))} jobs/s`);
    }
    let added = 0;
    async function addSome() {
        while (added < jobs) await queue.add("plain", { number: added++ }, { removeOnComplete: true });
    }
    await queue.waitUntilReady();
    await timed("added", () => Promise.all(range(Number(concurrency)).map(addSome)));
    await timed("done", () => workOff(queue.name, Number(jobs), Number(concurrency)));
    await queue.obliterate();
}

({ add, work, inspect, list, rate })[process.argv[2]](...process.argv.slice(3)).then(() => process.exit(0));
