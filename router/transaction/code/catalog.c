#include "router/transaction/code/catalog.h"

#include "lib/base/assert.h"
#include "lib/wire/replies.h"

enum {
    LEASE_US = 100000,
    HOLD_US = LEASE_US + LEASE_US / 4, /* The clocks of routers may run at different rates. */
    CHECK_EVERY_US = LEASE_US / 2,
    IN_USE_US = 1000000, /* Checks go on for so long after the last use. */
    /* A script waits no longer for a check, or to be stored. So it runs while those shards are down. */
    PATIENCE_US = 250000,
    RETRY_US = 10000000,
    LIFE_MS = 7 * 24 * 3600 * 1000,
    RENEW_EVERY_S = 24 * 3600,
    STORES_MAX = 256,
    /* The budget for the scripts of EVAL, in bytes. Each counts STORE_OVERHEAD more than its text. */
    BUDGET_MAX = 4 << 20,
    BUDGET_US_PER_BYTE = 5000, /* 16.5 MiB a day. */
    STORE_OVERHEAD = 512,
};

/* Reads the row of a script, and then writes it if that is needed. */
struct store {
    struct router_call call;
    struct store *next;
    uint64_t number;
    uint64_t awaited_until_us;
    struct router_script *script;
    struct base_builder value;
};

enum { STORE_READS, STORE_WRITES };

struct router_catalog {
    const struct base_allocator *allocator;

    /* The copy. Each part serves the commands that have come before its time. 0: it was never checked. */
    uint64_t generation, generation_until_us;
    struct router_libraries libraries;
    uint64_t libraries_version, libraries_until_us;
    uint64_t reload_at_us; /* Then libraries that may load later get another try. */
    struct router_libraries draft;

    /* The last check. */
    struct router_call check;
    uint64_t sent_us, next_check_us;
    uint64_t unanswered_us;        /* Since when checks have got no answer. BASE_NEVER: one has. */
    struct router_outcome failure; /* Type 0: it has not failed. */
    bool is_outdated;              /* The stored libraries are not those of the copy. */
    uint64_t used_until_us, functions_used_until_us;

    /* Transactions that wait. */
    uint64_t ask_at_us;
    bool awaits_map;

    struct store *stores;
    size_t store_count;
    uint64_t store_last;
    uint64_t budget_full_us;                    /* From then on the budget is BUDGET_MAX. */
    uint64_t awaited_version, awaited_until_us; /* For router_catalog_await. */
};

BASE_COUNTER(router_stats, code_checks, "code_checks", TOTAL, "requests",
             "Requests that ask whether functions have changed, or scripts were flushed.");
BASE_COUNTER(router_stats, scripts_not_stored, "scripts_not_stored", TOTAL, "times",
             "How often the script of an EVAL was not stored for other routers.");

static struct router_catalog *catalog_of(const struct router *router)
{
    return router_transactions_of(router)->catalog;
}

struct router_catalog *router_catalog_new(const struct base_allocator *allocator)
{
    struct router_catalog *catalog = base_alloc(allocator, sizeof(*catalog));
    *catalog = (struct router_catalog){.allocator = allocator,
                                       .libraries = router_libraries_empty(allocator),
                                       .reload_at_us = BASE_NEVER,
                                       .draft = router_libraries_empty(allocator),
                                       .unanswered_us = BASE_NEVER,
                                       .ask_at_us = BASE_NEVER};
    return catalog;
}

static void store_free(struct router_catalog *catalog, struct store *store)
{
    struct store **link = &catalog->stores;
    while (*link != store)
        link = &(*link)->next;
    *link = store->next;
    catalog->store_count--;
    router_script_release(store->script);
    base_builder_fini(&store->value);
    base_free(catalog->allocator, store, sizeof(*store));
}

void router_catalog_free(struct router_catalog *catalog)
{
    while (catalog->stores != NULL)
        store_free(catalog, catalog->stores);
    router_libraries_clear(&catalog->libraries);
    router_libraries_clear(&catalog->draft);
    base_free(catalog->allocator, catalog, sizeof(*catalog));
}

/* ---- Rows ---- */

struct router_row *router_code_row(struct router_batch *batch, struct base_bytes name,
                                   enum router_depth depth)
{
    uint8_t key[ROUTER_CODE_KEY_SIZE];
    struct router_row *row = router_workspace_row(&batch->space, base_key_code_write(key, name));
    if (!router_row_is_replaced(row))
        router_workspace_want(&batch->space, row, depth);
    return row;
}

const struct router_row *router_code_row_if_known(const struct router_batch *batch,
                                                  const char *name)
{
    uint8_t key[ROUTER_CODE_KEY_SIZE];
    const struct router_row *row =
        router_workspace_find(&batch->space, base_key_code_write(key, base_bytes_text(name)));
    return row != NULL && (router_row_is_replaced(row) || row->read == ROUTER_DEPTH_VALUE) ? row
                                                                                           : NULL;
}

uint64_t router_code_generation(struct base_bytes value)
{
    return value.size >= ROUTER_GENERATION_SIZE ? base_get_le64(value.data) : 0;
}

void router_code_script_write(struct base_builder *out, uint64_t generation, struct base_bytes text)
{
    base_put_le64(base_builder_grow(out, ROUTER_GENERATION_SIZE), generation);
    base_builder_append(out, text);
}

struct wire_op router_code_expire(enum wire_condition condition)
{
    return (struct wire_op){.type = WIRE_OP_EXPIRE,
                            .condition = condition,
                            .expiry_mode = WIRE_EXPIRY_RELATIVE,
                            .b = LIFE_MS};
}

static void op_append(struct base_builder *ops, struct wire_op op, struct base_bytes name)
{
    uint8_t key[ROUTER_CODE_KEY_SIZE];
    op.key = base_key_code_write(key, name);
    router_ops_append(ops, &op);
}

/* Frees `ops`. `call` may be NULL. Its outcome may come before this returns. */
static void ops_send(struct router *router, struct base_builder *ops, uint16_t op_count,
                     struct router_call *call, uint32_t part)
{
    const struct router_courier_request request = {.ops = base_builder_bytes(ops),
                                                   .op_count = op_count,
                                                   .deadline_us = router_deadline_us(router),
                                                   .call = call,
                                                   .part = part};
    if (call != NULL)
        call->pending++;
    router_lanes_set_light(router->courier, true); /* All scripts may wait for this request. */
    router_courier_add_request(router->courier, &request);
    router_lanes_set_light(router->courier, false);
    base_builder_fini(ops);
}

static bool result_next(const struct router_outcome *outcome, size_t *cursor,
                        struct wire_result *ret_result)
{
    return outcome->type == ROUTER_ANSWERED &&
           wire_result_next(outcome->answer, cursor, ret_result) &&
           ret_result->kind != WIRE_RESULT_ERROR;
}

/* ---- Checks ---- */

uint64_t router_catalog_generation(const struct router *router)
{
    return catalog_of(router)->generation;
}

const struct router_libraries *router_catalog_libraries(const struct router *router)
{
    return &catalog_of(router)->libraries;
}

struct router_libraries *router_catalog_draft(struct router *router, struct base_bytes row)
{
    struct router_libraries *draft = &catalog_of(router)->draft;
    router_libraries_read(draft, router->command_state->scripts, row);
    return draft;
}

static void libraries_load(struct router *router, struct base_bytes row, uint64_t version)
{
    struct router_catalog *catalog = catalog_of(router);
    router_libraries_read(&catalog->libraries, router->command_state->scripts, row);
    catalog->libraries_version = version;
    catalog->reload_at_us = BASE_NEVER;
    for (size_t i = 0; i < catalog->libraries.count; i++) {
        if (router_script_library(catalog->libraries.list[i])->may_load_later)
            catalog->reload_at_us = router->now_us + RETRY_US;
    }
}

/* `functions` is the result of a STAT or of a GET. */
static void check_take(struct router *router, uint64_t generation,
                       const struct wire_result *functions)
{
    struct router_catalog *catalog = catalog_of(router);
    uint64_t version = functions->kind == WIRE_RESULT_NIL ? 0 : functions->version;
    if (generation != catalog->generation)
        router_scripts_flush(router->command_state->scripts);
    catalog->generation = generation;
    catalog->generation_until_us = catalog->sent_us + LEASE_US;
    if (functions->kind == WIRE_RESULT_BYTES || version != catalog->libraries_version) {
        catalog->is_outdated = functions->kind == WIRE_RESULT_STAT;
        if (!catalog->is_outdated)
            libraries_load(router, functions->bytes, version);
    } else {
        catalog->is_outdated = false;
    }
    if (!catalog->is_outdated)
        catalog->libraries_until_us = catalog->generation_until_us;
}

static void check_done(struct router *router, struct router_call *, uint32_t,
                       const struct router_outcome *outcome)
{
    static const struct router_outcome too_large = {
        .type = ROUTER_REFUSED,
        .status = TORC_TOO_LARGE,
        .reason = "the stored functions are larger than the limit "
                  "value_size_max" WIRE_ENDING_RAISE_LIMIT};
    struct router_catalog *catalog = catalog_of(router);
    struct wire_result generation, functions;
    size_t cursor = 0;
    if (result_next(outcome, &cursor, &generation) && result_next(outcome, &cursor, &functions)) {
        check_take(router, router_code_generation(generation.bytes), &functions);
        catalog->unanswered_us = BASE_NEVER;
        catalog->failure.type = 0;
    } else {
        catalog->failure = outcome->type == ROUTER_ANSWERED ? too_large : *outcome;
    }
    if (catalog->ask_at_us != BASE_NEVER)
        catalog->ask_at_us = 0;
}

/* Returns when the next check is due. */
static uint64_t check_send_if_due(struct router *router)
{
    static const struct router_call_type type = {.done = check_done};
    struct router_catalog *catalog = catalog_of(router);
    if (router->now_us >= catalog->used_until_us || catalog->check.pending > 0 ||
        router_courier_map(router->courier) == NULL)
        return BASE_NEVER;
    bool fetches = router->now_us < catalog->functions_used_until_us &&
                   (catalog->is_outdated || router->now_us >= catalog->reload_at_us);
    if (router->now_us < catalog->next_check_us && (!fetches || catalog->failure.type != 0))
        return catalog->next_check_us;
    struct base_builder ops = base_builder_empty(router->allocator);
    op_append(&ops, (struct wire_op){.type = WIRE_OP_GET}, base_bytes_text(ROUTER_ROW_GENERATION));
    op_append(&ops, (struct wire_op){.type = fetches ? WIRE_OP_GET : WIRE_OP_STAT},
              base_bytes_text(BASE_KEY_FUNCTIONS));
    catalog->check.type = &type;
    catalog->sent_us = router->now_us;
    catalog->next_check_us = router->now_us + CHECK_EVERY_US;
    catalog->unanswered_us = base_earlier(catalog->unanswered_us, router->now_us);
    router->stats.code_checks++;
    ops_send(router, &ops, 2 /* operations */, &catalog->check, 0 /* part */);
    return catalog->check.pending > 0 ? BASE_NEVER : catalog->next_check_us;
}

/* ---- Transactions that wait for a check ---- */

/* Returns whether the time has come. If not, the scheduler asks again then. */
static bool waits_until(struct router *router, uint64_t at_us)
{
    struct router_catalog *catalog = catalog_of(router);
    if (router->now_us >= at_us)
        return true;
    catalog->ask_at_us = base_earlier(catalog->ask_at_us, at_us);
    return false;
}

bool router_catalog_admits(struct router *router, struct router_transaction *transaction)
{
    struct router_catalog *catalog = catalog_of(router);
    uint64_t asked_us = transaction->code_asked_us;
    uint64_t deadline_us = asked_us + (uint64_t)router->config.courier.request_timeout_ms * 1000;
    unsigned *needs = &transaction->code_needs;
    bool has_map = router_courier_map(router->courier) != NULL;
    if (!has_map && (*needs & ROUTER_NEEDS_MAP) != 0) {
        catalog->awaits_map = true;
        return router_courier_awaits_upgrade(router->courier) || waits_until(router, deadline_us);
    }
    *needs &= has_map ? ~(unsigned)ROUTER_NEEDS_MAP : 0U;
    if (router->now_us >= catalog->used_until_us && catalog->check.pending == 0)
        catalog->unanswered_us = BASE_NEVER; /* The shard may have come back meanwhile. */
    if (*needs != 0)
        catalog->used_until_us = router->now_us + IN_USE_US;
    if ((*needs & ROUTER_NEEDS_FUNCTIONS) != 0) {
        catalog->functions_used_until_us = catalog->used_until_us;
        bool is_refused = catalog->failure.type == ROUTER_REFUSED && catalog->check.pending == 0 &&
                          asked_us < catalog->next_check_us;
        if (asked_us >= catalog->libraries_until_us)
            return is_refused || waits_until(router, deadline_us);
    } else if (*needs != 0 && asked_us >= catalog->generation_until_us &&
               !waits_until(router, base_earlier(asked_us, catalog->unanswered_us) + PATIENCE_US)) {
        return false;
    }
    *needs = 0;
    return true;
}

struct router_outcome router_catalog_failure(const struct router *router)
{
    const struct router_catalog *catalog = catalog_of(router);
    const char *trouble = router_courier_trouble(router->courier);
    uint8_t key[ROUTER_CODE_KEY_SIZE];
    if (router_courier_awaits_upgrade(router->courier))
        return (struct router_outcome){
            .type = ROUTER_REFUSED, .status = TORC_UNSUPPORTED, .reason = trouble};
    if (trouble != NULL)
        return (struct router_outcome){.type = ROUTER_NOTHING_DONE, .reason = trouble};
    if (catalog->failure.type == ROUTER_REFUSED)
        return catalog->failure;
    return (struct router_outcome){
        .type = ROUTER_NOTHING_DONE,
        .reason = "the shard that stores the functions did not answer",
        .group = router_courier_key_group(
            router->courier, base_key_code_write(key, base_bytes_text(BASE_KEY_FUNCTIONS)))};
}

/* ---- The scripts of EVAL ---- */

static void script_op_send(struct router *router, const struct router_script *script,
                           struct wire_op op, struct router_call *call, uint32_t part)
{
    struct base_builder ops = base_builder_empty(router->allocator);
    op_append(&ops, op, router_script_sha(script));
    ops_send(router, &ops, 1 /* operation */, call, part);
}

void router_catalog_note_renewed(const struct router *router, struct router_script *script)
{
    router_script_note(script)->renew_at_us = router->now_us + (uint64_t)RENEW_EVERY_S * 1000000;
}

void router_catalog_renew(struct router *router, struct router_script *script)
{
    if (router->now_us < router_script_note(script)->renew_at_us ||
        !router_courier_has_room(router->courier, 1 /* operation */, ROUTER_CODE_KEY_SIZE))
        return;
    router_catalog_note_renewed(router, script);
    script_op_send(router, script, router_code_expire(WIRE_IF_LATER), NULL, 0 /* part */);
}

static void store_end(struct router *router, struct store *store, bool is_stored)
{
    struct router_script_note *note = router_script_note(store->script);
    note->is_being_stored = false;
    router->stats.scripts_not_stored += !is_stored;
    if (is_stored)
        router_catalog_note_renewed(router, store->script);
    if (note->generation == router_code_generation(base_builder_bytes(&store->value)))
        note->store_at_us = is_stored ? note->renew_at_us : router->now_us + RETRY_US;
    store_free(catalog_of(router), store);
}

/* The conditions keep a row that SCRIPT LOAD or another router writes meanwhile. */
static void store_done(struct router *router, struct router_call *call, uint32_t part,
                       const struct router_outcome *outcome)
{
    struct store *store = call->work;
    struct wire_op op = router_code_expire(WIRE_IF_LATER);
    struct wire_result row;
    bool is_answered = result_next(outcome, &(size_t){0}, &row);
    if (!is_answered || part == STORE_WRITES) {
        store_end(router, store, is_answered);
        return;
    }
    struct base_bytes value = base_builder_bytes(&store->value);
    bool is_absent = row.kind == WIRE_RESULT_NIL;
    if (is_absent || router_code_generation(row.bytes) < router_code_generation(value)) {
        op.type = WIRE_OP_PUT;
        op.condition = is_absent ? WIRE_IF_ABSENT : WIRE_IF_VERSION;
        op.a = is_absent ? 0 : row.version;
        op.value = value;
    } else if (row.number == 0) { /* It has no expiry. */
        store_end(router, store, true /* is_stored */);
        return;
    }
    script_op_send(router, store->script, op, call, STORE_WRITES);
}

/* Half of the budget is kept for scripts that come again, so that endless new texts do not crowd them out. */
static bool budget_take(struct router *router, size_t size, bool comes_again)
{
    struct router_catalog *catalog = catalog_of(router);
    uint64_t from_us =
        catalog->budget_full_us > router->now_us ? catalog->budget_full_us : router->now_us;
    uint64_t full_us = from_us + (uint64_t)(size + STORE_OVERHEAD) * BUDGET_US_PER_BYTE;
    if ((full_us - router->now_us) / BUDGET_US_PER_BYTE > BUDGET_MAX / (comes_again ? 1U : 2U))
        return false;
    catalog->budget_full_us = full_us;
    return true;
}

static void store_begin(struct router *router, struct router_script *script, struct base_bytes text)
{
    static const struct router_call_type type = {.done = store_done};
    struct router_catalog *catalog = catalog_of(router);
    uint8_t key[ROUTER_CODE_KEY_SIZE];
    uint32_t group = router_courier_key_group(router->courier,
                                              base_key_code_write(key, router_script_sha(script)));
    bool is_down = router_courier_misses_leader(router->courier, group);
    struct store *store = base_alloc(router->allocator, sizeof(*store));
    *store = (struct store){.call = {.type = &type, .work = store},
                            .next = catalog->stores,
                            .number = ++catalog->store_last,
                            .awaited_until_us = is_down ? 0 : router->now_us + PATIENCE_US,
                            .script = router_script_hold(script),
                            .value = base_builder_empty(router->allocator)};
    router_code_script_write(&store->value, router_script_note(script)->generation, text);
    router_script_note(script)->is_being_stored = true;
    catalog->stores = store;
    catalog->store_count++;
    script_op_send(router, script, (struct wire_op){.type = WIRE_OP_GET}, &store->call,
                   STORE_READS);
}

void router_catalog_store(struct router_batch *batch, struct router_script *script,
                          struct base_bytes text)
{
    struct router *router = batch->router;
    struct router_catalog *catalog = catalog_of(router);
    struct router_script_note *note = router_script_note(script);
    if (!note->is_being_stored && router->now_us >= note->store_at_us) {
        bool comes_again = note->store_at_us != 0;
        note->store_at_us = 1;
        if (catalog->generation_until_us != 0 && catalog->store_count < STORES_MAX &&
            ROUTER_GENERATION_SIZE + text.size <= batch->limits.value_size_max &&
            budget_take(router, text.size, comes_again))
            store_begin(router, script, text);
        else
            router->stats.scripts_not_stored++;
    }
    if (note->is_being_stored)
        batch->last_store = catalog->store_last;
}

/* ---- Held replies ---- */

static uint64_t held_until_us(const struct router_batch *batch)
{
    uint64_t until_us = batch->held_until_us;
    for (const struct store *store = catalog_of(batch->router)->stores;
         store != NULL && batch->last_store != 0; store = store->next) {
        if (store->number <= batch->last_store && store->awaited_until_us > until_us)
            until_us = store->awaited_until_us;
    }
    return until_us;
}

void router_catalog_await(struct router_batch *batch, const struct router_row *row)
{
    struct router_catalog *catalog = catalog_of(batch->router);
    if (row->version != catalog->awaited_version)
        catalog->awaited_until_us = batch->router->now_us + HOLD_US;
    catalog->awaited_version = row->version;
    batch->held_until_us = catalog->awaited_until_us;
}

bool router_catalog_holds(struct router_batch *batch)
{
    struct router *router = batch->router;
    TORC_ASSERT(router_batch_is_in_last_phase(batch));
    TORC_ASSERT(router_batch_setback(batch) == ROUTER_SETBACK_NONE);
    if (batch->changes_code)
        batch->held_until_us = router->now_us + HOLD_US;
    batch->changes_code = false;
    if (held_until_us(batch) <= router->now_us)
        return false;
    router_batch_list_append(&router_transactions_of(router)->held, batch);
    return true;
}

/* ---- The turn ---- */

void router_catalog_release(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    struct router_catalog *catalog = all->catalog;
    struct router_batch *next = all->held.first;
    all->held.first = NULL;
    for (struct router_batch *batch; (batch = next) != NULL;) {
        next = batch->next;
        router_batch_list_append(held_until_us(batch) <= router->now_us ? &all->ready : &all->held,
                                 batch);
    }
    if (router->now_us >= catalog->ask_at_us ||
        (catalog->awaits_map && (router_courier_map(router->courier) != NULL ||
                                 router_courier_awaits_upgrade(router->courier)))) {
        catalog->ask_at_us = BASE_NEVER;
        catalog->awaits_map = false;
        all->changed = true;
    }
}

uint64_t router_catalog_turn(struct router *router)
{
    const struct router_catalog *catalog = catalog_of(router);
    uint64_t at_us = check_send_if_due(router);
    for (const struct router_batch *batch = router_transactions_of(router)->held.first;
         batch != NULL; batch = batch->next)
        at_us = base_earlier(at_us, held_until_us(batch));
    at_us = base_earlier(at_us, catalog->ask_at_us);
    return at_us > router->now_us ? at_us : router->now_us;
}

void router_catalog_check(const struct router *router)
{
    const struct router_catalog *catalog = catalog_of(router);
    uint64_t above = catalog->store_last + 1;
    size_t count = 0;
    for (const struct store *store = catalog->stores; store != NULL; store = store->next) {
        TORC_ASSERT(store->call.pending == 1);
        TORC_ASSERT(store->number < above);
        above = store->number;
        count++;
    }
    TORC_ASSERT(count == catalog->store_count && count <= STORES_MAX);
    TORC_ASSERT(catalog->check.pending <= 1);
    /* A lease counts from the sending of a check. A longer one would outlast the hold of a change. */
    TORC_ASSERT(catalog->generation_until_us <= catalog->sent_us + LEASE_US);
    TORC_ASSERT(catalog->libraries_until_us <= catalog->generation_until_us);
}
