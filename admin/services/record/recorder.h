/*
 * admin/services/record/recorder -- turns the shards' journals into the points of an archive. README.md has the steps.
 *
 * It is a machine without I/O or clock. The driver passes it the nodes' messages and the outcomes of its jobs, and
 * calls admin_recorder_tick after each of them, and when it is due. No callback may call the recorder.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_RECORDER_H
#define TORC_ADMIN_SERVICES_RECORD_RECORDER_H

#include "admin/client/cut/client.h"
#include "admin/client/requests.h"
#include "admin/data/history/check/finding.h"
#include "admin/data/points/names.h"
#include "admin/data/points/point.h"
#include "admin/data/objects/objects.h"

enum { ADMIN_RECORDER_ROUND_MS_MAX = 24 * 3600 * 1000 };

/* A call of admin/data/objects/objects.h. The driver may run jobs side by side, and finish them in any order. */
struct admin_record_job {
    enum admin_record_job_kind {
        ADMIN_RECORD_PUT,
        ADMIN_RECORD_PUT_NEW,
        ADMIN_RECORD_GET,
        ADMIN_RECORD_DELETE
    } kind;
    struct admin_history_name name;
    struct base_builder bytes;
    /* admin_record_job_run sets these. */
    enum admin_objects_status status;
    struct admin_error failure;
};

/* Makes the call. Any thread may do that, if the recorder's allocator allows it. */
void admin_record_job_run(struct admin_record_job *job, struct admin_objects *objects);

struct admin_recorder_sizes { /* Tests make these small. 0: the default. */
    size_t object_size;
    size_t names_size; /* The memory for changed names. More names need further passes. */
    uint64_t burst_ms, rest_ms;
    uint64_t round_size; /* Fewer bytes of changes never hasten the round of images. */
};

struct admin_recorder_config {
    const struct base_allocator *allocator;
    const struct cluster_map *map; /* It is copied. */
    /* The state of the archive's newest point, which is copied. It is empty if there is none, or if that point
     * cannot be read. */
    const struct admin_history_state *state;
    uint64_t newest; /* The number of that point. 0: there is none. */
    /* If the state is empty: the newest head that can be read, or all zero. The next point continues its lineage. */
    struct admin_history_head last_head;
    const char *
        archive; /* Names the archive in the cluster map. It fits cluster_source_fits, and is copied. */
    /* False: if the cluster has no history, somebody has stopped it, and the recorder ends. */
    bool may_begin;
    /* For `standby switch`: the recorder reads no images, sends no reports, and may begin under a loading mark.
     * While the cluster is closed, its cuts have no budget. */
    bool is_for_switch;
    bool watches_promotion; /* It closes the cluster if it finds the notice of `standby promote`. */
    uint64_t interval_ms;
    uint64_t round_ms;     /* Each vnode gets a new image at least so often. */
    uint64_t journal_size; /* The limit for all journals of a node. */
    struct admin_recorder_sizes sizes;
    uint64_t seed; /* Random. The ids of the history and of the cuts come from it. */

    admin_sender *send;
    /* Lends a job to the driver until admin_recorder_job_done. */
    void (*store)(void *context, struct admin_record_job *job);
    /* May be NULL. Tells of a point that has become durable. The state's head has the id of its cut. */
    void (*recorded)(void *context, const struct admin_history_state *state);
    /* May be NULL. Tells of something that an operator may want to know. `text` is a sentence without a full stop. */
    void (*note)(void *context, const char *event, bool is_warning, const char *text);
    void *context;
};

enum admin_recorder_end {
    ADMIN_RECORDER_RUNS,
    ADMIN_RECORDER_STOPPED, /* The cluster's history was ended. */
    ADMIN_RECORDER_OVERTAKEN, /* Another recorder has written a later point. A new recorder may go on from there. */
    ADMIN_RECORDER_REFUSED, /* It cannot record this cluster into this archive. `failure` says why. */
};

struct admin_recorder_status {
    enum admin_recorder_end end;
    struct admin_error failure; /* Why the last try has failed. "": it has not. */
    bool has_history;           /* The recorder has seen its history in the cluster map. */
    bool is_superseded;         /* A standby of that history was promoted. */
    uint64_t points, failed_tries, images;
    uint64_t archive_failures; /* The failed tries that the archive has caused. */
    /* The gaps of single vnodes, apart from those of a history's first point, and the gaps from a wrong checksum. */
    uint64_t gaps, mismatches;
    uint64_t passes; /* The passes over the journals. */
};

struct admin_recorder; /* Opaque. */

struct admin_recorder *admin_recorder_new(const struct admin_recorder_config *config,
                                          uint64_t now_us);
/* Also frees the jobs that the driver has not returned, which it must no longer use. NULL is a no-op. */
void admin_recorder_free(struct admin_recorder *recorder);

/* Takes any message of a node. */
void admin_recorder_receive(struct admin_recorder *recorder, const struct wire_envelope *envelope,
                            const void *body, uint64_t now_us);
void admin_recorder_job_done(struct admin_recorder *recorder, struct admin_record_job *job);
/* `now_us` is monotonic, and `unix_us` is the wall clock at that time. Returns when the recorder is due again.
 * BASE_NEVER: it has ended. */
uint64_t admin_recorder_tick(struct admin_recorder *recorder, uint64_t now_us, uint64_t unix_us);
/* Tells the nodes to drop the recorder's views. Only admin_recorder_free may follow. */
void admin_recorder_leave(struct admin_recorder *recorder);

/* Takes the Unix time of the oldest point that pruning has left, and the archive's retention. 0: not known. */
void admin_recorder_set_kept(struct admin_recorder *recorder, uint64_t oldest_ms, uint64_t keep_ms);
/* The archive has a point with this number. If another recorder must have stored it, this one is overtaken. */
void admin_recorder_saw_point(struct admin_recorder *recorder, uint64_t number);
/* For the scrubber. `kept` is the pruner's. */
struct admin_history_written admin_recorder_written(const struct admin_recorder *recorder,
                                                    struct admin_history_kept kept);
/* Takes a finding about what this recorder has called written. */
void admin_recorder_found(struct admin_recorder *recorder,
                          const struct admin_history_finding *finding, uint64_t now_us);

/* Tells for how long the machine has been suspended so far. The monotonic clock leaves that time out. */
void admin_recorder_set_suspended(struct admin_recorder *recorder, int64_t suspended_ms);

/* These stay at their addresses. */
const struct admin_recorder_status *admin_recorder_status(const struct admin_recorder *recorder);
const struct admin_history_state *admin_recorder_state(const struct admin_recorder *recorder);
const struct cluster_map *admin_recorder_map(const struct admin_recorder *recorder);

/* Only after ADMIN_RECORDER_OVERTAKEN: sets `unstored` to the state of the point that this recorder could not store. An
 * earlier state with the same keys and users stays, since a rival's newest point is often older than the last try. */
void admin_recorder_note_unstored(const struct admin_recorder *recorder,
                                  struct admin_history_state *unstored);
/* Whether another recorder's point has the same keys and users as that one, whose state may be empty. No
 * transaction may have been under way at the unstored point, as in a closed cluster. */
bool admin_recorder_point_replaces(const struct admin_history_state *stored,
                                   const struct admin_history_state *unstored);

#endif /* TORC_ADMIN_SERVICES_RECORD_RECORDER_H */
