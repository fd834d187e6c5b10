/*
 * admin/services/standby/site -- a loader with a real cluster, archive and spool: what all commands of a standby share.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_SITE_H
#define TORC_ADMIN_SERVICES_STANDBY_SITE_H

#include <jansson.h>

#include "admin/cli/progress.h"
#include "admin/cli/text.h"
#include "admin/cli/wait.h"
#include "admin/client/view.h"
#include "admin/data/backup/settings_copy.h"
#include "admin/services/standby/loader.h"

struct admin_site { /* It is large: keep it in static memory, where it begins as all zero. */
    struct admin_view view;
    struct admin_loader *loader;
    const struct admin_standby *standby;
    struct admin_loader_input input;
    struct admin_objects *archive;
    char archive_name[ADMIN_POSITION_TEXT_SIZE], spool_name[ADMIN_POSITION_TEXT_SIZE];
    struct admin_error archive_failure; /* Why input.reader is NULL. */
    bool is_newest_damaged; /* The store answers, and only its newest point cannot be read. */

    /* The nodes get these once per second. While `phase` is NULL they get nothing. */
    const char *phase;
    struct wire_reason reason; /* Why the loader makes no progress. */
    bool is_given_up; /* The reports deny the standby's point, since its keys are about to go. */
    /* Not NULL: each wait calls this instead of drawing a progress bar. */
    void (*log_progress)(struct admin_site *site);

    struct admin_lines *lines;
    uint64_t beat_ms;
    uint64_t asked_ms; /* When admin_site_newest has begun. 0: it does not run. */
    bool tells_wait;   /* A person waits for it, and has not been told why. */
    bool has_old_map;
    struct admin_progress progress;
};

/* Close the site in any case. */
int admin_site_open(struct admin_site *site, const struct admin_target_options *where);
void admin_site_close(struct admin_site *site);

/* Writes the name by which any process finds the archive. */
int admin_site_name_archive(const char *location, char ret_name[ADMIN_POSITION_TEXT_SIZE]);
/* Opens the archive, or if `name` is NULL that of the standby's position. False: archive_failure says why not. */
bool admin_site_open_archive(struct admin_site *site, const char *name);
/* Gets the head of its newest point, with the number 0 if it has none. False: the archive is closed, as above.
 * It waits only some seconds, since the store may have been lost with the source. */
bool admin_site_newest(struct admin_site *site, struct admin_history_head *ret_head);
/* `dir` NULL: the usual one. */
int admin_site_open_spool(struct admin_site *site, const char *dir);
/* Refuses a missing directory before the cluster is known, whose id names the spool. */
int admin_site_check_spool(const char *dir);
/* Only after the promotion, since a follower may use the same spool. */
void admin_site_delete_spool(struct admin_site *site);

/* These pause as admin_wait_next does, or for a fixed time. Meanwhile they report, and keep the map up to date. */
bool admin_site_wait_next(struct admin_site *site, struct admin_wait *wait);
void admin_site_wait(struct admin_site *site, uint64_t wait_ms);
/* Reports at once. */
void admin_site_announce(struct admin_site *site, const char *phase);
/* Whether some process has reported as this standby's loader in the last seconds, according to the view. */
bool admin_site_has_loader(const struct admin_site *site);
/* The number of keys according to the view. UINT64_MAX: a shard does not tell. */
uint64_t admin_site_key_count(const struct admin_site *site);
/* Warns if the source's clients will not trust the standby. Either profile may be NULL. */
void admin_site_check_trust(const struct admin_site *site, const char *profile,
                            const char *source_profile);

/* Gives the cluster the mark of a standby that is not paused. */
int admin_site_mark(struct admin_site *site);
/* Ends the mark of a cluster that has a history, and whose shards have therefore taken no rows. It fails if the
 * settings are no longer those of the view. */
int admin_site_reopen(struct admin_site *site);
/* Reads the positions. Fails if the cluster is no standby. */
int admin_site_look(struct admin_site *site);
/* For a command that may have to load: opens the spools, and the archive if it answers. */
int admin_site_equip(struct admin_site *site, const char *archive,
                     struct admin_history_head *ret_newest);

/* Takes the standby from its follower, which stays away while this process reports. */
int admin_site_take(struct admin_site *site);
/* The same, and makes the standby whole, at the point `last` or later. NULL stands for any point. Any other status than
 * OK has its reason in admin_loader_failure, and the standby may be whole all the same. */
enum admin_loader_status admin_site_reach(struct admin_site *site,
                                          const struct admin_history_head *last);
/* Takes the standby, and calls a function of the loader. It tries again if a follower gets in between. */
int admin_site_conclude(struct admin_site *site,
                        enum admin_loader_status (*conclude)(struct admin_loader *loader));

/* For a standby that has just opened. The loader has copied all else, but only now may the limits fall to the
 * source's. A failure is only a warning, since clients use the cluster already. */
void admin_site_mirror(struct admin_site *site, const struct admin_saved_settings *source);

/* Returns "point 81234 of 2026-01-12T14:02:59.120Z". */
struct admin_text admin_standby_point_text(struct admin_standby_point point);
/* Returns an object with `point` and `time_ms`, which are null if there is no point. */
json_t *admin_standby_point_json(struct admin_standby_point point);

#define ADMIN_STANDBY_ARCHIVE_OPTION(archive)                                                      \
    {                                                                                              \
        "--archive", ADMIN_OPTION_TEXT, "ARCHIVE",                                                 \
            "where this machine finds the archive (where `standby follow` does)", &(archive), 0, 0 \
    }

#endif /* TORC_ADMIN_SERVICES_STANDBY_SITE_H */
