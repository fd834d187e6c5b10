/*
 * admin/services/standby/loader -- brings a standby to a point of its source's history, and pauses or opens it. README.md says
 * why that is safe.
 *
 * The functions return when their work is done. They reach the cluster, the clock and the stores only through their
 * configuration, and print nothing. So a test can run them against simulated nodes, and stop them at any moment.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_LOADER_H
#define TORC_ADMIN_SERVICES_STANDBY_LOADER_H

#include "admin/cli/error.h"
#include "admin/client/requests.h"
#include "admin/data/history/read/reader.h"
#include "admin/data/objects/objects.h"
#include "admin/data/points/settings.h"
#include "admin/services/standby/feeder.h"
#include "admin/services/standby/position.h"

enum { ADMIN_LOADER_CLOCK_WAIT_MAX_MS = 60000 };

struct admin_loader_config {
    const struct base_allocator *allocator;
    const struct cluster_map *map; /* Borrowed. The functions below keep it up to date. */
    uint64_t seed;                 /* Random. */
    uint64_t patience_ms;          /* For a shard that makes no progress. */
    /* Tests lower these. 0: the usual sizes of a request, of a spool's part, and of the changes of one step. */
    size_t batch_size, part_size, step_size;

    void *context;
    uint64_t (*now_ms)(void *context);
    admin_sender *send;
    /* Passes the messages that have come to admin_loader_receive. Without any, it waits for some for at most this
     * time. False: the loader must stop. */
    bool (*wait)(void *context, uint64_t wait_ms);
    /* These return NULL, or why they have failed. The first renews or ends the mark, if the settings still have this
     * version, and waits until all shards have the change. */
    const struct admin_error *(*set_mark)(void *context, uint64_t version, bool begins,
                                          enum wire_mark mark);
    const struct admin_error *(*set_users)(void *context, struct base_bytes record);
    /* It lowers no limit. */
    const struct admin_error *(*set_settings)(void *context,
                                              const struct admin_saved_settings *source);
};

/* Where the rows come from. All pointers are borrowed. */
struct admin_loader_input {
    struct admin_history_reader *reader; /* NULL: there is no archive. */
    struct admin_objects *spool;
    struct admin_objects *earlier_spool; /* That of the last loader, or NULL. It is only read. */
    const char *archive_name, *spool_name;
    bool keeps_users;
    bool has_own_keys;          /* A blank standby has keys to lose. */
    bool may_replace;           /* The standby may have the rows of another source. */
    uint64_t accepted_recovery; /* The source may have had this recovery. */
};

enum admin_loader_status {
    ADMIN_LOADER_OK,
    ADMIN_LOADER_IDLE, /* The archive has no later point that the standby can reach. */
    ADMIN_LOADER_REPLACED, /* Another command has changed the mark or the settings, or a limit has risen. */
    ADMIN_LOADER_FOREIGN, /* The standby has the rows of another source. */
    ADMIN_LOADER_UNFIT,   /* This cluster can never follow this archive. */
    ADMIN_LOADER_FAILED,  /* Another try may succeed. */
};

/* README.md has the transitions. */
enum admin_standby_stage {
    ADMIN_STANDBY_UNREAD,
    ADMIN_STANDBY_BLANK, /* No shard has a position, so no row has changed since the mark was set. */
    ADMIN_STANDBY_WHOLE,    /* All shards have exactly the rows of `position.target`. */
    ADMIN_STANDBY_ADVANCES, /* It was whole, and this loader sends it the changes in the spool. */
    ADMIN_STANDBY_REBUILDS, /* This loader replaces its rows or its positions. */
    ADMIN_STANDBY_MIXED,    /* A step was interrupted, or another loader is in the middle of one. */
};

/* The standby as the loader knows it. */
struct admin_standby {
    enum admin_standby_stage stage;
    bool is_blank, is_whole; /* They follow from the stage. */
    /* That of the shard with the latest target, with the earliest base of any shard. All zero if blank. */
    struct admin_position position;
    uint64_t clock;     /* The lowest clock of any shard at the last look. */
    uint64_t looked_ms; /* The time of that look. */

    uint64_t newest;                    /* The newest point that was seen in the archive. */
    uint32_t images_awaited;            /* After a gap, the archive lacks so many images. */
    uint32_t images_total, images_done; /* While a step loads images. */
};

struct admin_loader; /* Opaque. */

struct admin_loader *admin_loader_new(const struct admin_loader_config *config);
void admin_loader_free(struct admin_loader *loader); /* NULL is a no-op. */
void admin_loader_receive(struct admin_loader *loader, const struct wire_envelope *envelope,
                          const void *body);

/* Both stay at their addresses. The text says why the last call has not returned OK or IDLE. */
const struct admin_standby *admin_loader_standby(const struct admin_loader *loader);
const char *admin_loader_failure(const struct admin_loader *loader);
const struct admin_error *
admin_loader_error(const struct admin_loader *loader); /* With its code. */

/* Reads the positions, and disturbs no other loader. A shard answers only when it has no locked keys. */
enum admin_loader_status admin_loader_look(struct admin_loader *loader) TORC_MUST_CHECK;
/* Shuts all other loaders out, and looks. A paused standby stays so, and takes no rows. */
enum admin_loader_status admin_loader_take(struct admin_loader *loader) TORC_MUST_CHECK;
/* Whether the standby is still taken, as far as the loader knows. A failed call may have given it up. */
bool admin_loader_has_taken(const struct admin_loader *loader);

/* Whether the standby's target is this point of the archive, or a later one. NULL stands for any point. */
bool admin_standby_covers(const struct admin_standby *standby,
                          const struct admin_history_head *point);

/* Whether this cluster can have the rows of the point. OK, UNFIT, FAILED. */
enum admin_loader_status admin_loader_check(struct admin_loader *loader,
                                            const struct admin_history_head *head) TORC_MUST_CHECK;

/* By how much the standby's clocks are now behind this clock of the source, according to the last look. */
uint64_t admin_loader_clock_lag_ms(const struct admin_loader *loader, uint64_t clock);
/* Fails if admin_loader_await_clocks would at a point with this clock. */
enum admin_loader_status admin_loader_check_clocks(struct admin_loader *loader,
                                                   uint64_t clock) TORC_MUST_CHECK;
/* Whether the standby could be promoted now, even if the archive were lost. It asks no shard. */
enum admin_promotion admin_loader_promotion(const struct admin_loader *loader);
/* For a dry run: reads and checks all that the steps up to `last` would load, and changes nothing. It needs a look
 * before it. It fails where those steps would, unless the shards cause their failure. NULL stands for any point. */
enum admin_loader_status
admin_loader_rehearse(struct admin_loader *loader, const struct admin_loader_input *input,
                      const struct admin_history_head *last) TORC_MUST_CHECK;

/* ---- These need a standby that is taken. ---- */

/* Reaches the unfinished target, or else a later point, but none after `last` if it can avoid that. OK: the standby is
 * whole. */
enum admin_loader_status admin_loader_step(struct admin_loader *loader,
                                           const struct admin_loader_input *input,
                                           uint64_t last) TORC_MUST_CHECK;
/* Declares that the shards have the rows of this position. It must be reached. */
enum admin_loader_status
admin_loader_declare(struct admin_loader *loader,
                     const struct admin_position *position) TORC_MUST_CHECK;
/* Deletes all rows. The standby is then whole, at no point. */
enum admin_loader_status admin_loader_empty(struct admin_loader *loader) TORC_MUST_CHECK;

/* The id of a collection is a reading of its shard's clock. So before clients write, the standby's clocks must have
 * passed those of the source. Fails at once if that takes longer than ADMIN_LOADER_CLOCK_WAIT_MAX_MS. */
enum admin_loader_status admin_loader_await_clocks(struct admin_loader *loader) TORC_MUST_CHECK;
/* Let clients read, or end the mark. Both fail unless the standby is whole; the second also takes a blank one. */
enum admin_loader_status admin_loader_pause(struct admin_loader *loader) TORC_MUST_CHECK;
enum admin_loader_status admin_loader_open(struct admin_loader *loader) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_SERVICES_STANDBY_LOADER_H */
