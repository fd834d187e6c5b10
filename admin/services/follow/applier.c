#include "admin/services/follow/applier.h"

#include <inttypes.h>
#include <string.h>

#include "admin/services/follow/effect.h"
#include "admin/services/follow/scope.h"
#include "admin/services/follow/sweep.h"
#include "admin/data/source/reply.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "ring/cluster/settings.h"

enum {
    /* Commands such as RENAME have two keys, and a transaction with more than 4,096 commits in parts. */
    WEIGHT_MAX = 2000,
    BATCH_SIZE_MAX = 1 << 20, /* A larger command has a batch of its own. */
    READ_SIZE_MAX = 16 << 20, /* Bounds a batch whose commands change nothing. */
    WORD_SHOWN_MAX = 60,
    /* The handle may have had a map with older limits. */
    REFUSALS_MAX = 3,
};

void admin_applier_init(struct admin_applier *applier, struct admin_applier_config config)
{
    const struct base_builder empty = base_builder_empty(base_allocator_system());
    *applier = (struct admin_applier){.config = config,
                                      .replica = config.source->replicas[config.primary],
                                      .batch = empty,
                                      .weight_max = WEIGHT_MAX,
                                      .read_offset = UINT64_MAX};
}

void admin_applier_fini(struct admin_applier *applier)
{
    base_builder_fini(&applier->batch);
}

/* ---- Commands that cannot be applied ---- */

/* Returns a size that the command's value reaches at least. */
static uint64_t value_size_of(const struct admin_source_command *command)
{
    const struct base_bytes *words = command->words;
    uint64_t size = 0, offset;
    if (command->count == 4 && base_number_read_unsigned(words[2], &offset)) {
        if (base_word_is(words[0], "setrange"))
            return offset + words[3].size;
        if (base_word_is(words[0], "setbit"))
            return offset / 8 + 1;
    }
    for (size_t i = 0; i < command->count; i++)
        size = words[i].size > size ? words[i].size : size;
    return size;
}

/* The second word is nearly always a key or a subcommand, and the operator may have to exclude `known_key`. Other words
 * may be secrets. */
static void command_name(struct admin_applier *applier, const struct admin_source_command *command,
                         uint32_t database, struct base_bytes known_key)
{
    const struct base_bytes second = command->count > 1 ? command->words[1] : base_bytes_text("");
    applier->last = admin_text("%.*s \"%.*s%s\" in database %" PRIu32, WORD_SHOWN_MAX,
                               admin_source_show(command->words[0]).text, WORD_SHOWN_MAX,
                               admin_source_show(second).text,
                               second.size > WORD_SHOWN_MAX ? "..." : "", database);
    if (known_key.data != NULL && !base_bytes_equal(known_key, second))
        admin_text_add(&applier->last, ", with the key \"%.*s%s\",", WORD_SHOWN_MAX,
                       admin_source_show(known_key).text,
                       known_key.size > WORD_SHOWN_MAX ? "..." : "");
    applier->key_size = known_key.size;
    applier->value_size = value_size_of(command);
}

/* Whether a higher limit may let the command pass. */
static bool can_raise_limit(const struct admin_applier *applier, enum libtorc_limit limit)
{
    const struct wire_limits *limits = &applier->config.site->view->map.limits;
    if (limit == LIBTORC_KEY_LIMIT)
        return limits->key_size_max < CLUSTER_KEY_LIMIT_MAX &&
               applier->key_size <= CLUSTER_KEY_LIMIT_MAX;
    if (limit == LIBTORC_STRING_LIMIT)
        return true; /* Its highest value is Redis's limit. */
    return limit == LIBTORC_VALUE_LIMIT && limits->value_size_max < CLUSTER_VALUE_LIMIT_MAX &&
           applier->value_size <= CLUSTER_VALUE_LIMIT_MAX;
}

static enum admin_follow_outcome stop_at_scope(struct admin_applier *applier,
                                               enum admin_scope_verdict verdict)
{
    struct admin_follow_site *site = applier->config.site;
    admin_fail_because(&site->trouble, 0 /* kind */,
                       verdict == ADMIN_SCOPE_FOREIGN
                           ? WIRE_REASON(COMMAND_MIGRATED, applier->last.text)
                           : WIRE_REASON(COMMAND_MIXED, applier->last.text));
    return ADMIN_FOLLOW_STOPPED;
}

static enum admin_follow_outcome stop_at_command(struct admin_applier *applier,
                                                 struct base_bytes reason, enum libtorc_limit limit,
                                                 bool has_keys)
{
    struct admin_follow_site *site = applier->config.site;
    struct admin_text shown = admin_source_show(reason); /* The reason may be the site's trouble. */
    /* The error advises a setting of routers, which does not reach the router in this process. */
    if (limit == LIBTORC_TRANSACTION_LIMIT)
        shown = admin_text("it works on more than 256 MiB of data");
    const enum wire_trouble code =
        can_raise_limit(applier, limit)
            ? (has_keys ? WIRE_TROUBLE_KEY_AT_LIMIT : WIRE_TROUBLE_WRITE_AT_LIMIT)
            : (has_keys ? WIRE_TROUBLE_KEY_REFUSED : WIRE_TROUBLE_WRITE_REFUSED);
    admin_fail_because(&site->trouble, 0 /* kind */,
                       wire_reason_of(code, "%s %s", applier->last.text, shown.text));
    return ADMIN_FOLLOW_STOPPED;
}

/* ---- Commands that run alone ---- */

/* A second run would undo the first. The cluster counts its swaps, so the count tells whether one has run. */
static enum admin_follow_outcome swap_run(struct admin_follow_site *site,
                                          const struct admin_effect *effect,
                                          struct admin_follow_position *next)
{
    const struct base_bytes words[] = {base_bytes_text("SWAPDB"),
                                       ADMIN_NUMBER_WORD(effect->databases[0]),
                                       ADMIN_NUMBER_WORD(effect->databases[1])};
    const struct admin_follow_stream *stream = &site->position.streams[0];
    const uint64_t offset = stream->offset, swaps = next->swaps++;
    TORC_ASSERT(next->count == 1);
    admin_suspects_swap(&next->suspects, effect->databases);
    enum admin_follow_outcome outcome = admin_follow_site_read(site);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    if (stream->spool_id != next->streams[0].spool_id || stream->offset != offset)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_AGAIN, &site->trouble, CLUSTER_CHANGED);
    if (site->swaps == swaps)
        return admin_follow_site_run(site, 0 /* database */, words, 3, NULL);
    if (site->swaps == swaps + 1)
        return ADMIN_FOLLOW_DONE;
    return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_REFUSED, &site->trouble, SWAPS_DIFFER, site->swaps, swaps);
}

/* A flush may be repeated, since no later command is applied until the position has passed it. */
static enum admin_follow_outcome alone_run(struct admin_applier *applier,
                                           const struct admin_effect *effect,
                                           struct admin_follow_position *next)
{
    if (effect->kind == ADMIN_EFFECT_SWAPDB)
        return swap_run(applier->config.site, effect, next);
    struct admin_sweep sweep = {.layout = &applier->config.source->layout,
                                .has_database = effect->kind == ADMIN_EFFECT_FLUSHDB,
                                .database = next->streams[applier->config.primary].database};
    sweep.drops[applier->config.primary] = true;
    return admin_sweep_run(applier->config.site, &sweep);
}

/* ---- Batches ---- */

struct gathered {
    size_t count, weight;
    uint32_t database;         /* The batch has selected it at its end. */
    struct admin_effect alone; /* Unless its kind is NONE, the batch is this command. */
    /* These describe the first command. */
    enum admin_scope_verdict verdict;
    bool has_keys, names_suspect;
};

static void write_add(struct admin_applier *applier, const struct admin_source_command *command,
                      uint32_t database, struct gathered *gathered)
{
    if (database != gathered->database)
        admin_effect_write_select(database, &applier->batch);
    gathered->database = database;
    admin_effect_write(command->words, command->count, &applier->batch);
}

/* Only the source knows the keys of a command that torc lacks, such as that of a module. */
static enum admin_scope_verdict unknown_judge(struct admin_applier *applier,
                                              const struct admin_scope *scope,
                                              const struct admin_source_command *command,
                                              struct base_bytes *ret_key)
{
    if (command->count < 2 ||
        !admin_primaries_has_one_key(applier->config.source, scope->primary, command->words[0]))
        return ADMIN_SCOPE_TAKEN;
    *ret_key = command->words[1];
    return admin_exclusions_have_key(scope->exclusions, scope->database, *ret_key)
               ? ADMIN_SCOPE_EXCLUDED
               : ADMIN_SCOPE_TAKEN;
}

/* Moves `next` behind the command. False: the batch ends, with or without the command. */
static bool command_take(struct admin_applier *applier, const struct admin_source_command *command,
                         struct admin_follow_position *next, struct gathered *gathered)
{
    struct admin_follow_stream *stream = &next->streams[applier->config.primary];
    const struct admin_scope scope = {&applier->config.source->layout, applier->config.primary,
                                      &next->exclusions, stream->database};
    enum admin_scope_verdict verdict = ADMIN_SCOPE_TAKEN;
    struct base_bytes key = {NULL, 0};
    applier->error.text[0] = '\0';
    struct admin_effect effect = admin_effect_of(command->words, command->count, &applier->error);
    if (effect.kind != ADMIN_EFFECT_NONE && effect.kind != ADMIN_EFFECT_SELECT)
        verdict = admin_scope_judge(&scope, command, &key);
    if (effect.kind == ADMIN_EFFECT_REFUSED && verdict == ADMIN_SCOPE_TAKEN && key.data == NULL)
        verdict = unknown_judge(applier, &scope, command, &key);
    if (verdict == ADMIN_SCOPE_EXCLUDED)
        admin_excluded_add(applier->config.excluded, stream->database, key);
    if (verdict != ADMIN_SCOPE_TAKEN)
        effect.kind = verdict == ADMIN_SCOPE_EXCLUDED || verdict == ADMIN_SCOPE_IGNORED
                          ? ADMIN_EFFECT_NONE
                          : ADMIN_EFFECT_REFUSED;
    if (effect.kind == ADMIN_EFFECT_SWAPDB && next->count > 1)
        effect.kind = ADMIN_FAIL_AS(ADMIN_EFFECT_REFUSED, &applier->error,
                                    "it would also swap the keys of the other primaries");
    if (effect.kind == ADMIN_EFFECT_WRITE && stream->database >= BASE_DATABASES_MAX)
        effect.kind = ADMIN_FAIL_AS(ADMIN_EFFECT_REFUSED, &applier->error,
                                    "torc has only the databases 0 to 255");
    if (effect.kind == ADMIN_EFFECT_NONE || effect.kind == ADMIN_EFFECT_SELECT) {
        stream->database =
            effect.kind == ADMIN_EFFECT_SELECT ? effect.databases[0] : stream->database;
        stream->offset = command->end_offset;
        return true;
    }
    bool is_write = effect.kind == ADMIN_EFFECT_WRITE;
    if (gathered->count > 0 && (!is_write || effect.size > BATCH_SIZE_MAX ||
                                gathered->weight + effect.key_count > applier->weight_max))
        return false;
    if (gathered->count++ == 0) {
        command_name(applier, command, stream->database, key);
        gathered->verdict = verdict;
        gathered->has_keys = key.data != NULL;
        gathered->names_suspect =
            is_write &&
            admin_scope_names_suspect(command, (uint8_t)stream->database, &next->suspects);
    }
    gathered->weight += effect.key_count;
    stream->offset = command->end_offset;
    if (is_write) {
        write_add(applier, command, stream->database, gathered);
        admin_scope_note_suspects(command, (uint8_t)stream->database, &next->suspects);
    } else {
        gathered->alone = effect;
    }
    return is_write && gathered->weight < applier->weight_max &&
           applier->batch.size < BATCH_SIZE_MAX;
}

/* Notes what follows from this failure of the spool, and returns false. */
static bool spool_fails(const struct admin_applier *applier, enum torc_status status)
{
    struct admin_source_state state;
    admin_source_replica_state(applier->replica, &state);
    applier->config.site->needs_restart =
        status == TORC_CLOSED ? state.needs_snapshot : status != TORC_IO;
    return false;
}

/* False: the spool has failed, and the site's trouble says why. */
static bool gather(struct admin_applier *applier, struct admin_follow_position *next,
                   struct gathered *gathered)
{
    struct admin_error *error = &applier->config.site->trouble;
    const struct admin_follow_stream *stream = &next->streams[applier->config.primary];
    const uint64_t first = stream->offset;
    struct admin_source_command command;
    enum torc_status status = TORC_OK;
    if (applier->read_offset != first || applier->spool_id != stream->spool_id)
        status = admin_source_replica_seek(applier->replica, first, error);
    if (status != TORC_OK)
        return spool_fails(applier, status);
    applier->read_offset = first;
    applier->spool_id = stream->spool_id;
    base_builder_clear(&applier->batch);
    do {
        status = admin_source_replica_read(applier->replica, 0 /* timeout_ms */, error, &command);
        if (status == TORC_TIMEOUT)
            return true;
        if (status != TORC_OK) { /* The next step meets the failure again. */
            applier->read_offset = UINT64_MAX;
            return stream->offset != first || spool_fails(applier, status);
        }
        applier->read_offset = command.end_offset;
    } while (command_take(applier, &command, next, gathered) &&
             stream->offset - first < READ_SIZE_MAX);
    return true;
}

/* Halving finds the command that fails, and gets a batch through that was too large or too slow. */
static enum admin_follow_outcome failure_judge(struct admin_applier *applier,
                                               const struct gathered *gathered,
                                               enum admin_follow_outcome outcome)
{
    const uint64_t offset = applier->config.site->position.streams[applier->config.primary].offset;
    applier->weight_max = gathered->weight / 2 + (gathered->weight < 2);
    if (outcome != ADMIN_FOLLOW_REFUSED)
        return outcome;
    if (gathered->count > 1)
        return ADMIN_FOLLOW_DONE;
    applier->refusals = applier->refused_at == offset ? applier->refusals + 1 : 1;
    applier->refused_at = offset;
    if (applier->refusals < REFUSALS_MAX || gathered->count == 0)
        return ADMIN_FOLLOW_AGAIN;
    return stop_at_command(applier, admin_follow_site_refusal(applier->config.site),
                           applier->config.site->limit, gathered->has_keys);
}

enum admin_follow_outcome admin_applier_step(struct admin_applier *applier,
                                             struct admin_follow_position *next)
{
    struct admin_follow_site *site = applier->config.site;
    struct gathered gathered = {.alone.kind = ADMIN_EFFECT_NONE};
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    const struct admin_follow_stream *stored = &site->position.streams[applier->config.primary];
    const struct admin_follow_stream *stream = &next->streams[applier->config.primary];
    TORC_ASSERT(stored->stage == ADMIN_FOLLOW_APPLYING);
    TORC_ASSERT(stream->offset == stored->offset);
    if (!gather(applier, next, &gathered))
        return ADMIN_FOLLOW_STOPPED;
    if (gathered.verdict != ADMIN_SCOPE_TAKEN)
        return stop_at_scope(applier, gathered.verdict);
    if (gathered.alone.kind == ADMIN_EFFECT_REFUSED)
        return stop_at_command(applier, base_bytes_text(applier->error.text), LIBTORC_NO_LIMIT,
                               gathered.has_keys);
    if (stream->offset == stored->offset &&
        strcmp(stream->replication_id, stored->replication_id) == 0 &&
        admin_source_peer_equal(&stream->server, &stored->server))
        return ADMIN_FOLLOW_DONE;
    if (gathered.alone.kind != ADMIN_EFFECT_NONE)
        outcome = alone_run(applier, &gathered.alone, next);
    if (outcome == ADMIN_FOLLOW_DONE)
        outcome = admin_follow_site_commit(site, base_builder_bytes(&applier->batch), next);
    /* A suspect may have another content than in the source, so its command may fail here alone. All keys that the
     * command writes are suspects in `next`, and `--finish` repairs them. It cannot fetch a key above a limit. */
    if (outcome == ADMIN_FOLLOW_REFUSED && gathered.count == 1 && gathered.names_suspect &&
        site->limit == LIBTORC_NO_LIMIT)
        outcome = admin_follow_site_commit(site, base_bytes_text(""), next);
    base_builder_clear(&applier->batch); /* So only one primary at a time holds a batch. */
    if (outcome != ADMIN_FOLLOW_DONE)
        return failure_judge(applier, &gathered, outcome);
    admin_source_replica_release(applier->replica, stream->offset);
    applier->write_count += gathered.count;
    applier->weight_max += applier->weight_max / 4 + 1;
    applier->weight_max = applier->weight_max < WEIGHT_MAX ? applier->weight_max : WEIGHT_MAX;
    return ADMIN_FOLLOW_DONE;
}
