#include "router/dispatch/commands.h"

#include "router/command/handlers.h"
#include "router/command/key/plan.h"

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
    BLOCKING = ROUTER_FLAG_BLOCKING,
    MOVABLE_KEYS = ROUTER_FLAG_MOVABLE_KEYS,
    NOT_QUEUED = ROUTER_FLAG_NOT_QUEUED,
    AFTER_COMMIT = ROUTER_FLAG_AFTER_COMMIT,
    BATCHED = ROUTER_FLAG_BATCHED,
    MAY_WRITE = ROUTER_FLAG_MAY_WRITE,
    DROPS_CODE = ROUTER_FLAG_DROPS_CODE,
    ALL_ROUTERS = ROUTER_FLAG_ALL_ROUTERS,
    WHILE_PAUSED = ROUTER_FLAG_WHILE_PAUSED,
    SETS_REPLIES = ROUTER_FLAG_SETS_REPLIES,
    LOGS_IN = ROUTER_FLAG_LOGS_IN,
    MAY_LOG_IN = ROUTER_FLAG_MAY_LOG_IN,
    CONFIGURES = ROUTER_FLAG_CONFIGURES,
};

/* NOLINTBEGIN(bugprone-macro-parentheses): initializers cannot stand in parentheses. */
#define KEY(function)                .plan = function
#define OPERATION(which, function)   .plan = router_plan_of_row, .op.type = which, .reply = function
#define CALL(name)                   .plan = router_plan_call, .collection = COLLECTION_##name
#define COLLECTION(name)             .collection = COLLECTION_##name
#define ATOMIC(function)             .atomic = function
#define SCRIPT(how)                  .script = how
#define CODE(function)               .code = function
#define OWN(function)                .begin = function
#define COMPUTED(name)               .computation = &name
#define ALL_KEYS(name)               .walk = &name
#define LOCAL(function)              .local = function
#define REFUSED(text)                .refusal = text
#define CONTAINER                    .refusal = NULL
#define KEYS(first, last, step)      .first_key = first, .last_key = last, .key_step = step
#define COMMAND(title, handler, ...) {.name = title, handler, __VA_ARGS__},
/* NOLINTEND(bugprone-macro-parentheses) */

static const struct router_command rows[] = {
#include "router/command/commands.def"
    {.name = ""},
};

const struct router_command_table router_commands = {rows, sizeof(rows) / sizeof(rows[0]) - 1};
