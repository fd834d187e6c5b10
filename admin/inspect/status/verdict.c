#include "admin/inspect/status/verdict.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/inspect/status/logins.h"
#include "admin/inspect/status/places.h"
#include "admin/inspect/status/room.h"
#include "lib/base/assert.h"
#include "ring/cluster/map.h"

enum {
    LINES_MAX = ADMIN_KINDS_MAX + ADMIN_CODE_COUNT + 32,
    NUMBERS_SHOWN_MAX = 6,
    /* So many later causes, notes and warnings keep a row each, before an earlier one gets all its rows. */
    SHORT_LINES_MAX = 4,
};

struct admin_text admin_cluster_text(const struct admin_status *status)
{
    static const struct wire_id none;
    return memcmp(&status->cluster, &none, sizeof(none)) == 0
               ? admin_text("")
               : admin_id_text(status->cluster.bytes, WIRE_ID_SIZE);
}

void admin_verdict_init(struct admin_verdict *verdict, const struct admin_status *status)
{
    bool has_unguarded_users = false;
    verdict->status = status;
    verdict->warnings = json_array();
    admin_health_judge(status, &verdict->health);
    admin_machines_find(status, &verdict->machines);
    admin_causes_find(&verdict->health, &verdict->machines, &verdict->causes);
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);)
        has_unguarded_users |= at.report->has_unguarded_users && !at.report->refuses_users;
    if (admin_logins_are_locked(status))
        ADMIN_WARN(verdict->warnings, LOCKED_OUT);
    if (status->map != NULL && status->map->commit == CLUSTER_COMMIT_THREE_PHASE)
        ADMIN_WARN(verdict->warnings, THREE_PHASE);
    if (has_unguarded_users)
        ADMIN_WARN(verdict->warnings, USERS_UNGUARDED);
    verdict->places = admin_places_judge(status->map, verdict->warnings);
    admin_room_warn(status, verdict->warnings);
}

void admin_verdict_fini(struct admin_verdict *verdict)
{
    json_decref(verdict->warnings);
    json_decref(verdict->places);
    admin_machines_free(&verdict->machines);
}

static void word_print(const struct admin_verdict *verdict, struct admin_screen *screen)
{
    admin_screen_gap(screen);
    if (admin_status_has_answer(verdict->status))
        admin_screen_row(screen, "the cluster is %s", admin_health_name(verdict->health.state));
    else
        admin_screen_row(screen, "the state of the cluster is not known");
}

static void cause_print(const struct admin_verdict *verdict, const struct admin_cause *cause,
                        FILE *out)
{
    const struct admin_health *health = &verdict->health;
    fprintf(out, "  %s.\n", cause->title.text);
    for (int of_effects = 0; of_effects <= 1; of_effects++) {
        for (const struct admin_problem *problem = health->problems;
             problem < health->problems + health->count; problem++) {
            if (admin_causes_of(&verdict->causes, problem) == cause->code &&
                (problem->code != cause->code) == of_effects)
                fprintf(out, "    %s%s [%s]\n", of_effects ? "as a result: " : "", problem->text,
                        admin_code_row(problem->code)->code);
        }
    }
}

void admin_verdict_print_all(const struct admin_verdict *verdict, FILE *out)
{
    const struct admin_health *health = &verdict->health;
    word_print(verdict, &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
    for (size_t i = 0; i < verdict->causes.count; i++)
        cause_print(verdict, &verdict->causes.list[i], out);
    if (health->left_out > 0)
        (void)fprintf(out, "  and %zu more\n", health->left_out);
    for (size_t i = 0; i < health->note_count; i++)
        fprintf(out, "  note: %s\n", health->notes[i].text);
    for (size_t i = 0; i < json_array_size(verdict->warnings); i++)
        fprintf(out, "  warning: %s\n", json_string_value(json_array_get(verdict->warnings, i)));
}

/* ---- Folding ---- */

struct line {
    struct admin_text words;
    const char *code;                    /* Such as "node_silent". NULL: the line has none. */
    enum { REMARK, TITLE, DETAIL } part; /* A title has at least one detail after it. */
};

struct lines {
    struct line list[LINES_MAX];
    size_t count; /* Also counts those for which the list has no room. */
};

static struct line *line_add(struct lines *lines)
{
    static struct line discarded;
    struct line *line = lines->count < LINES_MAX ? &lines->list[lines->count] : &discarded;
    lines->count++;
    line->words.text[0] = '\0';
    line->code = NULL;
    line->part = REMARK;
    return line;
}

/* Appends "3, 6, 9", or "3, 6, 9, ..." if there are more than those that it shows. */
static void numbers_add(struct admin_text *text, const uint32_t *numbers, size_t count)
{
    for (size_t i = 0; i < count && i < NUMBERS_SHOWN_MAX; i++)
        admin_text_add(text, "%s%u", i == 0 ? "" : ", ", numbers[i]);
    admin_text_add(text, "%s", count > NUMBERS_SHOWN_MAX ? ", ..." : "");
}

/* Appends whom the problems of a kind are about, such as "85 nodes (3, 6, ...)". */
static void subjects_add(const struct admin_problem_kind *kind, struct admin_text *text)
{
    const struct admin_text count = admin_count(kind->count);
    if (kind->node_count > 1) {
        if (kind->count > kind->node_count)
            admin_text_add(text, "%s times, for ", count.text);
        admin_text_add(text, "%zu nodes (", kind->node_count);
        numbers_add(text, kind->nodes, kind->node_count);
        admin_text_add(text, ")");
    } else if (kind->group_count > 1) {
        admin_text_add(text, "%s %sshards (", count.text,
                       kind->first.code == ADMIN_COPY_DIFFERS ? "vnodes of these " : "");
        numbers_add(text, kind->groups, kind->group_count);
        admin_text_add(text, ")");
    } else {
        bool is_of_routers = admin_code_row(kind->first.code)->subject == ADMIN_OF_ROUTERS;
        admin_text_add(text, "%s %s", count.text, is_of_routers ? "routers" : "times");
    }
}

/* An effect has no advice, but keeps what the text says about settings. */
static void effect_add(const struct admin_problem *problem, struct admin_text *text)
{
    if (problem->advice_at == 0)
        admin_text_add(text, "%s", problem->text);
    else
        admin_text_add(text, "%.*s%s", (int)problem->finding_size, problem->text,
                       problem->settings_at == 0 ? "" : problem->text + problem->settings_at);
}

static void kind_add(const struct admin_verdict *verdict, const struct admin_problem_kind *kind,
                     bool is_effect, struct lines *lines)
{
    struct line *line = line_add(lines);
    line->part = DETAIL;
    line->code = admin_code_row(kind->first.code)->code;
    admin_text_add(&line->words, "%s", is_effect ? "as a result: " : "");
    if (kind->count > 1) {
        subjects_add(kind, &line->words);
        admin_text_add(&line->words, ", such as: ");
    }
    if (is_effect) {
        effect_add(&kind->first, &line->words);
        return;
    }
    admin_text_add(&line->words, "%s", kind->first.text);
    /* Before `init` no shard has a leader, and the advice of the codes is for a cluster that exists. */
    if (verdict->status->map != NULL && kind->first.advice_at == 0)
        admin_text_add(&line->words, ". %s", admin_code_advice(kind->first.code).text);
}

static void cause_add(const struct admin_verdict *verdict, const struct admin_cause *cause,
                      struct lines *lines)
{
    const struct admin_health *health = &verdict->health;
    struct line *line = line_add(lines);
    line->part = TITLE;
    admin_text_add(&line->words, "%s.", cause->title.text);
    for (int of_effects = 0; of_effects <= 1; of_effects++) {
        for (size_t i = 0; i < health->kind_count; i++) {
            if (verdict->causes.of_kind[i] == cause->code &&
                (health->kinds[i].first.code != cause->code) == of_effects)
                kind_add(verdict, &health->kinds[i], of_effects, lines);
        }
    }
}

static void notes_add(const struct admin_health *health, struct lines *lines)
{
    for (size_t i = 0; i < health->note_count; i++) {
        size_t earlier = 0, later = 0;
        for (size_t j = 0; j < health->note_count; j++) {
            bool is_like = health->note_codes[i] == health->note_codes[j];
            earlier += is_like && j < i;
            later += is_like && j > i;
        }
        if (earlier > 0)
            continue;
        struct line *line = line_add(lines);
        admin_text_add(&line->words, "note: %s", health->notes[i].text);
        if (later > 0)
            admin_text_add(&line->words, " (and %zu more like it)", later);
    }
}

static void lines_find(const struct admin_verdict *verdict, struct lines *lines)
{
    const struct admin_health *health = &verdict->health;
    lines->count = 0;
    for (size_t i = 0; i < verdict->causes.count; i++)
        cause_add(verdict, &verdict->causes.list[i], lines);
    notes_add(health, lines);
    for (size_t i = 0; i < json_array_size(verdict->warnings); i++)
        admin_text_add(&line_add(lines)->words, "warning: %s",
                       json_string_value(json_array_get(verdict->warnings, i)));
}

/* ---- Fitting ---- */

static struct admin_text tag_of(const struct line *line)
{
    return line->code == NULL ? admin_text("") : admin_text(" [%s]", line->code);
}

static void line_print(const struct line *line, struct admin_screen *screen)
{
    admin_screen_text(screen, "%s%s%s", line->part == DETAIL ? "    " : "  ", line->words.text,
                      tag_of(line).text);
}

static size_t rows_of(const struct admin_screen *screen, const struct line *line)
{
    struct admin_screen counter = {.columns = screen->columns};
    line_print(line, &counter);
    return counter.rows;
}

/* Prints a text in one row, and cuts it if need be. It stops before a command, since half of one would mislead. */
static void short_print(const char *text, const char *code, struct admin_screen *screen)
{
    size_t size = strcspn(text, "`"), room = screen->columns - strlen(code) - 6;
    TORC_ASSERT(room < screen->columns);
    const bool fits = text[size] == '\0' && size <= room;
    for (size = size < room ? size : room; !fits && size > 0 && text[size] != ' ';)
        size--;
    admin_screen_row(screen, "  %.*s%s%s", (int)size, text, fits ? "" : " ...", code);
}

/* Prints a remark, or a title with those of its details that fit into `rows`. Uses one row in any case. */
static void item_print(const struct line *head, const struct line *end, size_t rows,
                       struct admin_screen *screen)
{
    const size_t rows_max = screen->rows + rows;
    const struct line *first = head->part == TITLE ? head + 1 : head;
    if (rows_of(screen, head) + (first == head ? 0 : rows_of(screen, first)) > rows) {
        short_print(head->words.text, tag_of(first).text, screen);
        return;
    }
    for (const struct line *line = head; line < end; line++) {
        if (screen->rows + rows_of(screen, line) <= rows_max)
            line_print(line, screen);
    }
}

void admin_verdict_print(const struct admin_verdict *verdict, size_t rows_max,
                         struct admin_screen *screen)
{
#define HINT admin_text("%s shows more", ADMIN_COMMAND("status --verbose")).text
    const struct line longest_hint = {.words = admin_text("and 100 more; %s", HINT)};
    static struct lines lines;
    size_t wanted = 0;
    lines_find(verdict, &lines);
    word_print(verdict, screen);
    const struct line *line = lines.list;
    const struct line *end = line + (lines.count < LINES_MAX ? lines.count : LINES_MAX);
    size_t left = lines.count - (size_t)(end - line); /* Causes, notes and warnings. */
    for (const struct line *at = line; at < end; at++) {
        wanted += rows_of(screen, at);
        left += at->part != DETAIL;
    }
    const bool all_fit = screen->rows + wanted <= rows_max;
    const size_t hint_rows = all_fit ? 0 : rows_of(screen, &longest_hint);
    for (; line < end && screen->rows + hint_rows < rows_max; left--) {
        const size_t rows = rows_max - hint_rows - screen->rows;
        const size_t kept = all_fit ? 0 : left - 1 < SHORT_LINES_MAX ? left - 1 : SHORT_LINES_MAX;
        const struct line *head = line++;
        while (line < end && line->part == DETAIL)
            line++;
        item_print(head, line, rows > kept ? rows - kept : 1, screen);
    }
    if (left > 0)
        admin_screen_text(screen, "  and %zu more; %s", left, HINT);
    else if (!all_fit)
        admin_screen_text(screen, "  %s", HINT);
#undef HINT
}
