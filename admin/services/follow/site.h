/*
 * admin/services/follow/site -- the cluster that follows a Redis: its mark, its position, and the loader's handle.
 *
 * No function prints. After a failure, `trouble` says what is wrong.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_SITE_H
#define TORC_ADMIN_SERVICES_FOLLOW_SITE_H

#include "admin/cli/error.h"
#include "admin/client/view.h"
#include "admin/services/follow/position.h"
#include "router/libtorc/value.h"
#include "router/torc.h"

enum admin_follow_outcome {
    ADMIN_FOLLOW_DONE,
    /* It may or may not have taken effect. The site must be taken again before the next write. */
    ADMIN_FOLLOW_AGAIN,
    ADMIN_FOLLOW_REFUSED, /* A command has failed, and nothing was done. */
    ADMIN_FOLLOW_OPEN,    /* The cluster does not follow a Redis any more. */
    ADMIN_FOLLOW_STOPPED, /* No further try can help. */
};

enum { ADMIN_FOLLOW_WORDS_MAX = 6 };

struct admin_follow_command {
    struct base_bytes words[ADMIN_FOLLOW_WORDS_MAX];
    size_t count;
};

/* A command of any length, whose words are borrowed. */
struct admin_follow_words {
    const struct base_bytes *words;
    size_t count;
};

/* All zero at first, except for the view, which is borrowed. */
struct admin_follow_site {
    struct admin_view *view;
    struct torc *torc;
    struct admin_follow_position position; /* As it was last read or written. */
    struct base_builder row;               /* Its bytes, which may be of an older format. */
    uint64_t swaps;                        /* The cluster's number of SWAPDBs at the last read. */
    struct admin_error trouble;
    enum libtorc_limit limit; /* The last command that was refused has failed at this limit. */
    bool needs_restart;       /* The trouble is of a spool, and only a new snapshot ends it. */
};

static inline bool admin_follow_is_marked(const struct admin_view *view)
{
    return view->map.settings.mark == WIRE_MARK_FOLLOWS;
}

/* A recovery from a lost majority may lose writes in one shard that the position in another one counts. */
static inline bool admin_follow_site_has_recovered(const struct admin_follow_site *site)
{
    return site->position.recovery != site->view->map.recovery.begun;
}

/* Fails as admin_fail does, with the trouble. One without advice gets that of `status`. */
int admin_follow_site_fail(const struct admin_follow_site *site);
/* After ADMIN_FOLLOW_REFUSED: returns the trouble without its advice, for a caller that has better advice. */
struct base_bytes admin_follow_site_refusal(const struct admin_follow_site *site);
void admin_follow_site_close(struct admin_follow_site *site);

/* Sets the mark on an open cluster. `source` is the address, for people. */
bool admin_follow_site_mark(struct admin_follow_site *site, const char *source) TORC_MUST_CHECK;
/* Ends the mark, unless the settings have changed since the view was refreshed. */
bool admin_follow_site_open_cluster(struct admin_follow_site *site) TORC_MUST_CHECK;

/* Reads the position. */
enum admin_follow_outcome admin_follow_site_read(struct admin_follow_site *site) TORC_MUST_CHECK;
/* Makes all earlier requests void, whichever process has sent them, and then reads the position. Only then may
 * the site be written. */
enum admin_follow_outcome admin_follow_site_take(struct admin_follow_site *site) TORC_MUST_CHECK;

/* Runs the commands of `resp`, and replaces the position, all in one transaction. Nothing happens unless the cluster
 * still has the position of the site. `next` NULL: the position stays as it is. */
enum admin_follow_outcome
admin_follow_site_commit(struct admin_follow_site *site, struct base_bytes resp,
                         const struct admin_follow_position *next) TORC_MUST_CHECK;
/* Runs one command of up to ADMIN_FOLLOW_WORDS_MAX words. Unless `ret_reply` is NULL, the caller frees that after DONE. */
enum admin_follow_outcome admin_follow_site_run(struct admin_follow_site *site, uint32_t database,
                                                const struct base_bytes *words, size_t count,
                                                struct torc_reply **ret_reply) TORC_MUST_CHECK;

/* Runs commands as one transaction. After DONE, the caller frees the reply, which is an array. */
enum admin_follow_outcome admin_follow_site_run_all(struct admin_follow_site *site,
                                                    uint32_t database,
                                                    const struct admin_follow_words *commands,
                                                    size_t count,
                                                    struct torc_reply **ret_reply) TORC_MUST_CHECK;

bool admin_follow_site_find_functions(struct admin_follow_site *site,
                                      bool *ret_has_some) TORC_MUST_CHECK;
/* Adds up the shards' own counts of keys, without the row of the functions. Its time does not depend on the data.
 * It may lack the last commit. */
bool admin_follow_site_count_rows(struct admin_follow_site *site,
                                  uint64_t *ret_count) TORC_MUST_CHECK;
/* Counts exactly, by a walk over all keys. */
bool admin_follow_site_count_keys(struct admin_follow_site *site,
                                  uint64_t *ret_count) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_SERVICES_FOLLOW_SITE_H */
