#include "admin/change/rebalance/move_compare.h"

#include <jansson.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/change/rebalance/moves.h"
#include "lib/base/log.h"
#include "ring/token.h"

enum { ROWS_TIMEOUT_MS = 5000, LISTED_MAX = 1000 };

/* ---- Reading ---- */

/* Reads the rows that a shard has of a vnode, page by page. */
struct reader {
    struct admin_caller *caller;
    const char *address; /* The node of the shard's leader. */
    Torc__Wire__VnodeRowsRequest request;
    unsigned vnode_bits;
    Torc__Wire__StatusReply *page; /* NULL before the first page. */
    size_t next;                   /* Index of the current row in the page. */
    const char *problem;           /* Why reading has stopped, or NULL. */
};

static struct base_bytes key_of(const Torc__Wire__VnodeRow *row)
{
    return base_bytes_of(row->key.data, row->key.len);
}

/* Compares two rows by their order in the store: by token, then by key. */
static int row_compare(const Torc__Wire__VnodeRow *a, const Torc__Wire__VnodeRow *b,
                       unsigned vnode_bits)
{
    uint64_t x = ring_token(key_of(a), vnode_bits), y = ring_token(key_of(b), vnode_bits);
    if (x != y)
        return x < y ? -1 : 1;
    size_t size = a->key.len < b->key.len ? a->key.len : b->key.len;
    int order = size == 0 ? 0 : memcmp(a->key.data, b->key.data, size);
    return order != 0 ? order : (a->key.len > b->key.len) - (a->key.len < b->key.len);
}

/* Returns NULL if the rows of the page are in order, and follow those of the page before. Else
 * reading might never end. */
static const char *page_flaw(const struct reader *reader, const Torc__Wire__StatusReply *page)
{
    const Torc__Wire__VnodeRows *rows = page->vnode_rows,
                                *before = reader->page == NULL ? NULL : reader->page->vnode_rows;
    if (rows == NULL)
        return "it cannot read the vnode now, or runs a version that does not tell its rows";
    const Torc__Wire__VnodeRow *last =
        before == NULL || before->n_rows == 0 ? NULL : before->rows[before->n_rows - 1];
    for (size_t i = 0; i < rows->n_rows; i++) {
        if (last != NULL && row_compare(last, rows->rows[i], reader->vnode_bits) >= 0)
            return "it tells the rows in a wrong order";
        last = rows->rows[i];
    }
    return rows->more && rows->n_rows == 0 ? "it tells no rows although there are more" : NULL;
}

Torc__Wire__StatusReply *admin_move_rows_ask(struct admin_caller *caller, const char *address,
                                             Torc__Wire__VnodeRowsRequest *rows)
{
    Torc__Wire__StatusReply *reply = NULL;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    request.vnode_rows = rows;
    (void)!admin_caller_ask_status(caller, address, 0 /* node */, &request, ROWS_TIMEOUT_MS, NULL,
                                   &reply);
    return reply;
}

static void page_get(struct reader *reader)
{
    if (reader->page != NULL)
        reader->request.after = reader->page->vnode_rows->rows[reader->next - 1]->key;
    Torc__Wire__StatusReply *page =
        admin_move_rows_ask(reader->caller, reader->address, &reader->request);
    reader->problem = page == NULL ? "it does not answer" : page_flaw(reader, page);
    if (reader->problem != NULL) {
        torc__wire__status_reply__free_unpacked(page, NULL);
        return;
    }
    torc__wire__status_reply__free_unpacked(reader->page, NULL);
    reader->page = page;
    reader->next = 0;
}

static void reader_begin(struct reader *reader, const struct admin_target *target,
                         const struct admin_status *status, uint32_t shard, uint32_t vnode)
{
    *reader = (struct reader){
        .caller = admin_caller_new(&target->cluster),
        .address = admin_status_leader(status, shard).address,
        .vnode_bits = status->map->vnode_bits,
    };
    torc__wire__vnode_rows_request__init(&reader->request);
    reader->request.group = shard;
    reader->request.vnode = vnode;
    if (reader->address == NULL)
        reader->problem = "it has no leader";
    else
        page_get(reader);
}

static void reader_end(struct reader *reader)
{
    torc__wire__status_reply__free_unpacked(reader->page, NULL);
    admin_caller_free(reader->caller);
}

/* Returns the current row, or NULL after the last one and if there is a problem. */
static const Torc__Wire__VnodeRow *reader_row(struct reader *reader)
{
    if (reader->problem == NULL && reader->next == reader->page->vnode_rows->n_rows &&
        reader->page->vnode_rows->more)
        page_get(reader);
    if (reader->problem != NULL || reader->next == reader->page->vnode_rows->n_rows)
        return NULL;
    return reader->page->vnode_rows->rows[reader->next];
}

/* ---- Comparing ---- */

const char *admin_move_row_flaw(const Torc__Wire__VnodeRow *old_row,
                                const Torc__Wire__VnodeRow *new_row, uint64_t now_ms)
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
    char text[512];
    if (comparison->differing++ >= LISTED_MAX)
        return;
    base_log_quote(text, sizeof(text), (const char *)key.data, key.size);
    ADMIN_JSON_APPEND(comparison->differences, "key", text, "problem", flaw);
}

/* Both shards tell their rows in the same order, so one walk over both finds all differences. */
static void rows_compare(struct reader *old_rows, struct reader *new_rows, uint64_t now_ms,
                         struct comparison *comparison)
{
    for (;;) {
        const Torc__Wire__VnodeRow *old_row = reader_row(old_rows), *new_row = reader_row(new_rows);
        if (old_row == NULL || new_rows->problem != NULL)
            return;
        int order = new_row == NULL ? -1 : row_compare(old_row, new_row, old_rows->vnode_bits);
        if (order <= 0) {
            const char *flaw = admin_move_row_flaw(old_row, order == 0 ? new_row : NULL, now_ms);
            if (flaw != NULL)
                difference_add(comparison, key_of(old_row), flaw);
            comparison->keys++;
            old_rows->next++;
        }
        new_rows->next += order >= 0;
    }
}

/* Returns 0, or 1 after it has printed which shard could not be read. */
static int copies_compare(const struct admin_target *target, const struct admin_status *status,
                          struct comparison *comparison)
{
    struct reader old_rows, new_rows;
    int code = 0;
    reader_begin(&old_rows, target, status, comparison->from, comparison->vnode);
    reader_begin(&new_rows, target, status, comparison->to, comparison->vnode);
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
static int kept_compare(const struct admin_target *target, const struct admin_status *status,
                        const struct admin_moves *moves, json_t *vnodes)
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
        if (copies_compare(target, status, &comparison) != 0)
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
    static struct admin_target target;
    static struct admin_status status;
    struct admin_moves moves;
    struct admin_command_line line;
    int code = admin_command_line_read(&usage, NULL, argc, argv, &line);
    if (code >= 0)
        return code;
    code = admin_look(&line.where, &target, &status);
    if (code != 0)
        return code;
    admin_moves_read(&status, &moves);
    json_t *vnodes = line.json ? json_array() : NULL;
    code = kept_compare(&target, &status, &moves, vnodes);
    if (line.json)
        admin_json_print(ADMIN_JSON("vnodes", vnodes));
    admin_moves_free(&moves);
    admin_status_free(&status);
    return code;
}
