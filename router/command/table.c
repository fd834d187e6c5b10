/*
 * router/command/table -- the table of commands, and the search for the row that the words of a
 * client name.
 */
#include "router/command/command.h"

#include <string.h>

#include "base/assert.h"
#include "router/command/handlers.h"
#include "router/resp/number.h"
#include "router/resp/word.h"

enum {
    WRITE = ROUTER_FLAG_WRITE,
    READONLY = ROUTER_FLAG_READONLY,
    DENYOOM = ROUTER_FLAG_DENYOOM,
    ADMIN = ROUTER_FLAG_ADMIN,
    PUBSUB = ROUTER_FLAG_PUBSUB,
    LOADING = ROUTER_FLAG_LOADING,
    STALE = ROUTER_FLAG_STALE,
    FAST = ROUTER_FLAG_FAST,
    NO_AUTH = ROUTER_FLAG_NO_AUTH,
    NOSCRIPT = ROUTER_FLAG_NOSCRIPT,
    NO_ASYNC_LOADING = ROUTER_FLAG_NO_ASYNC_LOADING,
    NO_MULTI = ROUTER_FLAG_NO_MULTI,
    ALLOW_BUSY = ROUTER_FLAG_ALLOW_BUSY,
    NOT_QUEUED = ROUTER_FLAG_NOT_QUEUED,
    AFTER_COMMIT = ROUTER_FLAG_AFTER_COMMIT,
    REPEATABLE = ROUTER_FLAG_REPEATABLE,
    MAY_WRITE = ROUTER_FLAG_MAY_WRITE,
    WHILE_PAUSED = ROUTER_FLAG_WHILE_PAUSED,
    SETS_REPLIES = ROUTER_FLAG_SETS_REPLIES,
    NO_KEYSPACE = ROUTER_FLAG_NO_KEYSPACE,
};

/* NOLINTBEGIN(bugprone-macro-parentheses): initializers cannot stand in parentheses. */
#define KEY(function)                .plan = function
#define ATOMIC(function)             .atomic = function
#define SCRIPT(how)                  .script = how
#define OWN(function)                .begin = function
#define COMPUTED(name)               .computation = &name
#define ALL_KEYS(name)               .walk = &name
#define LOCAL(function)              .local = function
#define REFUSED(text)                .refusal = text
#define CONTAINER                    .refusal = NULL
#define KEYS(first, last, step)      .first_key = first, .last_key = last, .key_step = step
#define COMMAND(title, handler, ...) {.name = title, handler, __VA_ARGS__},
/* NOLINTEND(bugprone-macro-parentheses) */

/* Sorted by name, for binary search, with subcommands behind their container. A test checks the
 * order. */
static const struct router_command commands[] = {
#include "router/command/commands.def"
};

enum { COMMAND_COUNT = sizeof(commands) / sizeof(commands[0]) };

size_t router_command_count(void)
{
    return COMMAND_COUNT;
}

const struct router_command *router_command_at(size_t place)
{
    TORC_ASSERT(place < COMMAND_COUNT);
    return &commands[place];
}

size_t router_command_place(const struct router_command *command)
{
    return (size_t)(command - commands);
}

/* ---- By name ---- */

static int lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte;
}

/* Below 0 when `name` (case ignored) comes before a row's name, 0 when it is the same. */
static int name_compare(struct base_bytes name, const char *row)
{
    for (size_t i = 0; i < name.size; i++) {
        int order = lower(name.data[i]) - (uint8_t)row[i];
        if (row[i] == '\0')
            return 1;
        if (order != 0)
            return order;
    }
    return row[name.size] == '\0' ? 0 : -1;
}

const struct router_command *router_command_find(struct base_bytes name)
{
    size_t low = 0, high = COMMAND_COUNT;
    while (low < high) {
        size_t middle = (low + high) / 2;
        int order = name_compare(name, commands[middle].name);
        if (order == 0)
            return memchr(name.data, '|', name.size) == NULL ? &commands[middle] : NULL;
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

const struct router_command *router_command_find_full(struct base_bytes name)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (router_word_is(name, commands[i].name))
            return &commands[i];
    }
    return NULL;
}

/* ---- Subcommands ---- */

/* "id" of "client|id"; NULL: the row at `place` is no subcommand of the container. */
static const char *sub_name(const struct router_command *container, size_t place)
{
    const char *name = container->name;
    const char *other = place < COMMAND_COUNT ? commands[place].name : "";
    for (; *name != '\0' && *name == *other; name++)
        other++;
    return *name == '\0' && *other == '|' ? other + 1 : NULL;
}

size_t router_command_sub_count(const struct router_command *command)
{
    size_t first = router_command_place(command) + 1, count = 0;
    while (sub_name(command, first + count) != NULL)
        count++;
    return count;
}

bool router_command_is_container(const struct router_command *command)
{
    return sub_name(command, router_command_place(command) + 1) != NULL;
}

static const struct router_command *find_sub(const struct router_command *container,
                                             struct base_bytes name)
{
    const char *sub;
    for (size_t i = router_command_place(container) + 1; (sub = sub_name(container, i)) != NULL;
         i++) {
        if (router_word_is(name, sub))
            return &commands[i];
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
    size_t last = command->last_key < 0 ? arg_count - 1 : (size_t)command->last_key;
    return last < first ? 0 : (last - first) / (size_t)command->key_step + 1;
}

struct router_key_words router_command_keys(const struct router_command *command,
                                            const struct base_bytes *args, size_t arg_count)
{
    int64_t count;
    if (command->script == ROUTER_NO_SCRIPT)
        return (struct router_key_words){(size_t)command->first_key,
                                         router_command_key_count(command, arg_count),
                                         (size_t)command->key_step};
    bool valid = router_number_read(args[2], &count) && (uint64_t)count <= arg_count - 3;
    return (struct router_key_words){.first = 3, .count = valid ? (size_t)count : 0, .step = 1};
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

const struct router_command *router_command_find_words(const struct base_bytes *args,
                                                       size_t arg_count, struct base_builder *error)
{
    TORC_ASSERT(arg_count > 0);
    const struct router_command *command = router_command_find(args[0]);
    if (command == NULL) {
        error_unknown(args, arg_count, error);
        return NULL;
    }
    if (arg_count == 1 || !router_command_is_container(command))
        return command;
    const struct router_command *sub = find_sub(command, args[1]);
    if (sub == NULL)
        error_unknown_sub(command, args[1], error);
    return sub;
}
