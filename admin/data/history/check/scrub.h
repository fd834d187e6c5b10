/*
 * admin/data/history/check/scrub -- reads an archive back again and again at a bounded rate, with the code of
 * `history check --quick`. ../README.md has the rounds and their pauses.
 *
 * It gets the time only through its configuration, and prints nothing. So a test can run it in simulated time.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_CHECK_SCRUB_H
#define TORC_ADMIN_DATA_HISTORY_CHECK_SCRUB_H

#include "admin/data/history/check/finding.h"
#include "admin/data/objects/objects.h"

enum {
    ADMIN_SCRUB_RATE = 16 << 20,
    ADMIN_SCRUB_REQUEST_SIZE = 160 << 10, /* Each request counts as so many further bytes. */
    ADMIN_SCRUB_PAUSE_MS = 10000,
};

struct admin_scrub_config {
    struct admin_objects *objects; /* Borrowed. No other thread may use the handle. */
    uint64_t bytes_per_second;
    uint64_t pause_ms; /* The shortest time between two rounds of a kind. */
    void *context;
    uint64_t (*now_ms)(void *context);
    bool (*wait)(void *context, uint64_t ms); /* Also gets 0. False: give the round up. */
    struct admin_history_written (*look)(void *context);
    void (*tell)(void *context, const struct admin_history_finding *finding);
};

struct admin_scrubber; /* Opaque. */

struct admin_scrubber *admin_scrubber_new(const struct admin_scrub_config *config);
void admin_scrubber_free(struct admin_scrubber *scrubber); /* NULL is a no-op. */
/* Runs the rounds that are due, which may take days. Without any it sends no request, so call it each second. */
void admin_scrubber_run(struct admin_scrubber *scrubber);

#endif /* TORC_ADMIN_DATA_HISTORY_CHECK_SCRUB_H */
