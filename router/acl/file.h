/*
 * router/acl/file -- reads an ACL file of Redis: a line "user NAME RULE..." for each user. Empty lines, and lines
 * that begin with #, mean nothing. Lines end with LF (lib/base/text.h).
 */
#ifndef TORC_ROUTER_ACL_FILE_H
#define TORC_ROUTER_ACL_FILE_H

#include "router/acl/user.h"

enum { ACL_FILE_USERS_MAX = 1024 };

struct acl_file { /* All zero: empty. Both lists are in the order of the lines. */
    struct acl_list names;
    struct acl_list texts; /* As they are stored, but without "born". */
};

/* Uses the allocator of `error`. False: the first wrong line and its flaw were appended to `error`. Clear the
 * file in both cases. */
bool acl_file_read(struct base_bytes text, struct acl_file *ret_file, struct base_builder *error);
void acl_file_clear(const struct base_allocator *allocator, struct acl_file *file);

#endif /* TORC_ROUTER_ACL_FILE_H */
