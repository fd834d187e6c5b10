/*
 * lib/base/process_events -- logs what nodes and routers have in common: a loop that stood still, messages
 * that were refused, and lines that the rate limit has suppressed.
 */
#ifndef TORC_LIB_BASE_PROCESS_EVENTS_H
#define TORC_LIB_BASE_PROCESS_EVENTS_H

#include <stdint.h>

#include "lib/base/status.h"

enum {
    BASE_LOOK_INTERVAL_MS = 1000,
    BASE_PROCESS_NAME_SIZE = 160,
    BASE_REFUSAL_REASONS = 3,
};

struct base_process_events {           /* Starts as all zero, but for `name`. */
    char name[BASE_PROCESS_NAME_SIZE]; /* The field that names the process, such as "node=1". */
    uint64_t looked_ms;
    struct {
        uint64_t count, log_at_ms;
        uint64_t first_ms, last_ms; /* The looks before the first and the last of these `count`. */
        uint32_t node;              /* The sender that the last one named. */
    } refused[BASE_REFUSAL_REASONS];
};

/* Counts a message that was refused, if the status shows a fault: late and repeated messages are usual. */
void base_process_events_refused(struct base_process_events *events, enum torc_status status,
                                 uint32_t node);
/* Call it every BASE_LOOK_INTERVAL_MS. False: the loop has stood still since the last call. Messages
 * may still wait then, so the caller must not yet judge who is silent. */
bool base_process_events_look(struct base_process_events *events, uint64_t now_ms);

#endif /* TORC_LIB_BASE_PROCESS_EVENTS_H */
