/*
 * tests/unit/admin/services/record/rig -- a recorder between three real nodes and an archive in memory. The rig keeps
 * what clients have written in a model, and compares the archive with that.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_SERVICES_RECORD_RIG_H
#define TORC_TESTS_UNIT_ADMIN_SERVICES_RECORD_RIG_H

#include <criterion/criterion.h>

#include "admin/services/record/recorder.h"
#include "tests/lib/trio_map.h"

enum { RIG_SHARDS = 3, RIG_INTERVAL_MS = 100, RIG_JOBS_MAX = 4096 };

struct rig {
    struct trio *trio;
    struct admin_objects *objects;
    struct admin_recorder_config config; /* For the next rig_start_recorder. */
    struct admin_recorder *recorder;     /* NULL: none runs. */
    const struct admin_recorder_status *status;
    const struct admin_history_state *state;
    struct counting counting; /* The recorder's memory. */
    struct store_batch *model;
    int64_t clock_shift_ms; /* That of the recorder's wall clock. */
    int64_t nodes_shift_ms; /* That of the wall clocks in the nodes' messages to the recorder. */
    char notes[4096];       /* "EVENT: TEXT" and a newline for each note. */
    uint64_t sent[TORC__WIRE__BACKUP__STEP__REPORT + 1], answers_size;

    /* Faults. The functions may be NULL. */
    bool expects_damage;
    uint64_t stall_ms; /* The recorder runs only once in so many ms. 0: always. */
    bool (*loses)(uint32_t node, const Torc__Wire__Backup *step);
    void (*changes_rows)(uint8_t *payload, size_t size); /* Gets each answer to a step. */
    bool (*runs_job)(
        struct admin_record_job *job); /* In the place of the store. False: the job waits. */

    /* The rest is the rig's own. */
    struct base_builder answers;
    struct wire_arena *arena;
    struct admin_record_job *jobs[RIG_JOBS_MAX];
    size_t job_count;
    uint64_t due_us, request_number, value_count;
};

extern struct rig rig;

/* For TestSuite. The cluster has the newest feature level, and no recorder runs yet. */
void rig_set_up(void);
void rig_set_up_at(uint32_t level);
void rig_tear_down(void);
/* Takes the nodes' messages again, after a test has passed them elsewhere. */
void rig_listen(void);

/* Replaces the cluster by what it was before its first key and its history, as old disks would. */
void rig_go_back(void);

/* Goes on from the archive's newest point, or with an empty state if that is damaged. */
void rig_start_recorder(void);
/* As if its process died. */
void rig_kill_recorder(void);
void rig_run(uint64_t ms);
/* Runs until the recorder has stored a point whose cut comes after this call. */
void rig_next_point(void);
/* Runs until such a point is complete, and compares its rows with the model. */
void rig_expect_model(void);
/* Returns the status of node 1, with the recorder's report. */
const Torc__Wire__StatusReply *rig_status(void);
/* Runs until the recorder has ended, and returns how. */
enum admin_recorder_end rig_end(void);

/* Runs a request until it is done, while the recorder stands still. It takes PUT, APPEND and DELETE. */
void rig_write(const struct wire_op *ops, uint16_t count);
void rig_model(const struct wire_op *ops, uint16_t count); /* Changes only the model. */
/* A value has this size, and differs from all earlier ones. It is valid until the next call. */
struct base_bytes rig_value(size_t size);
void rig_put(const char *key, size_t size);
void rig_delete(const char *key);
/* Puts `count` keys "PREFIX0", "PREFIX1" and so on. */
void rig_fill(const char *prefix, unsigned count, size_t size);

uint32_t rig_vnode_of(const char *key);
void rig_move(uint32_t vnode, uint32_t shard); /* Returns when the map has the new owner. */
/* Counts the archive's objects of rows. */
size_t rig_row_objects(void);

#endif /* TORC_TESTS_UNIT_ADMIN_SERVICES_RECORD_RIG_H */
