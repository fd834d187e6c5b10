#include "admin/services/follow/scope.h"

#include <string.h>

#include "admin/services/follow/effect.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/slots.h"
#include "router/dispatch/commands.h"

static_assert((int)ADMIN_SOURCE_SLOT_COUNT == (int)ROUTER_SLOT_COUNT,
              "a slot is an index of the owners");

/* Redis replicates these commands as they are, although two servers with equal data may store different results.
 * README.md gives the reasons. */
static const struct undefined {
    const char *name;
    const char *option; /* The command must have this word. NULL: any form counts. */
    size_t keys_min;    /* With the destination. */
} undefined[] = {
    {"geosearchstore", NULL, 0},    {"georadius", NULL, 0},
    {"georadiusbymember", NULL, 0}, {"sort", "by", 0},
    {"sort", "alpha", 0},           {"sort", "get", 0},
    {"zunionstore", NULL, 4},       {"zunionstore", "weights", 3},
    {"zinterstore", NULL, 4},       {"zinterstore", "weights", 3},
    {"zrangestore", "bylex", 0},    {"zremrangebylex", NULL, 0},
};

enum { UNDEFINED_COUNT = sizeof(undefined) / sizeof(undefined[0]) };

/* ---- The keys of a command ---- */

struct keys {
    const struct router_command *row; /* NULL: torc does not know the command. */
    struct router_key_words words;
    size_t count;          /* The key of MOVE counts twice, once for each database. */
    uint64_t databases[2]; /* That of the first key, and that of the others. */
};

static struct keys keys_of(const struct admin_source_command *command, uint32_t database)
{
    const struct base_bytes *words = command->words;
    struct keys keys = {.databases = {database, database}};
    struct base_builder error = base_builder_empty(base_allocator_system());
    const struct router_command *row =
        base_word_is(words[0], "restore-asking")
            ? router_command_find(&router_commands, base_bytes_text("restore"))
            : router_command_find_words(&router_commands, words, command->count, &error);
    base_builder_fini(&error);
    if (row == NULL || !router_command_arity_fits(row, command->count))
        return keys;
    keys.row = row;
    keys.words = router_command_keys(row, words, command->count);
    keys.count = keys.words.count;
    if (base_word_is(words[0], "move") && base_number_read_unsigned(words[2], &keys.databases[1])) {
        keys.words.step = 0;
        keys.count = 2;
    }
    for (size_t i = 3; i + 1 < command->count && base_word_is(words[0], "copy"); i++) {
        if (base_word_is(words[i], "db"))
            (void)base_number_read_unsigned(words[i + 1], &keys.databases[1]);
    }
    return keys;
}

static struct base_bytes key_name(const struct admin_source_command *command,
                                  const struct keys *keys, size_t index)
{
    return command->words[router_key_word(keys->words, index)];
}

/* ---- Judging ---- */

size_t admin_scope_owner(const struct admin_source_layout *layout, struct base_bytes name)
{
    return layout->count == 1 ? 0 : layout->owners[router_slot_of(name)];
}

static enum admin_scope_verdict swap_judge(const struct admin_scope *scope,
                                           const struct admin_source_command *command)
{
    size_t excluded = 0;
    uint64_t database;
    for (size_t i = 1; i < command->count; i++)
        excluded += base_number_read_unsigned(command->words[i], &database) &&
                    admin_exclusions_have_database(scope->exclusions, database);
    return excluded == 0   ? ADMIN_SCOPE_TAKEN
           : excluded == 1 ? ADMIN_SCOPE_MIXED
                           : ADMIN_SCOPE_IGNORED;
}

static enum admin_scope_verdict keyless_judge(const struct admin_scope *scope,
                                              const struct admin_source_command *command)
{
    const struct base_bytes name = command->words[0];
    /* Each primary has its own copy of the functions, and the cluster has one. */
    if (base_word_is(name, "function"))
        return scope->primary == 0 ? ADMIN_SCOPE_TAKEN : ADMIN_SCOPE_IGNORED;
    /* Valkey and Redis send these when they move a whole slot at once. */
    if (base_word_is(name, "trimslots") || (base_word_is(name, "cluster") && command->count > 1 &&
                                            base_word_is(command->words[1], "syncslots")))
        return ADMIN_SCOPE_FOREIGN;
    if (base_word_is(name, "swapdb"))
        return swap_judge(scope, command);
    bool spans_databases = base_word_is(name, "flushall") || base_word_is(name, "cluster");
    return !spans_databases && admin_exclusions_have_database(scope->exclusions, scope->database)
               ? ADMIN_SCOPE_IGNORED
               : ADMIN_SCOPE_TAKEN;
}

enum admin_scope_verdict admin_scope_judge(const struct admin_scope *scope,
                                           const struct admin_source_command *command,
                                           struct base_bytes *ret_key)
{
    const struct keys keys = keys_of(command, scope->database);
    size_t excluded = 0;
    if (keys.count == 0)
        return keyless_judge(scope, command);
    *ret_key = key_name(command, &keys, 0);
    for (size_t i = 0; i < keys.count; i++) {
        const struct base_bytes name = key_name(command, &keys, i);
        if (admin_exclusions_have_key(scope->exclusions, keys.databases[i > 0], name))
            excluded++;
        else if (admin_scope_owner(scope->layout, name) != scope->primary)
            return ADMIN_SCOPE_FOREIGN;
        else if (excluded == i || name.size > ret_key->size)
            *ret_key = name;
    }
    return excluded == 0           ? ADMIN_SCOPE_TAKEN
           : excluded < keys.count ? ADMIN_SCOPE_MIXED
                                   : ADMIN_SCOPE_EXCLUDED;
}

/* ---- Suspects ---- */

bool admin_scope_may_be_undefined(struct base_bytes name)
{
    for (size_t i = 0; i < UNDEFINED_COUNT; i++) {
        if (base_word_is(name, undefined[i].name))
            return true;
    }
    return false;
}

static bool is_undefined(const struct admin_source_command *command, const struct keys *keys)
{
    for (const struct undefined *form = undefined; form < undefined + UNDEFINED_COUNT; form++) {
        if (!base_word_is(command->words[0], form->name) || keys->count < form->keys_min)
            continue;
        for (size_t i = 2; i < command->count; i++) {
            if (form->option == NULL || base_word_is(command->words[i], form->option))
                return true;
        }
    }
    return false;
}

/* A command with a database above 255 fails, so the casts here and below lose nothing that is stored. */
bool admin_scope_names_suspect(const struct admin_source_command *command, uint8_t database,
                               const struct admin_suspects *suspects)
{
    const struct keys keys = keys_of(command, database);
    for (size_t i = 0; i < keys.count; i++) {
        if (admin_suspects_have(suspects, (uint8_t)keys.databases[i > 0],
                                key_name(command, &keys, i)))
            return true;
    }
    return false;
}

void admin_scope_note_suspects(const struct admin_source_command *command, uint8_t database,
                               struct admin_suspects *suspects)
{
    /* Redis and torc each may end such a trim early, at different entries. */
    const bool may_end_early = admin_effect_trims_by_groups(command->words, command->count);
    if (suspects->size == 0 && !may_end_early && !admin_scope_may_be_undefined(command->words[0]))
        return;
    const struct keys keys = keys_of(command, database);
    if (base_word_is(command->words[0], "del") || base_word_is(command->words[0], "unlink")) {
        for (size_t i = 0; i < keys.count; i++)
            admin_suspects_remove(suspects, database, key_name(command, &keys, i));
        return;
    }
    /* A command with several keys may carry a difference from one key to the others. */
    bool may_differ = may_end_early || is_undefined(command, &keys) ||
                      (keys.count > 1 && admin_scope_names_suspect(command, database, suspects));
    for (size_t i = 0; i < keys.count && may_differ; i++) {
        if (strncmp(router_command_key_access(keys.row, command->words, command->count, i), "RO",
                    2) != 0)
            admin_suspects_add(suspects, (uint8_t)keys.databases[i > 0],
                               key_name(command, &keys, i));
    }
}
