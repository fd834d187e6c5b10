/* Prints the steps of a run and its outcome, in 100 columns. */
#include <stdio.h>
#include <string.h>

#include "lib/base/program.h"
#include "tools/demo/demo.h"

enum { WHO_COLUMN = 12, WHO_WIDTH = 18, SENTENCE_COLUMN = WHO_COLUMN + 2 };

#define PLAIN  "0"
#define BOLD   "1"
#define RED    "1;31"
#define GREEN  "1;32"
#define YELLOW "33"
#define CYAN   "1;36"

static void set_colour(const struct demo *demo, const char *colour)
{
    if (demo->has_colour)
        printf("\033[%sm", colour);
}

/* Prints a text from `column` on, which the cursor has reached, and wraps it there. */
static void print_wrapped(const struct demo *demo, const char *colour, const char *text,
                          size_t column)
{
    set_colour(demo, colour);
    base_program_print_text(stdout, text, column, column);
    set_colour(demo, PLAIN);
}

static void print_remark(const struct demo *demo, const char *colour, const char *text)
{
    printf("%*s", SENTENCE_COLUMN, "");
    print_wrapped(demo, colour, text, SENTENCE_COLUMN);
}

void demo_print_head(const struct demo *demo)
{
    print_wrapped(demo, PLAIN, demo_introduction(&demo->plan), 0);
    if (demo->plan.fault == LOCKSTEP_NO_FAULT)
        print_wrapped(demo, YELLOW,
                      "A line \"If ... dies now\" comes from a run with that death, and holds "
                      "until the next such line.",
                      0);
    printf("\nstep    ms  %-*swhat\n", WHO_WIDTH, "who");
}

static const char *colour_of(const struct lockstep_event *event)
{
    if (event->is_lost || event->kind == LOCKSTEP_DIES || event->kind == LOCKSTEP_NETWORK_CUT)
        return RED;
    if (event->kind == LOCKSTEP_SYNCS || event->kind == LOCKSTEP_APPLIES)
        return GREEN;
    return event->to != 0 ? CYAN : BOLD;
}

static void print_event(const struct demo *demo, const struct lockstep_event *event)
{
    char who[LOCKSTEP_TEXT_SIZE], to[LOCKSTEP_TEXT_SIZE], what[LOCKSTEP_TEXT_SIZE] = "";
    lockstep_names(event->from, who);
    if (event->from == 0)
        lockstep_append(who, "network");
    if (event->to != 0)
        lockstep_append(who, " -> %s", lockstep_names(event->to, to));
    lockstep_append(what, "%s%s", event->text, event->is_lost ? " (lost)" : "");
    printf("%-*s", WHO_WIDTH, who);
    print_wrapped(demo, colour_of(event), what, WHO_COLUMN + WHO_WIDTH);
}

void demo_print_step(const struct demo *demo, const struct lockstep_run *run, uint32_t step)
{
    bool is_first = true;
    for (size_t i = 0; i < run->event_count; i++) {
        const struct lockstep_event *event = &run->events[i];
        if (event->step != step)
            continue;
        if (is_first)
            printf("%4u %5llu  ", step, (unsigned long long)event->ms);
        else
            printf("%*s", WHO_COLUMN, "");
        is_first = false;
        print_event(demo, event);
        const char *sentence = demo_sentence(&demo->plan, event);
        const struct lockstep_event *next = i + 1 < run->event_count ? event + 1 : NULL;
        bool is_shared =
            next != NULL && next->step == step && demo_sentence(&demo->plan, next) == sentence;
        if (sentence != NULL && !is_shared)
            print_remark(demo, PLAIN, sentence);
    }
}

/* ---- What a death would do ---- */

static const char *fate_of(const struct lockstep_plan *plan, const struct lockstep_run *run,
                           const struct lockstep_event *death)
{
    const struct lockstep_event *request = lockstep_find(run, LOCKSTEP_SENDS, "REQUEST");
    bool one_shard = plan->commit == LOCKSTEP_ONE_SHARD;
    if (!run->is_acknowledged)
        return "the client gets an error.";
    if (request->step > death->step)
        return "the client sends its write there.";
    if (lockstep_find(run, LOCKSTEP_HAS_REPLY, NULL)->step < death->step)
        return one_shard ? "the acknowledged write stays." : "both shards end up committed.";
    if (one_shard)
        return run->first_try_counts ? "keeps the write; the client's retry gets its reply."
                                     : "lacks the write; the client's retry brings it.";
    return run->first_try_counts ? "this attempt still commits." : "only a later attempt commits.";
}

void demo_print_if_killed(struct demo *demo, uint32_t step)
{
    char text[LOCKSTEP_TEXT_SIZE] = "", names[LOCKSTEP_TEXT_SIZE];
    struct lockstep_plan plan = demo->plan;
    struct lockstep_run run;
    plan.fault = LOCKSTEP_KILL;
    plan.at = step;
    lockstep_run(&plan, &run);
    const struct lockstep_event *death = lockstep_find(&run, LOCKSTEP_DIES, NULL), *heir = death;
    while (heir < run.events + run.event_count - 1 && heir->kind != LOCKSTEP_LEADS)
        heir++;
    lockstep_append(text, "If %s dies now: ", lockstep_names(death->from, names));
    if (lockstep_flaw(&run) != NULL)
        lockstep_append(text, "%s", lockstep_flaw(&run));
    else
        lockstep_append(text, "%s takes over, and %s", lockstep_names(heir->from, names),
                        fate_of(&plan, &run, death));
    lockstep_run_fini(&run);
    if (strcmp(text, demo->if_killed) != 0)
        print_remark(demo, YELLOW, text);
    memcpy(demo->if_killed, text, sizeof(text));
}

/* ---- The outcome ---- */

void demo_print_end(const struct demo *demo, const struct lockstep_run *run)
{
    const char *flaw = lockstep_flaw(run);
    const struct lockstep_costs *costs = &run->costs;
    printf("\nThe replicas end with");
    for (uint32_t i = 0; i < run->key_count; i++)
        printf("%s %s = %lld", i == 0 ? "" : " and", run->keys[i].name,
               (long long)run->keys[i].value);
    printf(". The client had %s after %llu ms.\n", run->is_acknowledged ? "its reply" : "an error",
           (unsigned long long)(run->reply_ms - run->request_ms));
    if (flaw != NULL)
        print_wrapped(demo, RED, flaw, 0);
    else if (run->keys[0].changes == 0)
        print_wrapped(demo, GREEN, "The request had no effect.", 0);
    else
        print_wrapped(demo, GREEN,
                      run->key_count == 1 ? "The write took effect exactly once."
                                          : "The transaction took effect in both shards, once.",
                      0);
    if (demo->plan.fault != LOCKSTEP_NO_FAULT)
        return;
    printf("It took %u messages, %u syncs and %u log %s. To see a death, try --kill-at STEP.\n",
           costs->messages, costs->syncs, costs->entries,
           costs->entries == 1 ? "entry" : "entries");
}
