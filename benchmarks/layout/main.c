/*
 * Measures one case of ./dev bench --layout, in a new store. Prints a line for each measurement: its name,
 * the number of operations, and the µs of CPU and the written bytes of all threads for one of them.
 *
 *   layout DIR string|hash|zset|queue PAGE_BYTES FLUSH_MIB
 *
 * PAGE_BYTES 0 chooses a row for each element.
 */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "benchmarks/layout/layout.h"

enum {
    ELEMENTS = 1000000,
    GAP = 1000000, /* Between the numbers of the first elements. Inserts go into these gaps. */
    QUEUE_LENGTH = 10000,
    ENTRY_COMMANDS = 16, /* So many writes of 64 clients share a sync. */
    /* RocksDB compacts after so many flushes, so each case pays for one whole cycle. */
    FLUSHES = 8,
    /* Few bytes of a queue reach RocksDB, so it would take too long to fill a buffer. */
    QUEUE_FLUSH_JOBS = 10000,
    TREE_RANKS = 20000,
    ROW_RANKS = 3,
    BLOCK_SIZE = 512, /* The unit of getrusage. */
};

struct bench {
    struct state state;
    struct base_prng prng;
    enum collection_command_id adds; /* NO_COMMAND: the case writes strings. */
    uint32_t page_size;
    size_t flush_size;
    uint64_t commands;
};

struct spent {
    double cpu_us, bytes;
};

static struct spent spent_now(void)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (struct spent){(double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1e6 +
                              (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec),
                          (double)usage.ru_oublock * BLOCK_SIZE};
}

static void report(const char *name, struct spent before, uint64_t count)
{
    struct spent after = spent_now();
    printf("%s %" PRIu64 " %.2f %.0f\n", name, count,
           (after.cpu_us - before.cpu_us) / (double)count,
           (after.bytes - before.bytes) / (double)count);
}

static struct layout_element element_at(struct bench *bench, uint64_t number)
{
    struct layout_element element;
    element.score = (uint32_t)base_hash(base_bytes_of(&number, sizeof(number)));
    data_key_write(element.name, number);
    for (size_t at = 0; at < sizeof(element.value); at += sizeof(uint64_t))
        base_put_le64(element.value + at, base_prng_next(&bench->prng));
    return element;
}

static struct layout_element old_element(struct bench *bench)
{
    return element_at(bench, GAP * base_prng_range(&bench->prng, 0, ELEMENTS - 1));
}

static struct layout_element new_element(struct bench *bench)
{
    return element_at(bench, base_prng_range(&bench->prng, 0, (uint64_t)GAP * ELEMENTS));
}

static uint64_t command_run(struct bench *bench, enum collection_command_id command,
                            struct layout_element element)
{
    struct state *state = &bench->state;
    uint64_t reply = 0;
    if (command == COLLECTION_NO_COMMAND) {
        struct base_bytes name = base_bytes_of(element.name, sizeof(element.name));
        state_put(state, state_row_key(state, base_hash(name), name),
                  base_bytes_of(element.value, sizeof(element.value)));
    } else if (bench->page_size == 0) {
        reply = layout_rows_run(state, command, &element);
    } else {
        struct collection collection;
        layout_trees_open(state, bench->page_size, &collection);
        reply = layout_trees_run(&collection, command, &element);
        layout_trees_close(state, &collection);
    }
    if (command != COLLECTION_ZRANK && ++bench->commands % ENTRY_COMMANDS == 0)
        state_commit(state);
    return reply;
}

static void fill(struct bench *bench)
{
    uint64_t count = bench->adds == COLLECTION_LPUSH ? QUEUE_LENGTH : ELEMENTS;
    if (bench->page_size == 0 || bench->adds == COLLECTION_NO_COMMAND) {
        for (uint64_t i = 0; i < count; i++)
            command_run(bench, bench->adds, element_at(bench, i * GAP));
    } else {
        /* The trees are the same as after single commands, but each page is written only once. */
        struct collection collection;
        layout_trees_open(&bench->state, bench->page_size, &collection);
        for (uint64_t i = 0; i < count; i++) {
            struct layout_element element = element_at(bench, i * GAP);
            layout_trees_run(&collection, bench->adds, &element);
        }
        layout_trees_close(&bench->state, &collection);
    }
    state_settle(&bench->state);
}

/* Scores are uniform, so a score tells its rank to within a hundredth of the set. */
static bool is_near(uint32_t score, uint64_t rank)
{
    return llabs((int64_t)score * ELEMENTS / UINT32_MAX - (int64_t)rank) < ELEMENTS / 100;
}

static void ranks_measure(struct bench *bench)
{
    uint64_t count = bench->page_size == 0 ? ROW_RANKS : TREE_RANKS;
    struct spent before = spent_now();
    for (uint64_t i = 0; i < count; i++) {
        struct layout_element element = old_element(bench);
        /* Counting rows is too slow for many samples. A member in the middle has the mean cost. */
        while (bench->page_size == 0 && !is_near(element.score, ELEMENTS / 2))
            element = old_element(bench);
        uint64_t rank = command_run(bench, COLLECTION_ZRANK, element);
        TORC_ASSERT(is_near(element.score, rank));
    }
    report("rank", before, count);
}

/* These two return how many operations they have done for one flush. */

static uint64_t jobs_pass(struct bench *bench)
{
    for (uint64_t i = 0; i < QUEUE_FLUSH_JOBS; i++) {
        struct layout_element element = new_element(bench);
        uint64_t length = command_run(bench, COLLECTION_LPUSH, element);
        uint64_t size = command_run(bench, COLLECTION_RPOP, element);
        TORC_ASSERT(length == QUEUE_LENGTH + 1);
        TORC_ASSERT(size == LAYOUT_VALUE_SIZE);
    }
    return QUEUE_FLUSH_JOBS;
}

static uint64_t buffer_fill(struct bench *bench)
{
    enum { STEP = 128 }; /* Asking RocksDB for the size costs time too. */
    bool is_string = bench->adds == COLLECTION_NO_COMMAND;
    uint64_t count = 0;
    do
        command_run(bench, bench->adds, is_string ? old_element(bench) : new_element(bench));
    while (++count % STEP != 0 || store_kv_unflushed_size(bench->state.kv) < bench->flush_size);
    return count;
}

static void writes_measure(struct bench *bench, const char *name)
{
    struct spent before = spent_now();
    uint64_t count = 0;
    for (int i = 0; i < FLUSHES; i++) {
        count += bench->adds == COLLECTION_LPUSH ? jobs_pass(bench) : buffer_fill(bench);
        state_settle(&bench->state);
    }
    report(name, before, count);
}

static bool arguments_read(char **argv, struct bench *bench)
{
    unsigned long page_size = strtoul(argv[3], NULL, 10);
    bench->page_size = (uint32_t)page_size;
    bench->flush_size = strtoul(argv[4], NULL, 10) << 20;
    if (strcmp(argv[2], "hash") == 0)
        bench->adds = COLLECTION_HSET;
    else if (strcmp(argv[2], "zset") == 0)
        bench->adds = COLLECTION_ZADD;
    else if (strcmp(argv[2], "queue") == 0)
        bench->adds = COLLECTION_LPUSH;
    else if (strcmp(argv[2], "string") != 0)
        return false;
    return bench->flush_size > 0 && page_size <= COLLECTION_PAGE_SIZE_MAX &&
           (page_size == 0 || page_size >= COLLECTION_PAGE_SIZE_MIN);
}

int main(int argc, char **argv)
{
    struct bench bench = {.prng = base_prng_seeded(1)};
    if (argc != 5 || !arguments_read(argv, &bench))
        errx(2, "usage: layout DIR string|hash|zset|queue PAGE_BYTES FLUSH_MIB");
    bench.state = state_open(argv[1], bench.flush_size);
    fill(&bench);
    if (bench.adds == COLLECTION_ZADD)
        ranks_measure(&bench);
    writes_measure(&bench, argv[2]);
    state_close(&bench.state);
    return 0;
}
