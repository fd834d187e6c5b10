/*
 * router/command/table -- finds the row that the words of a client name, and the keys among
 * these words.
 */
#include "lib/base/word.h"
#include "router/command/command.h"

#include <string.h>

#include "lib/base/assert.h"
#include "router/command/absent.h"

/* ---- By name ---- */

static int lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte;
}

/* Below 0 when `name` (case ignored) comes before a row's name, 0 when it is the same. A bar
 * counts as the end of the row's name, so COMMANDLOG follows all subcommands of COMMAND, and no name finds
 * a subcommand. */
static int name_compare(struct base_bytes name, const char *row)
{
    for (size_t i = 0; i < name.size; i++) {
        int order = lower(name.data[i]) - (uint8_t)row[i];
        if (row[i] == '\0' || row[i] == '|')
            return 1;
        if (order != 0)
            return order;
    }
    return row[name.size] == '\0' ? 0 : -1;
}

const struct router_command *router_command_find(const struct router_command_table *table,
                                                 struct base_bytes name)
{
    size_t low = 0, high = table->count;
    if (name.size == 0)
        return NULL;
    int initial = lower(name.data[0]); /* It decides most comparisons. */
    while (low < high) {
        size_t middle = (low + high) / 2;
        const char *row = table->rows[middle].name;
        int order =
            initial != (uint8_t)row[0] ? initial - (uint8_t)row[0] : name_compare(name, row);
        if (order == 0)
            return &table->rows[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

const struct router_command *router_command_find_full(const struct router_command_table *table,
                                                      struct base_bytes name)
{
    for (size_t i = 0; i < table->count; i++) {
        if (base_word_is(name, table->rows[i].name))
            return &table->rows[i];
    }
    return NULL;
}

/* ---- Subcommands ---- */

/* "id" of "client|id"; NULL: `row` is no subcommand of the container. */
static const char *sub_name(const struct router_command *container,
                            const struct router_command *row)
{
    const char *name = container->name, *other = row->name;
    for (; *name != '\0' && *name == *other; name++)
        other++;
    return *name == '\0' && *other == '|' ? other + 1 : NULL;
}

size_t router_command_sub_count(const struct router_command *command)
{
    size_t count = 0;
    while (sub_name(command, command + 1 + count) != NULL)
        count++;
    return count;
}

bool router_command_is_container(const struct router_command *command)
{
    return sub_name(command, command + 1) != NULL;
}

static const struct router_command *find_sub(const struct router_command *container,
                                             struct base_bytes name)
{
    const char *sub;
    for (const struct router_command *row = container + 1; (sub = sub_name(container, row)) != NULL;
         row++) {
        if (base_word_is(name, sub))
            return row;
    }
    return NULL;
}

/* ---- By the words of a command ---- */

bool router_command_arity_fits(const struct router_command *command, size_t arg_count)
{
    if (command->arity > 0)
        return arg_count == (size_t)command->arity;
    return arg_count >= (size_t)-command->arity;
}

size_t router_command_key_count(const struct router_command *command, size_t arg_count)
{
    if (command->first_key == 0)
        return 0;
    size_t first = (size_t)command->first_key;
    size_t last =
        command->last_key < 0 ? arg_count - (size_t)-command->last_key : (size_t)command->last_key;
    return last < first ? 0 : (last - first) / (size_t)command->key_step + 1;
}

struct router_key_words router_command_keys(const struct router_command *command,
                                            const struct base_bytes *args, size_t arg_count)
{
    if (command->keys_of != NULL)
        return command->keys_of(args, arg_count);
    if (command->script != ROUTER_NO_SCRIPT)
        return router_keys_counted_later(args, arg_count);
    return (struct router_key_words){(size_t)command->first_key,
                                     router_command_key_count(command, arg_count),
                                     (size_t)command->key_step, 0 /* gap */};
}

const char *router_command_key_access(const struct router_command *command,
                                      const struct base_bytes *args, size_t arg_count, size_t key)
{
    if (key > 0 && command->second_key_access != NULL)
        return command->second_key_access;
    if (command->key_access_of != NULL)
        return command->key_access_of(args, arg_count, key);
    if (command->key_access != NULL)
        return command->key_access;
    return (command->flags & ROUTER_FLAG_WRITE) != 0 ? "RW access update" : "RO access";
}

struct base_bytes router_command_shown(struct base_bytes word, size_t max)
{
    if (word.size > max)
        word.size = max;
    const uint8_t *zero = word.size > 0 ? memchr(word.data, '\0', word.size) : NULL;
    if (zero != NULL)
        word.size = (size_t)(zero - word.data);
    return word;
}

static void error_unknown(const struct base_bytes *args, size_t arg_count,
                          struct base_builder *error)
{
    enum { SHOWN_MAX = 128 };
    base_builder_text(error, "ERR unknown command '");
    base_builder_append(error, router_command_shown(args[0], SHOWN_MAX));
    base_builder_text(error, "', with args beginning with: ");
    size_t start = error->size;
    for (size_t i = 1; i < arg_count && error->size - start < SHOWN_MAX; i++) {
        struct base_bytes word = router_command_shown(args[i], SHOWN_MAX - (error->size - start));
        base_builder_text(error, "'");
        base_builder_append(error, word);
        base_builder_text(error, "' ");
    }
}

static void error_unknown_sub(const struct router_command *container, struct base_bytes name,
                              struct base_builder *error)
{
    base_builder_text(error, "ERR unknown subcommand '");
    base_builder_append(error, router_command_shown(name, 128));
    base_builder_text(error, "'. Try ");
    for (const char *at = container->name; *at != '\0'; at++) {
        char upper = (char)(*at - 'a' + 'A');
        base_builder_append(error, base_bytes_of(&upper, 1));
    }
    base_builder_text(error, " HELP.");
}

const struct router_command *router_command_find_words(const struct router_command_table *table,
                                                       const struct base_bytes *args,
                                                       size_t arg_count, struct base_builder *error)
{
    TORC_ASSERT(arg_count > 0);
    const struct router_command *command = router_command_find(table, args[0]);
    if (command == NULL) {
        if (!router_absent_error(args, arg_count, error))
            error_unknown(args, arg_count, error);
        return NULL;
    }
    /* Commands on keys are the most frequent, and have no subcommands. */
    if (command->plan != NULL || arg_count == 1 || !router_command_is_container(command))
        return command;
    const struct router_command *sub = find_sub(command, args[1]);
    if (sub == NULL && !router_absent_error(args, arg_count, error))
        error_unknown_sub(command, args[1], error);
    return sub;
}
