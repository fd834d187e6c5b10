#include "admin/services/follow/applier.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "admin/services/follow/effect.h"
#include "admin/data/source/reply.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/base/number.h"

enum {
    /* Commands such as RENAME have two keys, and a transaction with more than 4,096 commits in parts. */
    WEIGHT_MAX = 2000,
    BATCH_SIZE_MAX = 1 << 20, /* A larger command has a batch of its own. */
    READ_SIZE_MAX = 16 << 20, /* Bounds a batch whose commands change nothing. */
    WAIT_MS = 250,
    WORD_SHOWN_MAX = 60,
    /* The handle may have had a map with older limits. */
    REFUSALS_MAX = 3,
};

void admin_applier_init(struct admin_applier *applier, struct admin_follow_site *site,
                        struct admin_source_replica *replica)
{
    const struct base_builder empty = base_builder_empty(base_allocator_system());
    *applier = (struct admin_applier){.site = site,
                                      .replica = replica,
                                      .batch = empty,
                                      .error = empty,
                                      .weight_max = WEIGHT_MAX,
                                      .read_offset = UINT64_MAX};
}

void admin_applier_fini(struct admin_applier *applier)
{
    base_builder_fini(&applier->batch);
    base_builder_fini(&applier->error);
}

/* ---- Commands that cannot be applied ---- */

/* The second word is nearly always a key or a subcommand. Later words may be secrets. */
static void command_name(struct admin_applier *applier, const struct admin_source_command *command,
                         uint32_t database)
{
    char name[ADMIN_SOURCE_SHOWN_SIZE], key[ADMIN_SOURCE_SHOWN_SIZE];
    const struct base_bytes second = command->count > 1 ? command->words[1] : base_bytes_text("");
    snprintf(applier->last, sizeof(applier->last), "%.*s \"%.*s%s\" in database %" PRIu32,
             WORD_SHOWN_MAX, admin_source_show(command->words[0], name), WORD_SHOWN_MAX,
             admin_source_show(second, key), second.size > WORD_SHOWN_MAX ? "..." : "", database);
}

static enum admin_follow_outcome stop_at_command(struct admin_applier *applier,
                                                 struct base_bytes reason)
{
    char shown[ADMIN_SOURCE_SHOWN_SIZE];
    struct admin_follow_site *site = applier->site;
    (void)admin_source_show(reason, shown); /* The reason may be the site's trouble. */
    /* The error advises a setting of routers, which does not reach the router in this process. */
    if (strstr(shown, "transaction_size_max") != NULL && strstr(shown, "value_size_max") == NULL)
        snprintf(shown, sizeof(shown), "it works on more than 256 MiB of data");
    bool has_limit = strstr(shown, "_size_max") != NULL || strstr(shown, "too large") != NULL;
    snprintf(site->trouble, sizeof(site->trouble),
             "the source's command %s cannot be applied: %s. %s the source's clients from sending "
             "such commands, "
             "and add --restart, which takes a new snapshot",
             applier->last, shown,
             has_limit
                 ? "Raise the limit with `torc-admin limits`, and run this command again. Or stop"
                 : "Stop");
    return ADMIN_FOLLOW_STOPPED;
}

/* ---- Commands that run alone ---- */

static struct base_bytes number_word(uint32_t number, char text[BASE_NUMBER_SIZE_MAX])
{
    return base_bytes_of(text, base_number_write(number, text));
}

/* A second run would undo the first. The cluster counts its swaps, so the count tells whether one has run. */
static enum admin_follow_outcome swap_run(struct admin_follow_site *site,
                                          const struct admin_effect *effect,
                                          struct admin_follow_position *next)
{
    char a[BASE_NUMBER_SIZE_MAX], b[BASE_NUMBER_SIZE_MAX];
    const struct base_bytes words[] = {base_bytes_text("SWAPDB"),
                                       number_word(effect->databases[0], a),
                                       number_word(effect->databases[1], b)};
    const uint64_t offset = site->position.offset, swaps = next->swaps++;
    enum admin_follow_outcome outcome = admin_follow_site_read(site);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    if (site->position.spool_id != next->spool_id || site->position.offset != offset) {
        snprintf(site->trouble, sizeof(site->trouble), "another command has changed the cluster");
        return ADMIN_FOLLOW_AGAIN;
    }
    if (site->swaps == swaps)
        return admin_follow_site_run(site, 0 /* database */, words, 3, NULL);
    if (site->swaps == swaps + 1)
        return ADMIN_FOLLOW_DONE;
    snprintf(site->trouble, sizeof(site->trouble),
             "the cluster has had %" PRIu64 " SWAPDBs instead of %" PRIu64, site->swaps, swaps);
    return ADMIN_FOLLOW_REFUSED;
}

/* A flush may be repeated, since no later command is applied until the position has passed it. */
static enum admin_follow_outcome alone_run(struct admin_follow_site *site,
                                           const struct admin_effect *effect,
                                           struct admin_follow_position *next)
{
    bool is_all = effect->kind == ADMIN_EFFECT_FLUSHALL;
    const struct base_bytes word = base_bytes_text(is_all ? "FLUSHALL" : "FLUSHDB");
    if (effect->kind == ADMIN_EFFECT_SWAPDB)
        return swap_run(site, effect, next);
    if (!is_all && next->database >= BASE_DATABASES_MAX) /* The cluster has no key there. */
        return ADMIN_FOLLOW_DONE;
    return admin_follow_site_run(site, is_all ? 0 : next->database, &word, 1, NULL);
}

/* ---- Batches ---- */

struct gathered {
    size_t count, weight;
    uint32_t database;         /* The batch has selected it at its end. */
    struct admin_effect alone; /* Unless its kind is NONE, the batch is this command. */
};

static void write_add(struct admin_applier *applier, const struct admin_source_command *command,
                      uint32_t database, struct gathered *gathered)
{
    char number[BASE_NUMBER_SIZE_MAX];
    if (database != gathered->database)
        admin_effect_write(
            (const struct base_bytes[]){base_bytes_text("SELECT"), number_word(database, number)},
            2, &applier->batch);
    gathered->database = database;
    admin_effect_write(command->words, command->count, &applier->batch);
}

/* Moves `next` behind the command. False: the batch ends, with or without the command. */
static bool command_take(struct admin_applier *applier, const struct admin_source_command *command,
                         struct admin_follow_position *next, struct gathered *gathered)
{
    base_builder_clear(&applier->error);
    struct admin_effect effect = admin_effect_of(command->words, command->count, &applier->error);
    if (effect.kind == ADMIN_EFFECT_WRITE && next->database >= BASE_DATABASES_MAX) {
        base_builder_text(&applier->error, "torc has only the databases 0 to 255");
        effect.kind = ADMIN_EFFECT_REFUSED;
    }
    if (effect.kind == ADMIN_EFFECT_NONE || effect.kind == ADMIN_EFFECT_SELECT) {
        next->database = effect.kind == ADMIN_EFFECT_SELECT ? effect.databases[0] : next->database;
        next->offset = command->end_offset;
        return true;
    }
    bool is_write = effect.kind == ADMIN_EFFECT_WRITE;
    if (gathered->count > 0 && (!is_write || effect.size > BATCH_SIZE_MAX ||
                                gathered->weight + effect.key_count > applier->weight_max))
        return false;
    if (gathered->count++ == 0)
        command_name(applier, command, next->database);
    gathered->weight += effect.key_count;
    next->offset = command->end_offset;
    if (is_write)
        write_add(applier, command, next->database, gathered);
    else
        gathered->alone = effect;
    return is_write && gathered->weight < applier->weight_max &&
           applier->batch.size < BATCH_SIZE_MAX;
}

/* False: the spool has failed, and the site's trouble says why. */
static bool gather(struct admin_applier *applier, struct admin_follow_position *next,
                   struct gathered *gathered)
{
    char *error = applier->site->trouble;
    const uint64_t first = next->offset;
    struct admin_source_command command;
    if (applier->read_offset != first &&
        admin_source_replica_seek(applier->replica, first, error) != TORC_OK)
        return false;
    applier->read_offset = first;
    base_builder_clear(&applier->batch);
    do {
        enum torc_status status = admin_source_replica_read(
            applier->replica, next->offset == first ? WAIT_MS : 0, error, &command);
        if (status == TORC_TIMEOUT)
            return true;
        if (status != TORC_OK) { /* The next step meets the failure again. */
            applier->read_offset = UINT64_MAX;
            return next->offset != first;
        }
        applier->read_offset = command.end_offset;
    } while (command_take(applier, &command, next, gathered) &&
             next->offset - first < READ_SIZE_MAX);
    return true;
}

/* Halving finds the command that fails, and gets a batch through that was too large or too slow. */
static enum admin_follow_outcome failure_judge(struct admin_applier *applier,
                                               const struct gathered *gathered,
                                               enum admin_follow_outcome outcome)
{
    const uint64_t offset = applier->site->position.offset;
    applier->weight_max = gathered->weight / 2 + (gathered->weight < 2);
    if (outcome != ADMIN_FOLLOW_REFUSED)
        return outcome;
    if (gathered->count > 1)
        return ADMIN_FOLLOW_DONE;
    applier->refusals = applier->refused_at == offset ? applier->refusals + 1 : 1;
    applier->refused_at = offset;
    if (applier->refusals < REFUSALS_MAX || gathered->count == 0)
        return ADMIN_FOLLOW_AGAIN;
    return stop_at_command(applier, base_bytes_text(applier->site->trouble));
}

enum admin_follow_outcome admin_applier_step(struct admin_applier *applier,
                                             struct admin_follow_position *next)
{
    struct admin_follow_site *site = applier->site;
    struct gathered gathered = {.alone.kind = ADMIN_EFFECT_NONE};
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    TORC_ASSERT(site->position.stage == ADMIN_FOLLOW_APPLYING);
    TORC_ASSERT(next->offset == site->position.offset);
    if (!gather(applier, next, &gathered))
        return ADMIN_FOLLOW_STOPPED;
    if (gathered.alone.kind == ADMIN_EFFECT_REFUSED)
        return stop_at_command(applier, base_builder_bytes(&applier->error));
    /* An idle follower learns from this read that the cluster is open. */
    if (next->offset == site->position.offset &&
        strcmp(next->replication_id, site->position.replication_id) == 0 &&
        strcmp(next->host, site->position.host) == 0 && next->port == site->position.port)
        return admin_follow_site_read(site);
    if (gathered.alone.kind != ADMIN_EFFECT_NONE)
        outcome = alone_run(site, &gathered.alone, next);
    if (outcome == ADMIN_FOLLOW_DONE)
        outcome = admin_follow_site_commit(site, base_builder_bytes(&applier->batch), next);
    if (outcome != ADMIN_FOLLOW_DONE)
        return failure_judge(applier, &gathered, outcome);
    admin_source_replica_release(applier->replica, next->offset);
    applier->write_count += gathered.count;
    applier->weight_max += applier->weight_max / 4 + 1;
    applier->weight_max = applier->weight_max < WEIGHT_MAX ? applier->weight_max : WEIGHT_MAX;
    return ADMIN_FOLLOW_DONE;
}
