#include "router/transaction/code/functions.h"

#include "lib/base/glob.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/rdb/library.h"
#include "router/command/handlers.h"
#include "router/command/key/dump.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"
#include "router/transaction/code/catalog.h"

/* The work of all top levels. A router runs them in one turn when it first needs the functions. */
enum { WORK_MAX = 20000000 };

static struct base_bytes name_of(const struct router_script *script)
{
    return base_builder_bytes(&router_script_library(script)->name);
}

/* Appends an error with a word in it. */
static bool refuse(struct base_builder *error, const char *before, struct base_bytes word,
                   const char *after)
{
    base_builder_text(error, before);
    base_builder_append(error, router_command_shown(word, word.size));
    base_builder_text(error, after);
    return false;
}

static void fail_word(const struct router_execution *execution, const char *before,
                      struct base_bytes word, const char *after)
{
    struct base_builder *error = &execution->batch->router->scratch;
    error->size = 0;
    (void)refuse(error, before, word, after);
    router_reply_error_bytes(execution->out, base_builder_bytes(error));
}

static void fail_arity(const struct router_execution *execution)
{
    fail_word(execution, "ERR unknown subcommand or wrong number of arguments for '",
              execution->statement->args[1], "'. Try FUNCTION HELP.");
}

const struct router_function *
router_function_find(struct router_batch *batch, struct base_bytes name, struct base_builder *error)
{
    const struct router_row *row = router_code_row_if_known(batch, BASE_KEY_FUNCTIONS);
    const struct router_libraries *libraries =
        row != NULL && row->written ? router_catalog_draft(batch->router, row->now.value)
                                    : router_catalog_libraries(batch->router);
    const struct router_function *function = router_libraries_function(libraries, name);
    if (function != NULL)
        return function;
    base_builder_text(error, "ERR Function not found");
    for (size_t i = 0; i < libraries->count; i++) {
        const struct base_builder *failure = &router_script_library(libraries->list[i])->failure;
        if (failure->size > 0) {
            (void)refuse(error, ". The library '", name_of(libraries->list[i]),
                         "' does not load: ");
            base_builder_append(error, base_builder_bytes(failure));
            break;
        }
    }
    return NULL;
}

/* ---- The row ---- */

static struct router_row *functions_row(struct router_batch *batch, enum router_depth depth)
{
    return router_code_row(batch, base_bytes_text(BASE_KEY_FUNCTIONS), depth);
}

/* Returns the stored libraries. NULL: the batch wants the row. */
static struct router_libraries *libraries_get(struct router_batch *batch)
{
    struct router_row *row = functions_row(batch, ROUTER_DEPTH_VALUE);
    if (batch->space.wanted != NULL)
        return NULL;
    row->observed |= !row->written;
    struct router_libraries *libraries = router_catalog_draft(batch->router, row->now.value);
    batch->space.copied += libraries->text_size;
    return libraries;
}

/* False: the error was appended. */
static bool libraries_put(struct router_batch *batch, const struct router_libraries *libraries,
                          struct base_builder *error)
{
    struct router_row *row = functions_row(batch, ROUTER_DEPTH_NONE);
    struct base_builder value = base_builder_empty(batch->router->allocator);
    router_libraries_write(libraries, &value);
    bool fits = value.size <= batch->limits.value_size_max;
    bool is_same = base_bytes_equal(base_builder_bytes(&value), row->now.value);
    if (!fits)
        base_builder_text(error, WIRE_REPLY(LARGE_LIBRARIES));
    else if (is_same)
        router_catalog_await(batch, row);
    else if (value.size == 0)
        router_workspace_erase(row);
    else
        (void)router_batch_run(
            batch, row, (struct wire_op){.type = WIRE_OP_PUT, .value = base_builder_bytes(&value)});
    batch->changes_code |= fits && !is_same;
    base_builder_fini(&value);
    return fits;
}

/* Cluster clients send each change to all masters, but the first router has made it for the whole cluster. */
static bool may_repeat(const struct router_execution *execution)
{
    return execution->batch->current->call->connection->is_on_cluster_port;
}

/* ---- Adding ---- */

/* Removes the library if it has the same text as `script`. */
static void remove_same(struct router_libraries *libraries, const struct router_script *script)
{
    struct base_bytes text = base_builder_bytes(&router_script_library(script)->text);
    for (size_t i = 0; i < libraries->count; i++) {
        if (base_bytes_equal(base_builder_bytes(&router_script_library(libraries->list[i])->text),
                             text)) {
            (void)router_libraries_remove(libraries, name_of(script));
            return;
        }
    }
}

/* False: the error was appended, and the set means nothing. */
static bool add(struct router_libraries *libraries, struct router_script *script,
                struct base_builder *error)
{
    const struct router_library *library = router_script_library(script);
    if (library->failure.size > 0) {
        base_builder_append(error, base_builder_bytes(&library->failure));
        return false;
    }
    if (router_libraries_have(libraries, name_of(script)))
        return refuse(error, "ERR Library ", name_of(script), " already exists");
    for (size_t i = 0; i < library->function_count; i++) {
        struct base_bytes name = base_builder_bytes(&library->functions[i].name);
        if (router_libraries_function(libraries, name) != NULL)
            return refuse(error, "ERR Function ", name, " already exists");
    }
    router_libraries_add(libraries, script);
    if (libraries->count <= RDB_LIBRARIES_MAX && libraries->text_size <= RDB_LIBRARIES_SIZE_MAX &&
        libraries->work <= WORK_MAX)
        return true;
    base_builder_text(error, WIRE_REPLY(MANY_FUNCTIONS));
    return false;
}

void router_function_load(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct base_builder *error = &batch->router->scratch;
    for (size_t i = 2; i + 1 < statement->arg_count; i++) {
        if (!base_word_is(statement->args[i], "REPLACE")) {
            fail_word(execution, "ERR Unknown option given: ", statement->args[i], "");
            return;
        }
    }
    batch->router->scratch.size = 0;
    struct router_libraries *libraries = libraries_get(batch);
    if (libraries == NULL)
        return;
    router_scripts_set_version(batch->router->command_state->scripts,
                               router_redis_version(batch->router));
    struct router_script *script = router_scripts_load_library(
        batch->router->command_state->scripts, statement->args[statement->arg_count - 1]);
    batch->space.copied += router_script_library(script)->work;
    if (statement->arg_count > 3)
        (void)router_libraries_remove(libraries, name_of(script));
    else if (may_repeat(execution))
        remove_same(libraries, script);
    if (router_script_library(script)->failure.size == 0 &&
        router_libraries_have(libraries, name_of(script))) {
        fail_word(execution, "ERR Library '", name_of(script), "' already exists");
    } else if (add(libraries, script, error) && libraries_put(batch, libraries, error)) {
        router_batch_note_write(batch, true /* adds */);
        router_reply_bulk(execution->out, name_of(script));
    } else {
        router_reply_error_bytes(execution->out, base_builder_bytes(error));
    }
    router_script_release(script);
}

/* False: the error is in router->scratch. */
static bool payload_read(struct router *router, struct base_bytes payload,
                         struct router_libraries *libraries)
{
    struct base_bytes content;
    if (!router_dump_unseal(payload, &content)) {
        base_builder_text(&router->scratch, "ERR DUMP payload version or checksum are wrong");
        return false;
    }
    struct rdb_input input = rdb_libraries_input(content);
    struct base_builder text = base_builder_empty(router->allocator);
    bool good = true;
    router_scripts_set_version(router->command_state->scripts, router_redis_version(router));
    while (good && rdb_library_next(&input, &text)) {
        struct router_script *script =
            router_scripts_load_library(router->command_state->scripts, base_builder_bytes(&text));
        good = add(libraries, script, &router->scratch);
        router_script_release(script);
    }
    base_builder_fini(&text);
    if (!rdb_input_is_ok(&input))
        base_builder_text(&router->scratch, input.status == RDB_TOO_LARGE
                                                ? "ERR the payload has more than 8 MiB of code"
                                                : "ERR given type is not a function");
    return good && rdb_input_is_ok(&input);
}

void router_function_restore(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct base_builder *error = &batch->router->scratch;
    struct base_bytes policy =
        statement->arg_count > 3 ? statement->args[3] : base_bytes_text("APPEND");
    bool flushes = base_word_is(policy, "FLUSH"), replaces = base_word_is(policy, "REPLACE");
    if (statement->arg_count > 4) {
        fail_arity(execution);
        return;
    }
    if (!flushes && !replaces && !base_word_is(policy, "APPEND")) {
        router_reply_error(execution->out, "ERR Wrong restore policy given, value should be either "
                                           "FLUSH, APPEND or REPLACE.");
        return;
    }
    batch->router->scratch.size = 0;
    struct router_libraries *libraries = libraries_get(batch);
    if (libraries == NULL)
        return;
    struct router_libraries given = router_libraries_empty(batch->router->allocator);
    bool good = payload_read(batch->router, statement->args[2], &given);
    batch->space.copied += given.text_size + given.work;
    if (flushes)
        router_libraries_clear(libraries);
    for (size_t i = 0; i < given.count && replaces; i++)
        (void)router_libraries_remove(libraries, name_of(given.list[i]));
    for (size_t i = 0; i < given.count && may_repeat(execution); i++)
        remove_same(libraries, given.list[i]);
    for (size_t i = 0; i < given.count && good; i++)
        good = add(libraries, given.list[i], error);
    if (good && libraries_put(batch, libraries, error)) {
        router_batch_note_write(batch, true /* adds */);
        router_reply_simple(execution->out, "OK");
    } else {
        router_reply_error_bytes(execution->out, base_builder_bytes(error));
    }
    router_libraries_clear(&given);
}

/* ---- Deleting ---- */

void router_function_delete(const struct router_execution *execution)
{
    struct base_builder *error = &execution->batch->router->scratch;
    struct router_libraries *libraries = libraries_get(execution->batch);
    error->size = 0;
    if (libraries == NULL)
        return;
    if (!router_libraries_remove(libraries, execution->statement->args[2]) &&
        !may_repeat(execution))
        router_reply_error(execution->out, "ERR Library not found");
    else if (libraries_put(execution->batch, libraries, error))
        router_reply_simple(execution->out, "OK");
    else
        router_reply_error_bytes(execution->out, base_builder_bytes(error));
}

void router_function_flush(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    if (statement->arg_count > 3) {
        fail_arity(execution);
        return;
    }
    if (statement->arg_count == 3 && !base_word_is(statement->args[2], "SYNC") &&
        !base_word_is(statement->args[2], "ASYNC")) {
        router_reply_error(execution->out, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
        return;
    }
    struct router_row *row = functions_row(batch, ROUTER_DEPTH_STAT);
    if (batch->space.wanted != NULL)
        return;
    row->observed |= !row->written;
    batch->changes_code |= row->now.live;
    if (row->now.live)
        router_workspace_erase(row);
    else
        router_catalog_await(batch, row);
    router_reply_simple(execution->out, "OK");
}

/* ---- Reading ---- */

void router_function_dump(const struct router_execution *execution)
{
    const struct router_libraries *libraries = libraries_get(execution->batch);
    struct base_builder payload = base_builder_empty(execution->batch->router->allocator);
    if (libraries == NULL)
        return;
    router_libraries_write(libraries, &payload);
    router_dump_seal(&payload);
    router_reply_bulk(execution->out, base_builder_bytes(&payload));
    base_builder_fini(&payload);
}

static void function_describe(const struct router_execution *execution,
                              const struct router_function *function)
{
    struct base_builder *out = execution->out;
    size_t flag_count = 0;
    router_reply_map(out, execution->protocol, 3);
    router_reply_bulk_text(out, "name");
    router_reply_bulk(out, base_builder_bytes(&function->name));
    router_reply_bulk_text(out, "description");
    if (function->has_description)
        router_reply_bulk(out, base_builder_bytes(&function->description));
    else
        router_reply_null(out, execution->protocol);
    for (unsigned i = 0; i < ROUTER_FUNCTION_FLAG_COUNT; i++)
        flag_count += function->flags >> i & 1;
    router_reply_bulk_text(out, "flags");
    router_reply_set(out, execution->protocol, flag_count);
    for (unsigned i = 0; i < ROUTER_FUNCTION_FLAG_COUNT; i++) {
        if ((function->flags >> i & 1) != 0)
            router_reply_simple(out, router_function_flag_name(i));
    }
}

static void library_describe(const struct router_execution *execution,
                             const struct router_library *library, bool with_code)
{
    struct base_builder *out = execution->out;
    router_reply_map(out, execution->protocol, with_code ? 4 : 3);
    router_reply_bulk_text(out, "library_name");
    router_reply_bulk(out, base_builder_bytes(&library->name));
    router_reply_bulk_text(out, "engine");
    router_reply_bulk_text(out, "LUA");
    router_reply_bulk_text(out, "functions");
    router_reply_array(out, library->function_count);
    for (size_t i = 0; i < library->function_count; i++)
        function_describe(execution, &library->functions[i]);
    if (with_code) {
        router_reply_bulk_text(out, "library_code");
        router_reply_bulk(out, base_builder_bytes(&library->text));
    }
}

/* `pattern` NULL: all libraries match. */
static bool matches(const struct base_bytes *pattern, const struct router_script *script)
{
    return pattern == NULL || base_glob_match_nocase(*pattern, name_of(script));
}

void router_function_list(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    const struct base_bytes *pattern = NULL;
    bool with_code = false;
    for (size_t i = 2; i < statement->arg_count; i++) {
        if (!with_code && base_word_is(statement->args[i], "WITHCODE")) {
            with_code = true;
        } else if (pattern != NULL || !base_word_is(statement->args[i], "LIBRARYNAME")) {
            fail_word(execution, "ERR Unknown argument ", statement->args[i], "");
            return;
        } else if (++i == statement->arg_count) {
            router_reply_error(execution->out, "ERR library name argument was not given");
            return;
        } else {
            pattern = &statement->args[i];
        }
    }
    const struct router_libraries *libraries = libraries_get(execution->batch);
    size_t count = 0;
    if (libraries == NULL)
        return;
    for (size_t i = 0; i < libraries->count; i++)
        count += matches(pattern, libraries->list[i]);
    router_reply_array(execution->out, count);
    for (size_t i = 0; i < libraries->count; i++) {
        if (matches(pattern, libraries->list[i]))
            library_describe(execution, router_script_library(libraries->list[i]), with_code);
    }
}

static void running_describe(const struct router_execution *execution)
{
    const struct router *router = execution->batch->router;
    const struct router_transaction *at = router_transactions_of(router)->first;
    struct base_builder *out = execution->out;
    while (at != NULL && (!router_transaction_runs_for_long(at) ||
                          router_script_library(at->batch->eval.script) == NULL))
        at = at->next;
    if (at == NULL) {
        router_reply_null(out, execution->protocol);
        return;
    }
    const struct router_eval *eval = &at->batch->eval;
    router_reply_map(out, execution->protocol, 3);
    router_reply_bulk_text(out, "name");
    router_reply_bulk(out, eval->statement->args[1]);
    router_reply_bulk_text(out, "command");
    router_reply_array(out, eval->statement->arg_count);
    for (size_t i = 0; i < eval->statement->arg_count; i++)
        router_reply_bulk(out, eval->statement->args[i]);
    router_reply_bulk_text(out, "duration_ms");
    router_reply_integer(out, (int64_t)((router->now_us - eval->began_us) / 1000));
}

void router_function_stats(const struct router_execution *execution)
{
    const struct router_libraries *libraries = libraries_get(execution->batch);
    struct base_builder *out = execution->out;
    if (libraries == NULL)
        return;
    router_reply_map(out, execution->protocol, 2);
    router_reply_bulk_text(out, "running_script");
    running_describe(execution);
    router_reply_bulk_text(out, "engines");
    router_reply_map(out, execution->protocol, 1);
    router_reply_bulk_text(out, "LUA");
    router_reply_map(out, execution->protocol, 2);
    router_reply_bulk_text(out, "libraries_count");
    router_reply_integer(out, (int64_t)libraries->count);
    router_reply_bulk_text(out, "functions_count");
    router_reply_integer(out, (int64_t)libraries->functions.count);
}
