#include "admin/services/follow/sweep.h"

#include <string.h>

#include "admin/services/follow/effect.h"
#include "admin/services/follow/scope.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"

enum admin_follow_outcome admin_sweep_walk(struct admin_follow_site *site, uint32_t database,
                                           admin_sweep_taker *take, void *context)
{
    struct admin_text cursor = {"0"};
    enum admin_follow_outcome outcome;
    do {
        const struct base_bytes words[] = {base_bytes_text("SCAN"), base_bytes_text(cursor.text),
                                           base_bytes_text("COUNT"), base_bytes_text("2000")};
        struct torc_reply *reply;
        if ((outcome = admin_follow_site_run(site, database, words, 4, &reply)) !=
            ADMIN_FOLLOW_DONE)
            return outcome;
        const struct torc_value *page = torc_reply_value(reply);
        TORC_ASSERT(page->count == 2); /* The router in this process has made the reply. */
        cursor =
            admin_source_show(base_bytes_of(page->items[0].bytes.data, page->items[0].bytes.size));
        outcome = take(context, &page->items[1]);
        torc_reply_free(reply);
    } while (outcome == ADMIN_FOLLOW_DONE && strcmp(cursor.text, "0") != 0);
    return outcome;
}

enum { BATCH_KEYS_MAX = 2000, BATCH_SIZE_MAX = 1 << 20 };

struct run {
    struct admin_follow_site *site;
    const struct admin_sweep *sweep;
    uint32_t database;
    uint64_t seen;
    struct base_builder batch;
    size_t batch_keys;
};

static enum admin_follow_outcome batch_commit(struct run *run)
{
    const struct base_bytes resp = base_builder_bytes(&run->batch);
    run->batch.size = run->batch_keys = 0;
    return resp.size == 0 ? ADMIN_FOLLOW_DONE
                          : admin_follow_site_commit(run->site, resp, NULL /* next */);
}

static enum admin_follow_outcome names_delete(void *context, const struct torc_value *names)
{
    struct run *run = context;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    run->seen += names->count;
    for (size_t i = 0; i < names->count && outcome == ADMIN_FOLLOW_DONE; i++) {
        const struct base_bytes name =
            base_bytes_of(names->items[i].bytes.data, names->items[i].bytes.size);
        const size_t owner = admin_scope_owner(run->sweep->layout, name);
        if (owner != ADMIN_SOURCE_NO_OWNER && !run->sweep->drops[owner] &&
            !admin_exclusions_have_key(&run->site->position.exclusions, run->database, name))
            continue;
        if (run->batch_keys++ == 0)
            admin_effect_write_select(run->database, &run->batch);
        admin_effect_write((const struct base_bytes[]){base_bytes_text("DEL"), name}, 2,
                           &run->batch);
        if (run->batch_keys == BATCH_KEYS_MAX || run->batch.size >= BATCH_SIZE_MAX)
            outcome = batch_commit(run);
    }
    return outcome;
}

enum admin_follow_outcome admin_sweep_run(struct admin_follow_site *site,
                                          const struct admin_sweep *sweep)
{
    struct run run = {site, sweep, sweep->has_database ? sweep->database : 0,
                      .batch = base_builder_empty(base_allocator_system())};
    const uint32_t end = sweep->has_database ? sweep->database + 1 : BASE_DATABASES_MAX;
    const struct base_bytes flush = base_bytes_text(sweep->has_database ? "FLUSHDB" : "FLUSHALL");
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    uint64_t total = UINT64_MAX;
    bool drops_all = true;
    TORC_ASSERT(sweep->layout->count <= ADMIN_FOLLOW_PRIMARIES_MAX);
    if (run.database >= BASE_DATABASES_MAX) /* The cluster has no key there. */
        return ADMIN_FOLLOW_DONE;
    for (size_t i = 0; i < sweep->layout->count; i++)
        drops_all &= sweep->drops[i];
    if (drops_all)
        return admin_follow_site_run(site, run.database, &flush, 1, NULL);
    /* The count spares the walks over the empty databases behind the last key. */
    if (!sweep->has_database && !admin_follow_site_count_keys(site, &total))
        return ADMIN_FOLLOW_AGAIN;
    for (; run.database < end && run.seen < total && outcome == ADMIN_FOLLOW_DONE; run.database++) {
        outcome = admin_sweep_walk(site, run.database, names_delete, &run);
        if (outcome == ADMIN_FOLLOW_DONE)
            outcome = batch_commit(&run);
    }
    base_builder_fini(&run.batch);
    return outcome;
}
