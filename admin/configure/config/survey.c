#include "admin/configure/config/survey.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/configure/config/processes.h"

enum { NAMED_MAX = 3 };

/* The kinds of notes about a setting of a process, the most urgent first. */
enum finding { REFUSED, PENDING, OVERRIDDEN, DIFFERS, FINDING_COUNT, NOTHING = FINDING_COUNT };

/* ---- Findings ---- */

static bool is_from_here(const struct admin_setting_report *row)
{
    return strcmp(row->source, "default") != 0 && strcmp(row->source, "cluster") != 0;
}

/* Whether another process of the same program has another value. */
static bool differs(const struct admin_config_processes *all,
                    const struct admin_config_process *process,
                    const struct admin_setting_report *row)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct admin_config_process *other = &all->list[i];
        if (other->program != process->program || !admin_config_is_current(all, other))
            continue;
        const struct admin_setting_report *its = admin_config_row(other, row->name);
        if (its == NULL || strcmp(its->value, row->value) != 0)
            return true;
    }
    return false;
}

/* A process that has not taken the newest settings yet will do so in a moment, and gets no note. */
static enum finding finding_of(const struct admin_config_processes *all,
                               const struct admin_config_process *process,
                               const struct admin_setting_report *row)
{
    if (row == NULL || !admin_config_is_current(all, process))
        return NOTHING;
    if (row->refusal[0] != '\0')
        return REFUSED;
    if (row->pending[0] != '\0')
        return PENDING;
    if (row->is_local || !is_from_here(row))
        return NOTHING;
    const char *stored = cluster_config_get(&all->stored.lists[process->program], row->name);
    if (stored != NULL)
        return strcmp(stored, row->value) != 0 ? OVERRIDDEN : NOTHING;
    return differs(all, process, row) ? DIFFERS : NOTHING;
}

/* ---- Notes ---- */

struct subject { /* The processes that share a note. */
    enum cluster_program program;
    const char *names[NAMED_MAX];
    size_t count;
};

static void subject_add(struct subject *subject, const struct admin_config_process *process)
{
    if (subject->count < NAMED_MAX)
        subject->names[subject->count] = process->name;
    subject->count++;
}

/* Returns "node 1", "nodes 1, 2 and 3", or "nodes 1, 2, 3 and 9 more". */
static struct admin_text subject_text(const struct subject *subject)
{
    struct admin_text text =
        admin_text("%s", subject->count == 1 ? admin_config_one(subject->program)
                                             : admin_config_all(subject->program));
    for (size_t i = 0; i < subject->count && i < NAMED_MAX; i++)
        admin_text_add(&text, "%s%s", admin_list_gap(i, subject->count), subject->names[i]);
    if (subject->count > NAMED_MAX)
        admin_text_add(&text, " and %zu more", subject->count - NAMED_MAX);
    return text;
}

static struct admin_text note_text(const struct admin_config_processes *all, enum finding finding,
                                   const struct subject *subject,
                                   const struct admin_setting_report *row)
{
    const char *source = strcmp(row->source, "file") == 0 ? "a local file" : row->source;
    struct admin_text who = subject_text(subject);
    if (finding == REFUSED)
        return admin_text("%s: not in force on %s: %s", row->name, who.text, row->refusal);
    if (finding == PENDING)
        return admin_text("%s: %s awaits a restart of %s", row->name, row->pending, who.text);
    if (finding == OVERRIDDEN)
        return admin_text(
            "%s: %s from %s overrides the stored %s on %s", row->name, row->value, source,
            cluster_config_get(&all->stored.lists[subject->program], row->name), who.text);
    return admin_text("%s: %s from %s only on %s", row->name, row->value, source, who.text);
}

/* Adds a note for all processes of which the same is true, if process `first` is the first of them. */
static void note_row(const struct admin_config_processes *all, size_t first, enum finding finding,
                     const struct admin_setting_report *row, struct admin_config_notes *notes)
{
    struct subject subject = {.program = all->list[first].program};
    for (size_t i = 0; i < all->count; i++) {
        const struct admin_config_process *process = &all->list[i];
        const struct admin_setting_report *its = admin_config_row(process, row->name);
        if (process->program != subject.program || finding_of(all, process, its) != finding ||
            (finding >= OVERRIDDEN &&
             (strcmp(its->value, row->value) != 0 || strcmp(its->source, row->source) != 0)))
            continue;
        if (i < first)
            return;
        subject_add(&subject, process);
    }
    if (subject.count == 0 || notes->count == ADMIN_CONFIG_NOTES_MAX)
        return;
    notes->names[notes->count] = row->name;
    notes->texts[notes->count++] = note_text(all, finding, &subject, row);
}

static void find_notes(const struct admin_config_processes *all, struct admin_config_notes *notes)
{
    notes->count = 0;
    for (enum finding finding = REFUSED; finding < FINDING_COUNT; finding++) {
        for (size_t p = 0; p < all->count && notes->count < ADMIN_CONFIG_NOTES_MAX; p++) {
            const struct admin_config_report *report = all->list[p].report;
            for (size_t i = 0; report != NULL && i < report->setting_count; i++) {
                if (finding_of(all, &all->list[p], &report->settings[i]) == finding)
                    note_row(all, p, finding, &report->settings[i], notes);
            }
        }
    }
}

void admin_config_notes_find(const struct admin_status *status,
                             struct admin_config_notes *ret_notes)
{
    struct admin_config_processes all;
    admin_config_processes_find(status, &all);
    find_notes(&all, ret_notes);
    admin_config_processes_free(&all);
}

/* ---- JSON ---- */

static json_t *process_json(const struct admin_config_process *process)
{
    const struct admin_config_report *report = process->report;
    json_t *settings = json_object();
    for (size_t i = 0; report != NULL && i < report->setting_count; i++) {
        const struct admin_setting_report *row = &report->settings[i];
        ADMIN_JSON_SET(settings, row->name,
                       ADMIN_JSON("value", row->value, "source", admin_json_label(row->source),
                                  "pending", admin_json_label(row->pending), "refusal",
                                  admin_json_label(row->refusal)));
    }
    return ADMIN_JSON(
        "program", admin_config_one(process->program), "name", process->name, "version",
        admin_json_number(report != NULL, report != NULL ? report->version : 0), "http",
        admin_json_label(report != NULL ? report->http : ""), "settings", settings);
}

json_t *admin_config_json(const struct admin_status *status)
{
    struct admin_config_processes all;
    static struct admin_config_notes notes;
    json_t *stored = json_object(), *texts = json_array(), *processes = json_array();
    admin_config_processes_find(status, &all);
    find_notes(&all, &notes);
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct cluster_stored_list *list = &all.stored.lists[program];
        json_t *values = json_object();
        for (size_t i = 0; i < list->count; i++)
            ADMIN_JSON_SET(values, list->settings[i].name, list->settings[i].value);
        ADMIN_JSON_SET(stored, admin_config_all(program), values);
    }
    for (size_t i = 0; i < notes.count; i++)
        json_array_append_new(texts, json_string(notes.texts[i].text));
    for (size_t i = 0; i < all.count; i++)
        json_array_append_new(processes, process_json(&all.list[i]));
    json_t *json = ADMIN_JSON("version", all.stored.version, "stored", stored, "notes", texts,
                              "processes", processes);
    admin_config_processes_free(&all);
    return json;
}
