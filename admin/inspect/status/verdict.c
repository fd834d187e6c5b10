#include "admin/inspect/status/verdict.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/inspect/status/logins.h"
#include "admin/inspect/status/places.h"
#include "admin/inspect/status/room.h"
#include "lib/base/assert.h"
#include "lib/base/wording.h"
#include "ring/cluster/map.h"

enum {
    LINE_SIZE = ADMIN_PROBLEM_SIZE + 1024,
    LINES_MAX = ADMIN_KINDS_MAX + 32,
    NUMBERS_SHOWN_MAX = ADMIN_KIND_GROUPS_MAX,
    SHORT_LINES_MAX =
        4, /* So many later lines keep a row each, before an earlier one gets all its rows. */
};

const char *admin_cluster_text(const struct admin_status *status,
                               char text[ADMIN_CLUSTER_TEXT_SIZE])
{
    static const struct wire_id none;
    return memcmp(&status->cluster, &none, sizeof(none)) == 0
               ? NULL
               : admin_id_text(status->cluster.bytes, WIRE_ID_SIZE, text);
}

void admin_verdict_init(struct admin_verdict *verdict, const struct admin_status *status)
{
    bool has_unguarded_users = false;
    verdict->status = status;
    verdict->warnings = json_array();
    admin_health_judge(status, &verdict->health);
    for (size_t i = 0; i < status->count; i++)
        has_unguarded_users |=
            status->nodes[i].reply != NULL && status->nodes[i].reply->has_unguarded_users;
    if (admin_logins_are_locked(status))
        json_array_append_new(verdict->warnings, json_string(ADMIN_LOCKOUT_WARNING));
    if (status->map != NULL && status->map->commit == CLUSTER_COMMIT_THREE_PHASE)
        json_array_append_new(verdict->warnings, json_string(ADMIN_THREE_PHASE_WARNING));
    if (has_unguarded_users)
        json_array_append_new(
            verdict->warnings,
            json_string("users are stored, but nodes listen without keys: whoever reaches a "
                        "node's port needs no password (docs/run/keys.md)"));
    verdict->places = admin_places_judge(status->map, verdict->warnings);
    admin_room_warn(status, verdict->warnings);
}

void admin_verdict_fini(struct admin_verdict *verdict)
{
    json_decref(verdict->warnings);
    json_decref(verdict->places);
}

static void word_print(const struct admin_verdict *verdict, struct admin_screen *screen)
{
    admin_screen_gap(screen);
    if (admin_health_is_known(verdict->status))
        admin_screen_row(screen, "the cluster is %s", admin_health_name(verdict->health.state));
    else
        admin_screen_row(screen, "the state of the cluster is not known");
}

void admin_verdict_print_all(const struct admin_verdict *verdict, FILE *out)
{
    const struct admin_health *health = &verdict->health;
    word_print(verdict, &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
    for (size_t i = 0; i < health->count; i++)
        admin_print(out, "  %s [%s]\n", health->problems[i].text,
                    admin_code_row(health->problems[i].code)->code);
    if (health->left_out > 0)
        (void)fprintf(out, "  and %zu more\n", health->left_out);
    for (size_t i = 0; i < health->note_count; i++)
        admin_print(out, "  note: %s\n", health->notes[i]);
    for (size_t i = 0; i < json_array_size(verdict->warnings); i++)
        admin_print(out, "  warning: %s\n",
                    json_string_value(json_array_get(verdict->warnings, i)));
}

/* ---- Folding ---- */

struct line {
    char text[LINE_SIZE];
    char code[48]; /* " [node_silent]", or "". */
};

struct lines {
    struct line list[LINES_MAX];
    size_t count; /* Also counts those for which the list has no room. */
};

enum rank { OUTAGE, DATA_AT_RISK, PART_MISSING, OTHER, PASSING, RANK_COUNT };

static enum rank rank_of(const struct admin_problem *problem)
{
    if (problem->state == ADMIN_UNAVAILABLE)
        return OUTAGE;
    switch (problem->code) {
    case ADMIN_CLUSTER_ID_SHARED:
    case ADMIN_COPY_DIFFERS:
    case ADMIN_LOG_CONTRADICTED:
    case ADMIN_REPLICA_DIFFERS:
    case ADMIN_STATE_DAMAGED:
        return DATA_AT_RISK;
    case ADMIN_DISK_FULL:
    case ADMIN_NODE_ADDRESS_WRONG:
    case ADMIN_NODE_SILENT:
    case ADMIN_REPLICA_LOST:
    case ADMIN_ROUTER_CUT_OFF:
    case ADMIN_ROUTER_REFUSED:
    case ADMIN_ROUTER_UNREACHABLE:
        return PART_MISSING;
    case ADMIN_GROUP_MISPLACED:
    case ADMIN_HISTORY_INCOMPLETE:
    case ADMIN_NODE_COPYING:
        return PASSING;
    default:
        return OTHER;
    }
}

static struct line *line_add(struct lines *lines)
{
    static struct line discarded;
    struct line *line = lines->count < LINES_MAX ? &lines->list[lines->count] : &discarded;
    lines->count++;
    line->text[0] = line->code[0] = '\0';
    return line;
}

/* Returns the name of the zone or host (`what`) that has exactly the nodes of the kind, or NULL. */
static const char *place_of(const struct admin_problem_kind *kind, const json_t *places,
                            const char *what)
{
    for (size_t p = 0; p < json_array_size(places); p++) {
        const json_t *nodes = json_object_get(json_array_get(places, p), "nodes");
        size_t found = 0;
        if (json_array_size(nodes) != kind->node_count)
            continue;
        for (size_t i = 0; i < kind->node_count; i++) {
            for (size_t j = 0; j < kind->node_count; j++)
                found += json_integer_value(json_array_get(nodes, i)) == kind->nodes[j];
        }
        if (found == kind->node_count)
            return json_string_value(json_object_get(json_array_get(places, p), what));
    }
    return NULL;
}

/* Appends "3, 6, 9", or "3, 6, 9, ..." if there are more than those that it shows. */
static void numbers_add(char text[LINE_SIZE], const uint32_t *numbers, size_t count, size_t all)
{
    for (size_t i = 0; i < count && i < NUMBERS_SHOWN_MAX; i++)
        admin_text_add(text, LINE_SIZE, "%s%u", i == 0 ? "" : ", ", numbers[i]);
    admin_text_add(text, LINE_SIZE, "%s", all > NUMBERS_SHOWN_MAX ? ", ..." : "");
}

/* Appends whom the problems of a kind are about, such as "all 85 nodes of zone c (3, 6, ...)". */
static void subjects_add(const struct admin_verdict *verdict, const struct admin_problem_kind *kind,
                         char text[LINE_SIZE])
{
    char count[ADMIN_NUMBER_SIZE];
    admin_count(kind->count, count);
    if (kind->node_count > 1) {
        const char *zone = place_of(kind, json_object_get(verdict->places, "zones"), "zone");
        const char *host = place_of(kind, json_object_get(verdict->places, "hosts"), "host");
        if (kind->count > kind->node_count)
            admin_text_add(text, LINE_SIZE, "%s times, for ", count);
        if (zone != NULL || host != NULL)
            admin_text_add(text, LINE_SIZE, "all %zu nodes of %s %s (", kind->node_count,
                           zone != NULL ? "zone" : "host", zone != NULL ? zone : host);
        else
            admin_text_add(text, LINE_SIZE, "%zu nodes (", kind->node_count);
        numbers_add(text, kind->nodes, kind->node_count, kind->node_count);
        admin_text_add(text, LINE_SIZE, ")");
    } else if (kind->group_count > 1) {
        admin_text_add(text, LINE_SIZE, "%s %sshards (", count,
                       kind->first.code == ADMIN_COPY_DIFFERS ? "vnodes of these " : "");
        numbers_add(text, kind->groups, kind->group_count, kind->count);
        admin_text_add(text, LINE_SIZE, ")");
    } else {
        bool is_of_routers = kind->first.code == ADMIN_ROUTER_CUT_OFF ||
                             kind->first.code == ADMIN_ROUTER_REFUSED ||
                             kind->first.code == ADMIN_ROUTER_UNREACHABLE ||
                             kind->first.code == ADMIN_CERTIFICATE_EXPIRING;
        admin_text_add(text, LINE_SIZE, "%s %s", count, is_of_routers ? "routers" : "times");
    }
}

static void kind_add(const struct admin_verdict *verdict, const struct admin_problem_kind *kind,
                     struct lines *lines)
{
    const struct admin_code_row *row = admin_code_row(kind->first.code);
    struct line *line = line_add(lines);
    if (kind->count > 1) {
        subjects_add(verdict, kind, line->text);
        admin_text_add(line->text, LINE_SIZE, ", such as: ");
    }
    admin_text_add(line->text, LINE_SIZE, "%s", kind->first.text);
    /* Before `init` no shard has a leader, and the advice of the codes is for a cluster that exists. */
    if (verdict->status->map != NULL && !admin_problem_has_advice(&kind->first))
        admin_text_add(line->text, LINE_SIZE, ". %.*s", (int)strlen(row->advice) - 1, row->advice);
    (void)snprintf(line->code, sizeof(line->code), " [%s]", row->code);
}

static void notes_add(const struct admin_health *health, struct lines *lines)
{
    for (size_t i = 0; i < health->note_count; i++) {
        size_t earlier = 0, later = 0;
        for (size_t j = 0; j < health->note_count; j++) {
            bool is_like = strcmp(health->note_formats[i], health->note_formats[j]) == 0;
            earlier += is_like && j < i;
            later += is_like && j > i;
        }
        if (earlier > 0)
            continue;
        struct line *line = line_add(lines);
        admin_text_add(line->text, LINE_SIZE, "note: %s", health->notes[i]);
        if (later > 0)
            admin_text_add(line->text, LINE_SIZE, " (and %zu more like it)", later);
    }
}

static void lines_find(const struct admin_verdict *verdict, struct lines *lines)
{
    const struct admin_health *health = &verdict->health;
    lines->count = 0;
    for (enum rank rank = 0; rank < RANK_COUNT; rank++) {
        for (size_t i = 0; i < health->kind_count; i++) {
            if (rank_of(&health->kinds[i].first) == rank)
                kind_add(verdict, &health->kinds[i], lines);
        }
    }
    notes_add(health, lines);
    for (size_t i = 0; i < json_array_size(verdict->warnings); i++)
        admin_text_add(line_add(lines)->text, LINE_SIZE, "warning: %s",
                       json_string_value(json_array_get(verdict->warnings, i)));
}

/* ---- Fitting ---- */

static size_t rows_of(const struct admin_screen *screen, const char *text, const char *code)
{
    struct admin_screen counter = {.columns = screen->columns};
    admin_screen_text(&counter, "  %s%s", text, code);
    return counter.rows;
}

/* Prints the beginning of the line in one row. It stops before a command, since half of one would mislead. */
static void short_print(const struct line *line, struct admin_screen *screen)
{
    char *worded = base_wording_for_operators(line->text);
    size_t size = strcspn(worded, "`"), room = screen->columns - strlen(line->code) - 6;
    TORC_ASSERT(room < screen->columns);
    for (size = size < room ? size : room; size > 0 && worded[size] != ' ';)
        size--;
    admin_screen_row(screen, "  %.*s ...%s", (int)size, worded, line->code);
    free(worded);
}

void admin_verdict_print(const struct admin_verdict *verdict, size_t rows_max,
                         struct admin_screen *screen)
{
    static const char hint[] = "`torc-admin status --verbose` shows more";
    static struct lines lines;
    size_t shown = 0, wanted = 0;
    lines_find(verdict, &lines);
    word_print(verdict, screen);
    const size_t listed = lines.count < LINES_MAX ? lines.count : LINES_MAX;
    for (size_t i = 0; i < listed; i++)
        wanted += rows_of(screen, lines.list[i].text, lines.list[i].code);
    const bool all_fit = screen->rows + wanted <= rows_max;
    const size_t hint_rows = all_fit ? 0 : rows_of(screen, hint, "and 100 more; ");
    for (; shown < listed && screen->rows + hint_rows < rows_max; shown++) {
        const struct line *line = &lines.list[shown];
        size_t rows = rows_of(screen, line->text, line->code), later = listed - shown - 1;
        size_t kept = hint_rows + (later < SHORT_LINES_MAX ? later : SHORT_LINES_MAX);
        if (all_fit || rows == 1 || screen->rows + rows + kept <= rows_max)
            admin_screen_text(screen, "  %s%s", line->text, line->code);
        else
            short_print(line, screen);
    }
    if (shown < lines.count)
        admin_screen_text(screen, "  and %zu more; %s", lines.count - shown, hint);
    else if (!all_fit)
        admin_screen_text(screen, "  %s", hint);
}
