/*
 * admin/cli/progress -- shows how far a long task is. On a terminal it redraws a bar with rate and time
 * left. Elsewhere it prints a plain line every few seconds.
 */
#ifndef TORC_ADMIN_CLI_PROGRESS_H
#define TORC_ADMIN_CLI_PROGRESS_H

#include <stdint.h>
#include <stdio.h>

#include "admin/cli/speed.h"

struct admin_progress {
    FILE *out;
    const char *label; /* "loading" */
    const char *unit;  /* "keys" */
    uint64_t total;
    uint64_t start_ms, shown_ms;
    struct admin_speed speed;
    bool terminal;
    bool drawn; /* The bar is on the current line. */
};

/* Starts the clock. Borrows `label` and `unit`. A task with a `total` of 0 shows nothing. */
void admin_progress_start(struct admin_progress *progress, FILE *out, const char *label,
                          const char *unit, uint64_t total);
/* Cheap enough for every step: draws at most ten times a second, or prints a line every 5 s. */
void admin_progress_show(struct admin_progress *progress, uint64_t done);
/* Ends the line with the bar, if there is one, so that other text can follow before the next
 * bar. */
void admin_progress_break(struct admin_progress *progress);
/* Draws the final state and ends the line, so that other output can follow. */
void admin_progress_end(struct admin_progress *progress, uint64_t done);

#endif /* TORC_ADMIN_CLI_PROGRESS_H */
