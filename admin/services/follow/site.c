#include "admin/services/follow/site.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/data/backup/handle.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"

enum { TIMEOUT_MS = 10000, COUNT_TIMEOUT_MS = 50000 };

/* A row of code belongs to no database, so neither FLUSHALL nor SWAPDB touches it. */
#define POSITION_NAME "{code}import"

static enum admin_follow_outcome outcome_of(struct admin_follow_site *site,
                                            const struct torc_reply *reply)
{
    enum torc_status status = torc_reply_status(reply);
    const char *text = torc_reply_text(reply);
    if (status == TORC_OK)
        return ADMIN_FOLLOW_DONE;
    if (status == TORC_LOADING || status == TORC_CONDITION)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_AGAIN, &site->trouble, CLUSTER_RECONFIGURED);
    site->limit = libtorc_reply_limit(reply);
    bool is_refused =
        status == TORC_INVALID || status == TORC_TOO_LARGE || status == TORC_UNSUPPORTED;
    admin_fail_because(
        &site->trouble, 0 /* kind */,
        admin_reply_reason(status, text[0] != '\0' ? text : torc_status_text(status)));
    return is_refused ? ADMIN_FOLLOW_REFUSED : ADMIN_FOLLOW_AGAIN;
}

struct base_bytes admin_follow_site_refusal(const struct admin_follow_site *site)
{
    const struct wire_reason *reason = &site->trouble.reason;
    return base_bytes_text(reason->code == WIRE_TROUBLE_SEE_LIMITS ? reason->arguments
                                                                   : site->trouble.text);
}

int admin_follow_site_fail(const struct admin_follow_site *site)
{
    return wire_trouble_has_command(site->trouble.reason.code)
               ? admin_fail("%s", site->trouble.text)
               : admin_fail("%s; %s may say more", site->trouble.text, ADMIN_COMMAND("status"));
}

void admin_follow_site_close(struct admin_follow_site *site)
{
    if (site->torc != NULL)
        torc_close(site->torc);
    site->torc = NULL;
    if (site->row.allocator != NULL)
        base_builder_fini(&site->row);
}

/* ---- The mark ---- */

/* The change names the version of the settings that the view has. So a follower cannot close a cluster again that
 * `--finish` has just opened. */
static bool mark_change(struct admin_follow_site *site, const char *source, bool begins)
{
    const struct cluster_map_settings *settings = &site->view->map.settings;
    const struct admin_text shortened = admin_text("%.*s", CLUSTER_SOURCE_SIZE - 1, source);
    const struct admin_loading change = {.source = shortened.text,
                                         .begins = begins,
                                         .renews = begins,
                                         .mark = begins ? WIRE_MARK_FOLLOWS : WIRE_MARK_RESTORE,
                                         .settings_version = settings->version};
    const struct admin_outcome outcome =
        admin_settings_send(site->view, admin_change_loading(change));
    if (outcome.status != TORC_OK)
        return ADMIN_FAIL_LIKE(&site->trouble, &outcome.why);
    ADMIN_TROUBLE_INTO(&site->trouble, CLUSTER_RECONFIGURED);
    return begins ? settings->version == change.settings_version + 1
                  : !admin_follow_is_marked(site->view);
}

bool admin_follow_site_mark(struct admin_follow_site *site, const char *source)
{
    TORC_ASSERT(!cluster_map_is_loading(&site->view->map));
    return mark_change(site, source, true /* begins */);
}

bool admin_follow_site_open_cluster(struct admin_follow_site *site)
{
    TORC_ASSERT(admin_follow_is_marked(site->view));
    return mark_change(site, site->view->map.settings.loading, false /* begins */);
}

/* ---- Reading ---- */

static bool handle_open(struct admin_follow_site *site)
{
    if (site->torc == NULL)
        site->torc = admin_handle_open(&site->view->map, true /* is_loader */, TIMEOUT_MS);
    if (site->torc == NULL)
        ADMIN_TROUBLE_INTO(&site->trouble, CLUSTER_UNREACHED);
    return site->torc != NULL;
}

/* Returns a reply with one result, or NULL. */
static struct torc_reply *code_get(struct admin_follow_site *site, const char *name)
{
    uint8_t key[BASE_KEY_HEAD_SIZE + sizeof(BASE_KEY_FUNCTIONS)];
    TORC_ASSERT(strlen(name) < sizeof(BASE_KEY_FUNCTIONS));
    if (!handle_open(site))
        return NULL;
    struct torc_request *request = libtorc_request_new_whole_keys();
    libtorc_request_add_op(
        request, &(struct wire_op){.type = WIRE_OP_GET,
                                   .key = base_key_code_write(key, base_bytes_text(name))});
    struct torc_reply *reply = torc_call(site->torc, request, NULL /* options */);
    torc_request_free(request);
    const struct torc_result *result = torc_reply_result(reply, 0);
    if (result != NULL && (result->status == TORC_OK || result->status == TORC_NOT_FOUND))
        return reply;
    (void)outcome_of(site, reply);
    torc_reply_free(reply);
    return NULL;
}

static void row_keep(struct admin_follow_site *site, struct base_bytes row)
{
    site->row.allocator = base_allocator_system();
    site->row.size = 0;
    base_builder_append(&site->row, row);
}

enum admin_follow_outcome admin_follow_site_read(struct admin_follow_site *site)
{
    struct torc_reply *reply = code_get(site, POSITION_NAME);
    if (reply == NULL)
        return ADMIN_FOLLOW_AGAIN;
    const struct torc_result *row = torc_reply_result(reply, 0);
    bool is_absent = row->status == TORC_NOT_FOUND;
    bool is_read =
        is_absent || admin_follow_position_read(base_bytes_of(row->bytes.data, row->bytes.size),
                                                &site->position);
    row_keep(site, base_bytes_of(row->bytes.data, row->bytes.size));
    site->swaps = libtorc_reply_swaps(reply);
    torc_reply_free(reply);
    if (!is_read)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, IMPORT_IS_NEWER);
    if (!is_absent)
        return ADMIN_FOLLOW_DONE;
    site->position = (struct admin_follow_position){.count = 0};
    admin_view_refresh(site->view);
    return admin_follow_is_marked(site->view) ? ADMIN_FOLLOW_DONE : ADMIN_FOLLOW_OPEN;
}

enum admin_follow_outcome admin_follow_site_take(struct admin_follow_site *site)
{
    admin_follow_site_close(site);
    admin_view_refresh(site->view);
    if (!admin_follow_is_marked(site->view))
        return ADMIN_FOLLOW_OPEN;
    /* The new handle's id names the new version (lib/wire/loader.h). */
    if (!mark_change(site, site->view->map.settings.loading, true /* begins */))
        return ADMIN_FOLLOW_AGAIN;
    return admin_follow_site_read(site);
}

/* ---- Writing ---- */

enum admin_follow_outcome admin_follow_site_commit(struct admin_follow_site *site,
                                                   struct base_bytes resp,
                                                   const struct admin_follow_position *next)
{
    uint8_t key[BASE_KEY_HEAD_SIZE + sizeof(POSITION_NAME)];
    struct base_builder values = base_builder_empty(base_allocator_system());
    bool exists = site->position.count > 0;
    TORC_ASSERT(site->torc != NULL);
    TORC_ASSERT(exists == (site->row.size > 0));
    base_builder_append(&values, base_builder_bytes(&site->row));
    /* Only the mark keeps a row whose expiry has passed. So the row goes with the mark, however that ends. */
    struct wire_op guard = {.type = WIRE_OP_PUT,
                            .condition = exists ? WIRE_IF_VALUE : WIRE_IF_ABSENT,
                            .a = values.size,
                            .expiry_mode = WIRE_EXPIRY_ABSOLUTE,
                            .b = 1,
                            .key = base_key_code_write(key, base_bytes_text(POSITION_NAME))};
    if (next != NULL)
        admin_follow_position_write(next, &values);
    else
        base_builder_append(&values, base_builder_bytes(&site->row));
    guard.value = base_builder_bytes(&values);
    struct torc_reply *reply = libtorc_exec_guarded(site->torc, &guard, resp);
    enum admin_follow_outcome outcome = outcome_of(site, reply);
    torc_reply_free(reply);
    if (outcome == ADMIN_FOLLOW_DONE && next != NULL) {
        site->position = *next;
        row_keep(site, base_bytes_of(values.data + guard.a, values.size - guard.a));
    }
    base_builder_fini(&values);
    return outcome;
}

enum admin_follow_outcome admin_follow_site_run(struct admin_follow_site *site, uint32_t database,
                                                const struct base_bytes *words, size_t count,
                                                struct torc_reply **ret_reply)
{
    const struct torc_command_options options = {.struct_size = sizeof(options),
                                                 .database = database};
    struct torc_bytes copies[ADMIN_FOLLOW_WORDS_MAX];
    TORC_ASSERT(site->torc != NULL && count <= ADMIN_FOLLOW_WORDS_MAX);
    for (size_t i = 0; i < count; i++)
        copies[i] = torc_bytes(words[i].data, words[i].size);
    struct torc_reply *reply =
        torc_command(site->torc, (struct torc_words){copies, count}, &options);
    enum admin_follow_outcome outcome = outcome_of(site, reply);
    if (outcome == ADMIN_FOLLOW_DONE && ret_reply != NULL)
        *ret_reply = reply;
    else
        torc_reply_free(reply);
    return outcome;
}

enum admin_follow_outcome admin_follow_site_run_all(struct admin_follow_site *site,
                                                    uint32_t database,
                                                    const struct admin_follow_words *commands,
                                                    size_t count, struct torc_reply **ret_reply)
{
    const struct base_allocator *allocator = base_allocator_system();
    const struct torc_command_options options = {.struct_size = sizeof(options),
                                                 .database = database};
    TORC_ASSERT(site->torc != NULL && count > 0);
    struct torc_words *all = base_alloc(allocator, count * sizeof(*all));
    size_t word_count = 0;
    for (size_t i = 0; i < count; i++)
        word_count += commands[i].count;
    struct torc_bytes *words = base_alloc(allocator, word_count * sizeof(*words)), *next = words;
    for (size_t i = 0; i < count; i++) {
        all[i] = (struct torc_words){next, commands[i].count};
        for (size_t w = 0; w < commands[i].count; w++)
            *next++ = torc_bytes(commands[i].words[w].data, commands[i].words[w].size);
    }
    struct torc_reply *reply = torc_exec(site->torc, all, count, &options);
    base_free(allocator, words, word_count * sizeof(*words));
    base_free(allocator, all, count * sizeof(*all));
    enum admin_follow_outcome outcome = outcome_of(site, reply);
    if (outcome == ADMIN_FOLLOW_DONE)
        *ret_reply = reply;
    else
        torc_reply_free(reply);
    return outcome;
}

/* ---- Counting ---- */

bool admin_follow_site_find_functions(struct admin_follow_site *site, bool *ret_has_some)
{
    struct torc_reply *functions = code_get(site, BASE_KEY_FUNCTIONS);
    if (functions == NULL)
        return false;
    *ret_has_some = torc_reply_result(functions, 0)->status == TORC_OK;
    torc_reply_free(functions);
    return true;
}

bool admin_follow_site_count_rows(struct admin_follow_site *site, uint64_t *ret_count)
{
    const struct admin_view *view = site->view;
    uint64_t count = 0;
    admin_view_refresh_patiently(site->view);
    for (uint32_t i = 1; i < view->map.group_count; i++) {
        const struct admin_replica_report *status =
            admin_view_shard(view, view->map.groups[i].id).leader;
        if (status == NULL || !status->knows_keys)
            return ADMIN_TROUBLE_INTO(&site->trouble, SHARD_UNCOUNTED, view->map.groups[i].id);
        count += status->keys;
    }
    *ret_count = count;
    return true;
}

bool admin_follow_site_count_keys(struct admin_follow_site *site, uint64_t *ret_count)
{
    const struct torc_call_options options = {.struct_size = sizeof(options),
                                              .timeout_ms = COUNT_TIMEOUT_MS};
    if (!handle_open(site))
        return false;
    enum torc_status status = libtorc_count_all_databases(site->torc, &options, ret_count);
    if (status != TORC_OK)
        ADMIN_TROUBLE_INTO(&site->trouble, KEYS_UNCOUNTED, torc_status_text(status));
    return status == TORC_OK;
}
