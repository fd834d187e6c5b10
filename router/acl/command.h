/*
 * router/acl/command -- the commands and categories that rules can name (commands.def).
 *
 * A command's number is its place in that list. Numbers change between versions, so nothing stores them.
 */
#ifndef TORC_ROUTER_ACL_COMMAND_H
#define TORC_ROUTER_ACL_COMMAND_H

#include <stddef.h>

#include "lib/base/bytes.h"

enum {
    ACL_COMMAND_COUNT = 0
/* NOLINTNEXTLINE(bugprone-macro-parentheses): each row adds a term to the sum. */
#define COMMAND(name, categories) +1
#include "router/acl/commands.def"
#undef COMMAND
    ,
    ACL_CATEGORY_COUNT = 21,
};

/* Finds "get" or "client|id", in any case. ACL_COMMAND_COUNT: there is none. */
size_t acl_command_find(struct base_bytes name);
const char *acl_command_name(size_t command);
/* How many subcommands it has. Their numbers follow its own. */
size_t acl_command_sub_count(size_t command);
bool acl_command_is_in(size_t command, size_t category);
/* Whether it is in one of the categories keyspace, read and write. */
bool acl_command_uses_data(size_t command);

/* Finds a category by its name without @, in any case. ACL_CATEGORY_COUNT: there is none. */
size_t acl_category_find(struct base_bytes name);
const char *acl_category_name(size_t category);

#endif /* TORC_ROUTER_ACL_COMMAND_H */
