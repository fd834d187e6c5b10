/*
 * router/command/routers/lasting -- CONFIG SET, CLIENT PAUSE, UNPAUSE and KILL must also hold for a router that starts
 * later, or that was away. So each router keeps their effects, and tells them as commands when it greets another.
 *
 * Two routers may get such commands in different orders. The stamps make them end with the same settings and pause.
 */
#include <stdio.h>

#include "lib/base/hash.h"
#include "router/command/handlers.h"
#include "router/command/routers/routers_int.h"

enum {
    ROUTER_BITS = 12,      /* The lowest bits of a stamp differ between routers. */
    KILL_SIZE_MAX = 2048,  /* A longer CLIENT KILL is not kept. */
    REPLAY_HEAD_SIZE = 16, /* A word of a greeting is: u64 stamp, u64 age in microseconds, words. */
};

static struct router_lasting *lasting_of(const struct router *router)
{
    return &router_routers_of(router)->lasting;
}

/* The wall clock only decides between commands that were under way together, or whose routers had not met. */
uint64_t router_lasting_stamp(struct router *router)
{
    uint64_t time = (lasting_of(router)->highest_stamp >> ROUTER_BITS) + 1;
    uint64_t hash = base_hash(base_bytes_of(&router->first_id, sizeof(router->first_id)));
    time = time > router->unix_us ? time : router->unix_us;
    return time << ROUTER_BITS | hash >> (64 - ROUTER_BITS);
}

/* ---- Running ---- */

static void overruled_settings_drop(const struct router_lasting *lasting,
                                    struct router_shared_command *shared)
{
    size_t kept = 2;
    for (size_t i = 2; i + 1 < shared->arg_count; i += 2) {
        size_t which = router_config_find(shared->args[i]);
        if (which < ROUTER_CONFIG_COUNT && lasting->settings[which].stamp >= shared->stamp)
            continue;
        shared->args[kept++] = shared->args[i];
        shared->args[kept++] = shared->args[i + 1];
    }
    shared->arg_count = kept;
}

static void settings_keep(const struct router *router, const struct router_shared_command *shared)
{
    struct router_lasting *lasting = lasting_of(router);
    char memory[BASE_NUMBER_SIZE_MAX + 1];
    for (size_t i = 2; i < shared->arg_count; i += 2) {
        size_t which = router_config_find(shared->args[i]);
        lasting->settings[which].stamp = shared->stamp;
        (void)snprintf(lasting->settings[which].value, sizeof(lasting->settings[which].value), "%s",
                       router_config_value(router, which, memory));
    }
}

/* The kill that one with this stamp replaces. NULL: that one is kept already, or is older than all that are. */
static struct router_kill *kill_place(struct router_lasting *lasting, uint64_t stamp)
{
    struct router_kill *oldest = lasting->kills;
    for (struct router_kill *kill = oldest; kill < lasting->kills + ROUTER_KILLS_KEPT; kill++) {
        if (kill->stamp == stamp)
            return NULL;
        oldest = kill->stamp < oldest->stamp ? kill : oldest;
    }
    return oldest->stamp < stamp ? oldest : NULL;
}

static void kill_keep(const struct router *router, const struct router_shared_command *shared)
{
    struct router_kill *kill = kill_place(lasting_of(router), shared->stamp);
    if (kill == NULL || router_remote_words_size(shared->args, shared->arg_count) > KILL_SIZE_MAX)
        return;
    kill->stamp = shared->stamp;
    kill->at_us = router->now_us - shared->age_us;
    kill->words.size = 0;
    router_remote_words_append(&kill->words, shared->args, shared->arg_count);
}

static bool is_overruled(struct router_lasting *lasting, const struct router_shared_command *shared)
{
    router_local_function *function = shared->command->local;
    if (function == router_local_client_kill)
        return shared->is_replayed && kill_place(lasting, shared->stamp) == NULL;
    if (function != router_local_client_pause && function != router_local_client_unpause)
        return false;
    /* A pause never shortens another, so a client's pause counts even if it arrives after a later one. */
    return shared->stamp <= lasting->unpause_stamp ||
           (shared->stamp <= lasting->pause_stamp &&
            (shared->is_replayed || function == router_local_client_unpause));
}

uint64_t router_lasting_run(struct router *router, struct router_shared_command *shared,
                            struct base_builder *part)
{
    struct router_lasting *lasting = lasting_of(router);
    router_local_function *function = shared->command->local;
    if (shared->stamp > lasting->highest_stamp)
        lasting->highest_stamp = shared->stamp;
    if (is_overruled(lasting, shared)) {
        router_parts_write(base_bytes_text("+OK\r\n"), part);
        return 0;
    }
    if (function == router_local_config_set && shared->connection == NULL)
        overruled_settings_drop(lasting, shared);
    uint64_t limit = router_parts_run(router, shared, part);
    if (router_parts_error(base_builder_bytes(part)).size > 0)
        return limit;
    if (function == router_local_config_set)
        settings_keep(router, shared);
    if (function == router_local_client_kill)
        kill_keep(router, shared);
    if (function == router_local_client_unpause)
        lasting->unpause_stamp = shared->stamp;
    if (function == router_local_client_pause && shared->stamp > lasting->pause_stamp)
        lasting->pause_stamp = shared->stamp;
    if (function == router_local_client_pause || function == router_local_client_unpause) {
        lasting->pause = router->pause;
        lasting->pause_until_us = router->pause_until_us;
    }
    return limit;
}

/* ---- Greetings ---- */

static void replay_append(struct base_builder *words, uint64_t stamp, uint64_t age_us,
                          struct base_bytes command)
{
    base_put_le32(base_builder_grow(words, 4), (uint32_t)(REPLAY_HEAD_SIZE + command.size));
    base_put_le64(base_builder_grow(words, 8), stamp);
    base_put_le64(base_builder_grow(words, 8), age_us);
    base_builder_append(words, command);
}

/* `texts` ends with NULL. */
static void texts_append(struct base_builder *words, uint64_t stamp, const char *const *texts)
{
    struct base_builder command = base_builder_empty(words->allocator);
    for (; *texts != NULL; texts++)
        router_remote_word_append(&command, base_bytes_text(*texts));
    replay_append(words, stamp, 0 /* age_us */, base_builder_bytes(&command));
    base_builder_fini(&command);
}

void router_lasting_write(const struct router *router, struct base_builder *words)
{
    const struct router_lasting *lasting = lasting_of(router);
    char number[BASE_NUMBER_SIZE_MAX + 1];
    for (size_t i = 0; i < ROUTER_CONFIG_COUNT; i++) {
        const char *value = lasting->settings[i].value;
        /* Another value means that `torc-admin config` or the cluster port has changed the setting since. */
        if (lasting->settings[i].stamp != 0 &&
            strcmp(value, router_config_value(router, i, number)) == 0)
            texts_append(words, lasting->settings[i].stamp,
                         (const char *[]){"config", "set", router_config_name(i), value, NULL});
    }
    if (lasting->unpause_stamp != 0)
        texts_append(words, lasting->unpause_stamp, (const char *[]){"client", "unpause", NULL});
    if (lasting->pause_until_us > router->now_us) {
        const char *mode = lasting->pause == ROUTER_PAUSE_WRITES ? "write" : "all";
        int64_t left_ms = (int64_t)((lasting->pause_until_us - router->now_us) / 1000);
        number[base_number_write(left_ms, number)] = '\0';
        texts_append(words, lasting->pause_stamp,
                     (const char *[]){"client", "pause", number, mode, NULL});
    }
    for (size_t i = 0; i < ROUTER_KILLS_KEPT; i++) {
        const struct router_kill *kill = &lasting->kills[i];
        if (kill->stamp != 0)
            replay_append(words, kill->stamp, router->now_us - kill->at_us,
                          base_builder_bytes(&kill->words));
    }
}

void router_lasting_replay(struct router *router, struct base_bytes words)
{
    struct base_builder memory = base_builder_empty(router->allocator), part = memory;
    for (struct base_bytes word;
         router_remote_word_next(&words, &word) && word.size >= REPLAY_HEAD_SIZE;) {
        struct router_shared_command shared = {.protocol = ROUTER_PROTOCOL_2,
                                               .stamp = base_get_le64(word.data),
                                               .is_replayed = true,
                                               .age_us = base_get_le64(word.data + 8)};
        word = base_bytes_of(word.data + REPLAY_HEAD_SIZE, word.size - REPLAY_HEAD_SIZE);
        part.size = 0;
        if (router_parts_read_command(router, word, &memory, &shared) &&
            shared.command->local != router_local_monitor)
            (void)router_lasting_run(router, &shared, &part);
    }
    base_builder_fini(&memory);
    base_builder_fini(&part);
}
