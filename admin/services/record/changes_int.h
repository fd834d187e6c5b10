/*
 * admin/services/record/changes_int -- the state that the phases of changes.c share.
 *
 * A phase has work for each node of the cut. A *lane* does that of one node, and then takes the next node. So nodes
 * work side by side, and the memory for their answers does not grow with their number.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_CHANGES_INT_H
#define TORC_ADMIN_SERVICES_RECORD_CHANGES_INT_H

#include "admin/client/cut/values.h"
#include "admin/services/record/changes.h"
#include "admin/services/record/names.h"
#include "admin/services/record/upload.h"

enum { RECORDER_LANES_MAX = 32 };

struct recorder_lane {
    struct cut_reader reader;
    struct cut_values values;
    bool has_node;
    uint32_t node_at;
    struct recorder_lane_progress { /* Each phase begins a node with zeros. */
        /* The place of the shard or name that the next question begins with, and how far it has come there. */
        size_t asked_at;
        uint64_t asked_part;
        size_t taken_at, end_at; /* Places of names. */
        bool has_begun, is_joining;
    } progress;
    /* The open row of the journal that is being read, and the beginning of a record that spans rows. */
    struct base_builder open_row, begun;
};

struct recorder_changes {
    struct recorder_try try;
    uint64_t began_us;
    enum {
        RECORDER_READS_SNAPSHOT,
        RECORDER_READS_JOURNALS,
        RECORDER_READS_ROWS,
        RECORDER_STORES_ROWS,
    } phase;
    uint32_t next_node;
    uint32_t passes;
    struct recorder_gaps gaps;
    struct recorder_names names;
    struct recorder_upload upload;
    size_t lane_count;
    struct recorder_lane lanes[RECORDER_LANES_MAX];
};

/* A phase is two functions. The first adds keys to an idle reader, or none if the node's work is done. The second
 * takes one row of the answer, and returns ADMIN_GOES_ON or ADMIN_FAILED. */
typedef void recorder_asker(struct recorder_changes *changes, struct recorder_lane *lane);
typedef enum admin_step recorder_taker(struct recorder_changes *changes, struct recorder_lane *lane,
                                       struct base_bytes key, struct base_bytes value);

/* journals.c */
recorder_asker recorder_journals_ask;
recorder_taker recorder_journals_take;

#endif /* TORC_ADMIN_SERVICES_RECORD_CHANGES_INT_H */
