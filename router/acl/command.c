#include "router/acl/command.h"

#include <stdint.h>

#include "router/acl/words.h"
#include "lib/base/assert.h"
#include "lib/base/search.h"

static const char *const categories[ACL_CATEGORY_COUNT] = {
    "keyspace", "read",   "write",       "set",       "sortedset",  "list",        "hash",
    "string",   "bitmap", "hyperloglog", "geo",       "stream",     "pubsub",      "admin",
    "fast",     "slow",   "blocking",    "dangerous", "connection", "transaction", "scripting",
};

enum { /* The bits of these categories. */
       KEYSPACE = 1 << 0,
       READ = 1 << 1,
       WRITE = 1 << 2,
       SET = 1 << 3,
       SORTEDSET = 1 << 4,
       LIST = 1 << 5,
       HASH = 1 << 6,
       STRING = 1 << 7,
       BITMAP = 1 << 8,
       HYPERLOGLOG = 1 << 9,
       GEO = 1 << 10,
       STREAM = 1 << 11,
       PUBSUB = 1 << 12,
       ADMIN = 1 << 13,
       FAST = 1 << 14,
       SLOW = 1 << 15,
       BLOCKING = 1 << 16,
       DANGEROUS = 1 << 17,
       CONNECTION = 1 << 18,
       TRANSACTION = 1 << 19,
       SCRIPTING = 1 << 20,
};

static const struct {
    const char *name;
    uint32_t categories;
} commands[ACL_COMMAND_COUNT] = {
#define COMMAND(name, categories) {name, categories},
#include "router/acl/commands.def"
#undef COMMAND
};

/* The bar sorts before all other bytes, so that subcommands follow their container. */
static int rank_of(uint8_t byte)
{
    return byte == '|' ? -1 : acl_lower(byte);
}

static bool is_before(const char *row, struct base_bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        if (row[i] == '\0')
            return true;
        if (rank_of((uint8_t)row[i]) != rank_of(name.data[i]))
            return rank_of((uint8_t)row[i]) < rank_of(name.data[i]);
    }
    return false;
}

size_t acl_command_find(struct base_bytes name)
{
    size_t at = BASE_LOWER_BOUND(i, ACL_COMMAND_COUNT, is_before(commands[i].name, name));
    return at < ACL_COMMAND_COUNT && acl_word_is(name, commands[at].name) ? at : ACL_COMMAND_COUNT;
}

const char *acl_command_name(size_t command)
{
    TORC_ASSERT(command < ACL_COMMAND_COUNT);
    return commands[command].name;
}

size_t acl_command_sub_count(size_t command)
{
    const char *name = acl_command_name(command);
    size_t size = strlen(name), next = command + 1;
    while (next < ACL_COMMAND_COUNT && strncmp(commands[next].name, name, size) == 0 &&
           commands[next].name[size] == '|')
        next++;
    return next - command - 1;
}

bool acl_command_is_in(size_t command, size_t category)
{
    TORC_ASSERT(command < ACL_COMMAND_COUNT && category < ACL_CATEGORY_COUNT);
    return (commands[command].categories >> category & 1) != 0;
}

bool acl_command_uses_data(size_t command)
{
    TORC_ASSERT(command < ACL_COMMAND_COUNT);
    return (commands[command].categories & (KEYSPACE | READ | WRITE)) != 0;
}

size_t acl_category_find(struct base_bytes name)
{
    size_t category = 0;
    while (category < ACL_CATEGORY_COUNT && !acl_word_is(name, categories[category]))
        category++;
    return category;
}

const char *acl_category_name(size_t category)
{
    TORC_ASSERT(category < ACL_CATEGORY_COUNT);
    return categories[category];
}
