#include "admin/client/cut/cut.h"

#include <time.h>

#include "admin/cli/interrupt.h"
#include "admin/client/cut/lines.h"
#include "lib/base/clock.h"
#include "lib/base/entropy.h"

struct admin_cut {
    struct admin_instant *instant;
    struct admin_lines *lines;
    struct cut_client client;
    uint64_t id;
    struct cut_walk *walk; /* Only while the rows are read. */
    uint64_t read_size;    /* The nodes have sent so many bytes for it. */
};

uint64_t admin_cut_now_us(void)
{
    return base_clock_us(CLOCK_MONOTONIC);
}

const struct cluster_map *admin_cut_map(const struct admin_cut *cut)
{
    return admin_instant_map(cut->instant);
}

/* ---- Messages ---- */

static void on_receive(void *context, const struct wire_envelope *envelope, const void *body)
{
    struct admin_cut *cut = context;
    cut->client.now_us = admin_cut_now_us();
    if (cut_readers_receive(&cut->client, envelope, body))
        cut->read_size += envelope->payload.size;
    else
        admin_instant_receive(cut->instant, envelope, body, cut->client.now_us);
}

static void task_finish(struct admin_cut *cut)
{
    for (;;) {
        uint64_t now_us = admin_cut_now_us(), at_us = admin_instant_tick(cut->instant, now_us);
        if (at_us == BASE_NEVER)
            return;
        admin_lines_wait(cut->lines, at_us - now_us);
    }
}

void admin_cut_idle(struct admin_cut *cut, uint64_t until_us)
{
    for (uint64_t now_us; (now_us = admin_cut_now_us()) < until_us;)
        admin_lines_wait(cut->lines, until_us - now_us);
}

/* ---- Taking it ---- */

const struct admin_cut_result *admin_cut_take(struct admin_cut *cut, struct admin_cut_wish wish)
{
    admin_cut_end(cut);
    base_entropy_fill(&cut->id, sizeof(cut->id));
    admin_instant_begin(cut->instant, cut->id, wish, admin_cut_now_us());
    task_finish(cut);
    return admin_instant_result(cut->instant);
}

void admin_cut_end(struct admin_cut *cut)
{
    admin_instant_end(cut->instant, admin_cut_now_us());
    task_finish(cut);
}

struct admin_cut *admin_cut_new(const struct cluster_map *map)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct admin_cut *cut = base_alloc_zero(allocator, sizeof(*cut));
    cut->lines = admin_lines_new(&map->cluster, on_receive, cut);
    if (cut->lines == NULL) {
        base_free(allocator, cut, sizeof(*cut));
        return NULL;
    }
    const struct admin_instant_config config = {allocator, map, admin_lines_send, cut->lines};
    cut->instant = admin_instant_new(&config);
    cut->client = cut_client_of(&config, admin_cut_map(cut), 0 /* us */);
    return cut;
}

void admin_cut_free(struct admin_cut *cut)
{
    if (cut == NULL)
        return;
    admin_cut_end(cut);
    admin_lines_free(cut->lines);
    admin_instant_free(cut->instant);
    base_free(base_allocator_system(), cut, sizeof(*cut));
}

/* ---- Reading it ---- */

void admin_cut_keep(struct admin_cut *cut)
{
    uint64_t question = cut->client.question;
    cut->client.now_us = admin_cut_now_us();
    if (cut->walk != NULL)
        cut_views_keep(&cut->client, &cut->walk->snapshot.views);
    if (cut->client.question != question) /* Lets a lost connection come back. */
        admin_lines_wait(cut->lines, 0 /* us */);
}

bool admin_cut_read(struct admin_cut *cut, struct cut_taker taker, uint64_t bytes_per_second,
                    struct admin_error *failure)
{
    struct cut_client *client = &cut->client;
    struct cut_walk walk;
    enum admin_step step = ADMIN_GOES_ON;
    uint64_t began_us = client->now_us = admin_cut_now_us();
    cut_walk_init(&walk, client, cut->id, admin_instant_result(cut->instant), taker);
    cut->walk = &walk;
    cut->read_size = 0;
    while (step != ADMIN_DONE && step != ADMIN_FAILED && !admin_is_interrupted()) {
        uint64_t paced_us =
            bytes_per_second == 0 ? 0 : began_us + cut->read_size * 1000 / bytes_per_second * 1000;
        client->due_us = BASE_NEVER;
        admin_cut_keep(cut);
        if (paced_us > client->now_us)
            cut_wake_at(client, paced_us);
        step = paced_us > client->now_us ? ADMIN_WAITS : cut_walk_run(&walk);
        if (step == ADMIN_WAITS && client->due_us > client->now_us)
            admin_lines_wait(cut->lines, client->due_us - client->now_us);
    }
    *failure = walk.failure;
    cut->walk = NULL;
    cut_walk_fini(&walk);
    return step == ADMIN_DONE;
}
