/*
 * The looks of `import --finish` at the primaries and at the position.
 *
 * A primary's offset also rises with pings and expiries. Its count of changes rises only with writes of clients. If
 * that count is the same at two looks, the stream up to the first look has every write until the second. All first looks
 * come before all second ones, so there is an instant at which that holds for all primaries.
 */
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/data/source/psync.h"
#include "admin/services/follow/applier.h"
#include "admin/services/follow/audit.h"
#include "admin/services/follow/finish_int.h"
#include "admin/services/follow/primaries.h"
#include "lib/base/hash.h"
#include "lib/base/word.h"

#define SAME_OPTIONS                                                                               \
    "--finish needs all --source- options of the follower, which has printed the whole command"
#define FAILOVER_ADVICE                                                                            \
    "Run this command again when the follower has caught up with the new primary"

enum { SILENT_MS = 10000 }; /* A follower reports each second. */

/* ---- The source ---- */

/* The source closes a connection that is idle for its `timeout`, as during a long comparison. */
enum torc_status admin_finish_ask(struct finish_primary *primary,
                                  struct admin_source_reply *ret_reply, const char *command)
{
    struct admin_error error = {0};
    struct admin_source_link *link;
    enum torc_status status = admin_source_ask(primary->link, ret_reply, "%s", command);
    if (status != TORC_IO ||
        admin_source_link_open(&primary->source, -1 /* cancel_fd */, &error, &link) != TORC_OK)
        return status;
    admin_source_link_close(primary->link);
    primary->link = link;
    primary->database = 0;
    return admin_source_ask(primary->link, ret_reply, "%s", command);
}

int admin_finish_look(const struct finish *finish, struct finish_primary *primary,
                      struct finish_look *ret_look)
{
    struct admin_source_reply reply;
    const uint64_t at_ms = admin_now_ms();
    enum torc_status status =
        admin_finish_ask(primary, &reply, finish->is_copied ? "INFO all" : "INFO");
    if (status != TORC_OK)
        return admin_fail("%s%s", admin_source_link_error(primary->link).text,
                          status == TORC_DENIED ? ". " SAME_OPTIONS : "");
    const struct base_bytes info = reply.text;
    if (!base_word_is(admin_source_info_text(info, "role"), "master"))
        return admin_fail("%s is no primary. %s", primary->source.name,
                          finish->count > 1
                              ? FAILOVER_ADVICE
                              : admin_text("Name the primary, as in %s",
                                           ADMIN_COMMAND("import redis://HOST:PORT --finish"))
                                    .text);
    const struct admin_audit_look counts = admin_audit_look_of(info);
    struct finish_look look = {
        .at_ms = at_ms,
        .offset = admin_source_info_number(info, "master_repl_offset", UINT64_MAX),
        .saved = counts.saved,
        .is_before_7 = admin_source_major_version(info) < 7,
        .libraries = admin_source_info_number(info, "number_of_libraries", 0),
        .stamp = admin_audit_stamp(&counts),
        .expired = counts.expired,
        .keyspace = admin_keyspace_read(info, &finish->site.position.exclusions)};
    /* Where the count is hidden, all that the source sends to a replica has to count as a write. */
    look.changes = counts.hides_changes && !finish->is_copied ? look.offset : counts.changes;
    ADMIN_STORE(look.replication_id, "%s",
                admin_source_show(admin_source_info_text(info, "master_replid")).text);
    ADMIN_STORE(look.earlier_id, "%s",
                admin_source_show(admin_source_info_text(info, "master_replid2")).text);
    *ret_look = look;
    return 0;
}

int admin_finish_looks_begin(struct finish *finish)
{
    int code = 0;
    for (size_t i = 0; i < finish->count && code == 0; i++) {
        code = admin_finish_look(finish, &finish->primaries[i], &finish->primaries[i].first);
        finish->primaries[i].last = finish->primaries[i].first;
    }
    return code;
}

int admin_finish_streams_check(struct finish *finish)
{
    int code = 0;
    for (size_t i = 0; i < finish->count && code == 0; i++) {
        struct finish_primary *primary = &finish->primaries[i];
        code = admin_finish_look(finish, primary, &primary->last);
        if (code == 0 && strcmp(primary->last.replication_id, primary->first.replication_id) != 0)
            code = admin_fail("%s has begun another stream of writes. " FAILOVER_ADVICE ". " CLOSED,
                              primary->source.name);
    }
    return code;
}

int admin_finish_quiet_check(struct finish *finish)
{
    for (size_t i = 0; i < finish->count; i++) {
        struct finish_primary *primary = &finish->primaries[i];
        const struct finish_look *first = &primary->first, *last = &primary->last;
        int code = admin_finish_look(finish, primary, &primary->last);
        if (code != 0)
            return code;
        finish->has_saved |= last->saved != first->saved || last->changes < first->changes ||
                             strcmp(last->replication_id, first->replication_id) != 0;
        if (!finish->has_saved && last->changes != first->changes)
            return admin_fail(
                "%s is still being written: its count of changes has just risen by %s. Stop its "
                "writers, or %s. " CLOSED,
                primary->source.name, admin_count(last->changes - first->changes).text,
                finish->wish->is_alone ? "use --follow"
                                       : "let this command pause them with --pause-writers 1h");
    }
    return 0;
}

static int unreachable_report(const struct finish *finish, enum torc_status status,
                              struct admin_error *error)
{
    if (status == TORC_DENIED)
        return admin_fail("%s. " SAME_OPTIONS ". " CLOSED, error->text);
    /* A server that misses a client certificate may just reset the connection. */
    if (finish->wish->source.tls != NULL)
        ADMIN_APPEND(error->text, ". " SAME_OPTIONS);
    return admin_fail("%s. " CLOSED ", since only the source can confirm that no write is missing. "
                      "If the source is gone for good, %s opens the cluster as it is",
                      error->text, ADMIN_COMMAND("loading end"));
}

/* Logs in as the follower does, which also accepts a certificate for the host of its command line. */
static int address_recall(struct finish *finish)
{
    const struct admin_follow_position *position = &finish->site.position;
    const struct admin_source_peer *server = &position->streams[0].server;
    struct admin_source *source = &finish->wish->source;
    struct admin_text address = admin_text("%s://%s", position->has_tls ? "rediss" : "redis",
                                           admin_address(position->host, server->port).text);
    int code = admin_source_open(source, address.text, &finish->wish->login);
    if (code != 0)
        return code;
    memcpy(source->user, position->user, sizeof(source->user));
    return admin_source_move(source, server->host, server->port)
               ? 0
               : admin_fail("the cluster knows no valid address of the source; name one");
}

static int primary_open(struct finish *finish, size_t index)
{
    struct admin_error error = {0};
    struct finish_primary *primary = &finish->primaries[index];
    const struct admin_source_peer *server = &finish->layout.primaries[index];
    const char *id = finish->site.position.streams[index].replication_id;
    primary->source = finish->wish->source;
    primary->topology.source = &primary->source;
    primary->topology.pauses = finish->wish->pause_ms != 0;
    if (!admin_source_move(&primary->source, server->host, server->port))
        return admin_fail("%s names a primary without a valid host. " CLOSED, primary->source.name);
    enum torc_status status =
        admin_source_link_open(&primary->source, -1 /* cancel_fd */, &error, &primary->link);
    if (status != TORC_OK)
        return unreachable_report(finish, status, &error);
    int code = admin_finish_look(finish, primary, &primary->first);
    if (code != 0 || finish->is_copied || strcmp(id, primary->first.replication_id) == 0 ||
        strcmp(id, primary->first.earlier_id) == 0)
        return code;
    return admin_fail(
        "the cluster has followed another stream of writes than %s has now. %s. " CLOSED,
        primary->source.name,
        finish->count > 1
            ? FAILOVER_ADVICE
            : "If that is the right server, it has restarted: run the follower with --restart");
}

static bool slots_are_kept(const struct finish *finish, const struct admin_source_layout *layout,
                           struct admin_error *error)
{
    bool are_kept =
        admin_primaries_keep_slots(layout, finish->site.position.layout_checksum, error);
    if (!are_kept && layout->is_cluster)
        ADMIN_TROUBLE_INTO(error, MIGRATION_STOPS, WIRE_CAUSE(error->reason));
    return are_kept;
}

int admin_finish_source_open(struct finish *finish)
{
    struct admin_error error = {0};
    int code = finish->wish->source.port == 0 ? address_recall(finish) : 0;
    if (code != 0)
        return code;
    enum torc_status status = admin_primaries_find(&finish->wish->source, &finish->site.position,
                                                   &error, &finish->layout);
    if (status != TORC_OK)
        return unreachable_report(finish, status, &error);
    if (!slots_are_kept(finish, &finish->layout, &error))
        return admin_fail("%s. " CLOSED, error.text);
    finish->count = finish->layout.count;
    finish->primaries =
        base_alloc_zero(base_allocator_system(), finish->count * sizeof(*finish->primaries));
    for (size_t i = 0; i < finish->count && code == 0; i++)
        code = primary_open(finish, i);
    return code;
}

void admin_finish_source_close(struct finish *finish)
{
    for (size_t i = 0; i < finish->count; i++) {
        admin_source_link_close(finish->primaries[i].link);
        explicit_bzero(&finish->primaries[i].source, sizeof(finish->primaries[i].source));
    }
    if (finish->primaries != NULL)
        base_free(base_allocator_system(), finish->primaries,
                  finish->count * sizeof(*finish->primaries));
}

/* A failover needs the votes of most primaries, so a deposed primary cannot pass while all primaries are asked. */
bool admin_finish_servers_are_steady(struct finish *finish, struct admin_error *error)
{
    for (size_t i = 0; i < finish->count; i++) {
        struct finish_primary *primary = &finish->primaries[i];
        if (!admin_source_topology_check(&primary->topology)) {
            *error = primary->topology.error;
            return false;
        }
        if (!finish->layout.is_cluster)
            continue;
        if (admin_source_layout_get(&primary->source, &finish->layout.primaries[i], error,
                                    &finish->seen) != TORC_OK ||
            !slots_are_kept(finish, &finish->seen, error))
            return false;
        if (finish->count > 1 && !admin_source_layout_equal(&finish->seen, &finish->layout))
            return ADMIN_FAIL_INTO(error,
                                   "%s names another primary for some slots. " FAILOVER_ADVICE,
                                   primary->source.name);
    }
    return true;
}

/* ---- The cluster ---- */

bool admin_finish_is_open(struct finish *finish)
{
    admin_view_refresh(finish->site.view);
    return !admin_follow_is_marked(finish->site.view);
}

const struct admin_tool_report *admin_finish_follower_report(struct admin_view *view)
{
    admin_view_refresh_patiently(view);
    return admin_status_tool_report(&view->status, ADMIN_TOOL_IMPORT);
}

const char *admin_finish_follower_trouble(struct admin_view *view)
{
    const struct admin_tool_report *newest = admin_finish_follower_report(view);
    if (newest != NULL && strcmp(newest->phase, WIRE_PHASE_STOPPED) == 0)
        return newest->trouble;
    return newest != NULL && newest->age_ms > SILENT_MS ? "it no longer reports. Start it again"
                                                        : NULL;
}

static int missing_snapshot_report(struct admin_view *view)
{
    const char *trouble = admin_finish_follower_trouble(view);
    if (trouble != NULL)
        return admin_fail("the cluster does not have the snapshot yet, and the follower has "
                          "stopped: %s. " CLOSED,
                          trouble);
    return admin_fail("the cluster does not have the snapshot yet. Keep the writers running until "
                      "%s says that it has caught up",
                      ADMIN_COMMAND("status"));
}

static uint64_t import_id_of(const struct admin_follow_position *position)
{
    uint64_t id = base_hash(base_bytes_of(position->exclusions.rules, position->exclusions.size));
    for (size_t i = 0; i < position->count; i++)
        id += position->streams[i].spool_id;
    return id | 1;
}

int admin_finish_position_read(struct finish *finish, bool *ret_has_answered)
{
    struct admin_follow_site *site = &finish->site;
    enum admin_follow_outcome outcome = admin_follow_site_read(site);
    *ret_has_answered = outcome != ADMIN_FOLLOW_AGAIN;
    if (outcome == ADMIN_FOLLOW_AGAIN)
        return 0;
    if (outcome == ADMIN_FOLLOW_OPEN)
        return admin_fail(OPENED);
    if (outcome != ADMIN_FOLLOW_DONE)
        return admin_fail("%s", site->trouble.text);
    const struct admin_follow_position *position = &site->position;
    if (position->count == 0 ||
        admin_follow_position_count(position, ADMIN_FOLLOW_APPLYING) < position->count ||
        position->has_excluded_keys ||
        (finish->import_id != 0 && finish->import_id != import_id_of(position)))
        return missing_snapshot_report(site->view);
    if (admin_follow_site_has_recovered(site))
        return admin_fail("`torc-admin recover` may have lost writes of this import; run the "
                          "follower with --restart. " CLOSED);
    finish->import_id = import_id_of(position);
    finish->is_copied = admin_follow_position_is_copied(position);
    return 0;
}
