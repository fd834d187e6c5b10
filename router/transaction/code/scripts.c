#include "router/transaction/code/scripts.h"

#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"
#include "router/transaction/code/catalog.h"

/* So many loaded scripts have no expiry. SCRIPT FLUSH deletes them in one transaction. */
enum { LOADED_MAX = 1024 };

static struct router_scripts *cache_of(const struct router_batch *batch)
{
    return batch->router->command_state->scripts;
}

/* The batch may have read a newer generation than the last check, or have flushed. */
static uint64_t generation_of(const struct router_batch *batch)
{
    const struct router_row *row = router_code_row_if_known(batch, ROUTER_ROW_GENERATION);
    return row != NULL ? router_code_generation(row->now.value)
                       : router_catalog_generation(batch->router);
}

static struct router_row *generation_row(struct router_batch *batch)
{
    return router_code_row(batch, base_bytes_text(ROUTER_ROW_GENERATION), ROUTER_DEPTH_VALUE);
}

/* ---- Finding ---- */

static struct router_script *compile(struct router_batch *batch, struct base_bytes text,
                                     struct base_builder *error)
{
    struct router_script *script = router_scripts_load(cache_of(batch), text, error);
    struct router_script_note *note = script != NULL ? router_script_note(script) : NULL;
    uint64_t generation = generation_of(batch);
    if (note != NULL && (note->generation < generation || note->is_in_doubt)) {
        note->generation = generation;
        note->is_in_doubt = false;
        note->store_at_us = 0;
    }
    return script;
}

struct router_script *router_script_by_text(struct router_batch *batch, struct base_bytes text,
                                            struct base_builder *error)
{
    struct router_script *script = compile(batch, text, error);
    if (script != NULL && router_courier_map(batch->router->courier) != NULL)
        router_catalog_store(batch, script, text);
    return script;
}

static struct router_script *cached(const struct router_batch *batch, struct base_bytes sha)
{
    struct router_script *script = router_scripts_find(cache_of(batch), sha);
    const struct router_script_note *note = script != NULL ? router_script_note(script) : NULL;
    if (note == NULL || (note->generation >= generation_of(batch) && !note->is_in_doubt))
        return script;
    router_script_release(script);
    return NULL;
}

/* Wants the row and the generation. NULL: the word is no SHA-1. */
static struct router_row *script_row(struct router_batch *batch, struct base_bytes sha)
{
    uint8_t name[ROUTER_SCRIPT_SHA_SIZE];
    if (sha.size != sizeof(name))
        return NULL;
    for (size_t i = 0; i < sizeof(name); i++) {
        name[i] = sha.data[i] >= 'A' && sha.data[i] <= 'F' ? sha.data[i] | 0x20 : sha.data[i];
        if ((name[i] < '0' || name[i] > '9') && (name[i] < 'a' || name[i] > 'f'))
            return NULL;
    }
    (void)generation_row(batch);
    return router_code_row(batch, base_bytes_of(name, sizeof(name)), ROUTER_DEPTH_VALUE);
}

static bool has_script(const struct router_batch *batch, const struct router_row *row)
{
    return row != NULL && row->now.value.size >= ROUTER_GENERATION_SIZE &&
           router_code_generation(row->now.value) >= generation_of(batch);
}

/* A SHA-1 names one text for ever, so the commit need not check the row. */
static struct router_script *fetched(struct router_batch *batch, struct base_bytes sha)
{
    const struct router_row *row = script_row(batch, sha);
    if (batch->space.wanted != NULL || !has_script(batch, row))
        return NULL;
    struct base_builder error = base_builder_empty(batch->router->allocator);
    struct router_script *script =
        compile(batch,
                base_bytes_of(row->now.value.data + ROUTER_GENERATION_SIZE,
                              row->now.value.size - ROUTER_GENERATION_SIZE),
                &error);
    base_builder_fini(&error);
    if (script != NULL && row->now.expiry_ms == 0)
        router_catalog_note_renewed(batch->router, script);
    return script;
}

struct router_script *router_script_by_sha(struct router_batch *batch, struct base_bytes sha)
{
    struct router_script *script = cached(batch, sha);
    if (script == NULL)
        script = fetched(batch, sha);
    if (script != NULL)
        router_catalog_renew(batch->router, script);
    return script;
}

/* ---- SCRIPT EXISTS ---- */

/* Means nothing while the batch wants rows. */
static bool exists(struct router_batch *batch, struct base_bytes sha)
{
    struct router_script *script = cached(batch, sha);
    router_script_release(script);
    if (script != NULL)
        return true;
    const struct router_row *row = script_row(batch, sha);
    return batch->space.wanted == NULL && has_script(batch, row);
}

/* A MULTI would take a round for each of its commands. So the first one that lacks a row asks for those of the later ones. */
static void later_rows_want(struct router_batch *batch)
{
    const struct router_statements *statements = &batch->current->statements;
    char sha[ROUTER_SCRIPT_SHA_SIZE + 1];
    for (size_t i = batch->statement + 1; i < statements->count && !router_batch_overflows(batch);
         i++) {
        const struct router_statement *later = &statements->list[i];
        if (later->command->code == router_script_load) {
            router_script_sha_write(later->args[2], sha);
            (void)script_row(batch, base_bytes_of(sha, ROUTER_SCRIPT_SHA_SIZE));
        }
        bool seeks = later->command->code == router_script_exists ||
                     later->command->code == router_script_show;
        for (size_t k = 2; seeks && k < later->arg_count && !router_batch_overflows(batch); k++)
            (void)exists(batch, later->args[k]);
    }
}

void router_script_exists(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    size_t begin = execution->out->size;
    (void)generation_row(batch);
    router_reply_array(execution->out, statement->arg_count - 2);
    for (size_t i = 2; i < statement->arg_count && !router_batch_overflows(batch); i++)
        router_reply_integer(execution->out, exists(batch, statement->args[i]));
    if (batch->space.wanted == NULL)
        return;
    execution->out->size = begin;
    later_rows_want(batch);
}

/* ---- SCRIPT SHOW ---- */

void router_script_show(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct base_bytes sha = execution->statement->args[2];
    (void)generation_row(batch);
    struct router_script *script = cached(batch, sha);
    if (script == NULL)
        script = fetched(batch, sha);
    if (batch->space.wanted != NULL)
        later_rows_want(batch);
    else if (script != NULL)
        router_reply_bulk(execution->out, router_script_text(script));
    else
        router_reply_error(execution->out, "NOSCRIPT No matching script.");
    router_script_release(script);
}

/* ---- SCRIPT LOAD ---- */

static void put(struct router_batch *batch, const struct router_row *row,
                const struct base_builder *value)
{
    (void)router_batch_run(
        batch, row, (struct wire_op){.type = WIRE_OP_PUT, .value = base_builder_bytes(value)});
}

static void generation_put(struct router_batch *batch, uint64_t generation)
{
    struct base_builder value = base_builder_empty(batch->router->allocator);
    base_put_le64(base_builder_grow(&value, ROUTER_GENERATION_SIZE), generation);
    put(batch, generation_row(batch), &value);
    base_builder_fini(&value);
}

/* Appends a SHA-1 to the list of loaded scripts. If that is full, the oldest one leaves it and gets an
 * expiry. False: the batch wants rows. */
static bool loaded_append(struct router_batch *batch, struct base_bytes sha)
{
    struct router_row *list =
        router_code_row(batch, base_bytes_text(ROUTER_ROW_LOADED), ROUTER_DEPTH_VALUE);
    if (batch->space.wanted != NULL)
        return false;
    struct base_bytes kept = list->now.value;
    size_t size_max = base_earlier(LOADED_MAX * sha.size, batch->limits.value_size_max);
    size_t dropped = 0;
    for (; dropped + sha.size <= kept.size && kept.size - dropped + sha.size > size_max;
         dropped += sha.size)
        (void)router_code_row(batch, base_bytes_of(kept.data + dropped, sha.size),
                              ROUTER_DEPTH_STAT);
    if (batch->space.wanted != NULL) {
        /* Each later command of a MULTI may push out one more. */
        for (size_t i = batch->statement + 1;
             i < batch->current->statements.count && dropped + sha.size <= kept.size;
             i++, dropped += sha.size)
            (void)router_code_row(batch, base_bytes_of(kept.data + dropped, sha.size),
                                  ROUTER_DEPTH_STAT);
        return false;
    }
    for (size_t at = 0; at < dropped; at += sha.size) {
        const struct router_row *oldest =
            router_code_row(batch, base_bytes_of(kept.data + at, sha.size), ROUTER_DEPTH_STAT);
        (void)router_batch_run(batch, oldest, router_code_expire(WIRE_IF_ALWAYS));
    }
    struct base_builder value = base_builder_empty(batch->router->allocator);
    if (kept.size > dropped)
        base_builder_append(&value, base_bytes_of(kept.data + dropped, kept.size - dropped));
    base_builder_append(&value, sha);
    list->observed |= !list->written;
    put(batch, list, &value);
    base_builder_fini(&value);
    return true;
}

/* Its writes count as those that a nearly full disk takes, since a script may be what frees space. */
static void store(struct router_batch *batch, struct router_script *script, struct base_bytes text)
{
    struct router_row *generation = generation_row(batch);
    struct router_row *row = script_row(batch, router_script_sha(script));
    router_script_note(script)->is_in_doubt = batch->current->watches.size > 0;
    if (batch->space.wanted != NULL)
        return;
    generation->observed |= !generation->written;
    row->observed |= !row->written;
    router_catalog_note_renewed(batch->router, script);
    if ((has_script(batch, row) && row->now.expiry_ms == 0) ||
        !loaded_append(batch, router_script_sha(script)))
        return;
    struct base_builder value = base_builder_empty(batch->router->allocator);
    router_code_script_write(&value, generation_of(batch), text);
    put(batch, row, &value);
    base_builder_fini(&value);
    if (!generation->now.live) /* A restore then replaces the generation of its cluster. */
        generation_put(batch, 0);
}

void router_script_load(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct base_bytes text = execution->statement->args[2];
    struct base_builder *error = &batch->router->scratch;
    if (ROUTER_GENERATION_SIZE + text.size > batch->limits.value_size_max) {
        router_reply_error(execution->out,
                           "ERR the script is larger than the limit value_size_max");
        return;
    }
    error->size = 0;
    struct router_script *script = compile(batch, text, error);
    if (script != NULL)
        store(batch, script, text);
    if (script == NULL)
        router_reply_error_bytes(execution->out, base_builder_bytes(error));
    else if (batch->space.wanted == NULL)
        router_reply_bulk(execution->out, router_script_sha(script));
    else
        later_rows_want(batch);
    router_script_release(script);
}

/* ---- SCRIPT FLUSH ---- */

/* The rows of EVAL are in no list. The new generation voids them, and they expire. */
static void stored_flush(struct router_batch *batch)
{
    struct router_row *generation = generation_row(batch);
    struct router_row *list =
        router_code_row(batch, base_bytes_text(ROUTER_ROW_LOADED), ROUTER_DEPTH_VALUE);
    if (batch->space.wanted != NULL)
        return;
    generation->observed |= !generation->written;
    list->observed |= !list->written;
    for (size_t at = 0; at + ROUTER_SCRIPT_SHA_SIZE <= list->now.value.size;
         at += ROUTER_SCRIPT_SHA_SIZE)
        router_workspace_erase(
            router_code_row(batch, base_bytes_of(list->now.value.data + at, ROUTER_SCRIPT_SHA_SIZE),
                            ROUTER_DEPTH_NONE));
    router_workspace_erase(list);
    /* With the time in it, it also passes the generations from before a restore. */
    uint64_t next = generation_of(batch) + 1;
    generation_put(batch, next > batch->router->unix_us ? next : batch->router->unix_us);
    batch->changes_code = true;
}

void router_script_flush(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    if (statement->arg_count > 3 ||
        (statement->arg_count == 3 && !base_word_is(statement->args[2], "SYNC") &&
         !base_word_is(statement->args[2], "ASYNC"))) {
        router_reply_error(execution->out, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    stored_flush(batch);
    if (batch->space.wanted != NULL)
        return;
    router_scripts_flush(cache_of(batch));
    router_reply_simple(execution->out, "OK");
}
