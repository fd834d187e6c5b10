#include "admin/change/rebalance/move_compare.h"

#include <jansson.h>

#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/change/rebalance/moves.h"
#include "admin/client/view.h"

enum { LISTED_MAX = 1000 };

/* ---- Reading ---- */

/* Reads the rows that a shard has of a vnode, page by page. */
struct reader {
    struct admin_vnode_page page;
    size_t next;         /* Index of the current row in the page. */
    const char *problem; /* Why reading has stopped, or NULL. */
};

static struct reader reader_of(const struct admin_status *status, uint32_t shard, uint32_t vnode)
{
    const char *address = admin_status_shard(status, shard).leader_address;
    return (struct reader){{admin_caller_new(&status->cluster), address, shard, vnode,
                            .vnode_bits = status->map->vnode_bits},
                           .problem = address == NULL ? "it has no leader" : NULL};
}

static void reader_end(struct reader *reader)
{
    admin_vnode_page_free(&reader->page);
    admin_caller_free(reader->page.caller);
}

/* Returns the current row, or NULL after the last one and if there is a problem. */
static const struct admin_vnode_row *reader_row(struct reader *reader)
{
    if (reader->problem == NULL && reader->next == reader->page.count && !reader->page.is_last) {
        reader->problem = admin_vnode_page_next(&reader->page);
        reader->next = 0;
    }
    return reader->problem != NULL || reader->next == reader->page.count
               ? NULL
               : &reader->page.rows[reader->next];
}

/* ---- Comparing ---- */

const char *admin_move_row_flaw(const struct admin_vnode_row *old_row,
                                const struct admin_vnode_row *new_row, uint64_t now_ms)
{
    if (old_row->expiry_ms != 0 && old_row->expiry_ms <= now_ms)
        return NULL;
    if (new_row == NULL)
        return "is missing there: it was lost, or a client has deleted it since";
    if (new_row->version != old_row->version)
        return new_row->version > old_row->version ? NULL : "is older there";
    if (new_row->hash != old_row->hash)
        return "has another value there";
    return new_row->expiry_ms == old_row->expiry_ms ? NULL : "expires at another time there";
}

struct comparison { /* The two copies of one vnode. */
    uint32_t vnode, from, to;
    uint64_t keys, differing;
    json_t *differences; /* The first LISTED_MAX of them. */
};

static void difference_add(struct comparison *comparison, struct base_bytes key, const char *flaw)
{
    if (comparison->differing++ >= LISTED_MAX)
        return;
    ADMIN_JSON_APPEND(comparison->differences, "key", admin_quoted(key, 512).text, "problem", flaw);
}

/* Both shards tell their rows in the same order, so one walk over both finds all differences. */
static void rows_compare(struct reader *old_rows, struct reader *new_rows, uint64_t now_ms,
                         struct comparison *comparison)
{
    for (;;) {
        const struct admin_vnode_row *old_row = reader_row(old_rows),
                                     *new_row = reader_row(new_rows);
        if (old_row == NULL || new_rows->problem != NULL)
            return;
        int order = new_row == NULL
                        ? -1
                        : admin_vnode_row_compare(old_row, new_row, old_rows->page.vnode_bits);
        if (order <= 0) {
            const char *flaw = admin_move_row_flaw(old_row, order == 0 ? new_row : NULL, now_ms);
            if (flaw != NULL)
                difference_add(comparison, old_row->key, flaw);
            comparison->keys++;
            old_rows->next++;
        }
        new_rows->next += order >= 0;
    }
}

/* Returns 0, or 1 after it has printed which shard could not be read. */
static int copies_compare(const struct admin_status *status, struct comparison *comparison)
{
    struct reader old_rows = reader_of(status, comparison->from, comparison->vnode);
    struct reader new_rows = reader_of(status, comparison->to, comparison->vnode);
    int code = 0;
    rows_compare(&old_rows, &new_rows, admin_unix_ms(), comparison);
    if (old_rows.problem != NULL || new_rows.problem != NULL)
        code = admin_fail("vnode %u cannot be read in shard %u: %s", comparison->vnode,
                          old_rows.problem != NULL ? comparison->from : comparison->to,
                          old_rows.problem != NULL ? old_rows.problem : new_rows.problem);
    reader_end(&old_rows);
    reader_end(&new_rows);
    return code;
}

/* ---- The command ---- */

static void comparison_print(const struct comparison *comparison)
{
    size_t i;
    json_t *difference;
    printf("vnode %u moved from shard %u to %u: %s of %s keys differ\n", comparison->vnode,
           comparison->from, comparison->to, admin_count(comparison->differing).text,
           admin_count(comparison->keys).text);
    json_array_foreach(comparison->differences, i, difference)
        printf("  %s %s\n", admin_json_get_text(difference, "key"),
               admin_json_get_text(difference, "problem"));
    if (comparison->differing > LISTED_MAX)
        printf("  and %s more\n", admin_count(comparison->differing - LISTED_MAX).text);
}

static json_t *comparison_json(const struct comparison *comparison)
{
    return ADMIN_JSON("vnode", comparison->vnode, "from", comparison->from, "to", comparison->to,
                      "keys", comparison->keys, "differing", comparison->differing, "differences",
                      json_incref(comparison->differences));
}

/* Compares the copies of all vnodes whose old copy is kept. Adds them to the array, or prints them if
 * that is NULL. Returns the exit status. */
static int kept_compare(const struct admin_status *status, const struct admin_moves *moves,
                        json_t *vnodes)
{
    int code = 0;
    size_t kept = 0;
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct admin_move *move = &moves->items[v];
        uint32_t owner = status->map->owners[v];
        if (move->step != ADMIN_MOVE_CLEANED || (!move->differs && move->obstacle == NULL))
            continue;
        struct comparison comparison = {
            .vnode = v,
            .from = move->from,
            .to = owner == move->from ? move->to : owner, /* It may have moved on. */
            .differences = json_array(),
        };
        kept++;
        if (copies_compare(status, &comparison) != 0)
            code = 1;
        else if (vnodes != NULL)
            json_array_append_new(vnodes, comparison_json(&comparison));
        else
            comparison_print(&comparison);
        code = comparison.differing > 0 ? 1 : code;
        json_decref(comparison.differences);
    }
    if (kept == 0 && vnodes == NULL)
        printf("no old copy of a moved vnode is kept\n");
    return code;
}

static int compare(struct admin_view *view, char **, bool json)
{
    struct admin_moves moves;
    json_t *vnodes = json ? json_array() : NULL;
    admin_moves_read(&view->status, &moves);
    const int code = kept_compare(&view->status, &moves, vnodes);
    if (json)
        admin_json_print(ADMIN_JSON("vnodes", vnodes));
    admin_moves_free(&moves);
    return code;
}

int admin_move_compare_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin move compare [--nodes ADDRESSES | --dir DIR] [--json]",
        "Finds the keys that moves have lost or changed. When a vnode has moved and the new copy\n"
        "differs, the old copy is kept, and moves are paused. This reads both copies and lists "
        "the\n"
        "keys of the old one that are missing, older or different in the new one. Keys that\n"
        "clients have written since are not listed. Changes nothing.\n"
        "\n"
        "Exit status: 0, no key differs; 1, some do, or a copy could not be read.\n"
        "\n"
        "Fields of --json:\n"
        "  vnodes[]         each vnode whose old copy is kept:\n"
        "    vnode, from, to  the vnode, its former shard and the one that has it now\n"
        "    keys, differing  how many keys the old copy has, and how many of them differ\n"
        "    differences[]    key and problem, for the first 1,000 of these\n",
        "  torc-admin move compare\n"
        "  torc-admin move compare --json | jq '.vnodes[].differences[].key'\n",
        0, 0};
    return admin_view_main(
        &usage, &(struct admin_view_command){admin_view_open_to_read, .run = compare}, argc, argv);
}
