/*
 * router/command/handlers -- declares the functions and structs to which the rows of the table
 * point. The declarations are made from the rows, so a new command needs none.
 */
#ifndef TORC_ROUTER_COMMAND_HANDLERS_H
#define TORC_ROUTER_COMMAND_HANDLERS_H

#include "router/command/command.h"

#define KEY(function)               router_plan_function function
#define OPERATION(which, function)  router_key_reply function
#define CALL(name)                  router_plan_function router_plan_call
#define COLLECTION(name)            struct router_command
#define ATOMIC(function)            router_atomic_function function
#define SCRIPT(how)                 struct router_command
#define CODE(function)              router_atomic_function function
#define OWN(function)               router_begin_function function
#define COMPUTED(name)              extern const struct router_computation name
#define ALL_KEYS(name)              extern const struct router_walk_type name
#define LOCAL(function)             router_local_function function
#define REFUSED(text)               struct router_command
#define CONTAINER                   struct router_command
#define COMMAND(name, handler, ...) handler;
#include "router/command/commands.def"
#undef KEY
#undef OPERATION
#undef CALL
#undef COLLECTION
#undef ATOMIC
#undef SCRIPT
#undef CODE
#undef OWN
#undef COMPUTED
#undef ALL_KEYS
#undef LOCAL
#undef REFUSED
#undef CONTAINER
#undef COMMAND

/* Further functions that only some rows have. */

/* INFO: counts keys before it replies, when the last count is too old. */
extern const struct router_walk_type router_info_count;

/* For the cluster port. The first also answers SENTINEL, which has no row. */
router_local_function router_cluster_command, router_local_ok;

router_atomic_function router_atomic_dump, router_atomic_restore;
bool router_dump_needs_atomic(const struct base_bytes *args);
bool router_restore_needs_atomic(const struct base_bytes *args);

const char *router_bitfield_key_access(const struct base_bytes *args, size_t arg_count, size_t key);
const char *router_bitop_key_access(const struct base_bytes *args, size_t arg_count, size_t key);
const char *router_set_key_access(const struct base_bytes *args, size_t arg_count, size_t key);

void router_acl_hide_passwords(struct base_bytes *args, size_t arg_count);
void router_config_hide_passwords(struct base_bytes *args, size_t arg_count);
void router_auth_hide_passwords(struct base_bytes *args, size_t arg_count);
void router_hello_hide_passwords(struct base_bytes *args, size_t arg_count);

#endif /* TORC_ROUTER_COMMAND_HANDLERS_H */
