/*
 * admin/services/standby/loader_int -- what loader.c gives to step.c, changes.c and images.c.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_LOADER_INT_H
#define TORC_ADMIN_SERVICES_STANDBY_LOADER_INT_H

#include "admin/services/standby/loader.h"

/* The parts of a position that differ from shard to shard. */
struct loader_shard {
    struct admin_standby_point base; /* Number 0 also if the position cannot be trusted. */
    uint64_t checksum, last_image;
};

struct admin_loader {
    struct admin_loader_config config;
    struct admin_feeder *feeder; /* NULL: the last one has failed. */
    uint64_t feeder_count;
    uint64_t version;  /* That of the settings while the standby is taken. Otherwise 0. */
    uint32_t recovery; /* The standby's own last recovery when it was taken. */
    bool has_answers;  /* All shards have answered the last look. */
    bool rehearses;
    struct admin_standby standby;
    struct loader_shard *shards; /* In the feeder's order. */
    size_t shard_capacity;
    uint32_t miscounted_group;           /* Its rows differ from its position. 0: none. */
    bool is_loading;                     /* The step under way has begun to change the shards. */
    uint64_t unreachable;                /* The archive lacks something for this target. */
    struct admin_history_object culprit; /* The object that it lacks. */
    bool has_counted;                    /* All vnodes were counted since the standby was taken. */

    struct admin_history_state state; /* That of the target, unless a step has failed. */
    uint64_t list_at_ms;              /* When the archive is listed again. */
    uint64_t awaited_at; /* The newest point when standby.images_awaited was counted. */
    uint64_t waited_ms;

    struct admin_error
        failure; /* Its kind is the enum admin_loader_status of the call under way. */
    struct base_builder bytes;
    struct admin_saved_settings settings;
};

/* ---- loader.c. A function that returns false has set `failure`. ---- */

bool loader_fail_reading(struct admin_loader *loader, const struct admin_loader_input *input);
/* Whether the standby may go to this point. */
bool loader_admits(struct admin_loader *loader, const struct admin_loader_input *input,
                   const struct admin_history_head *head);
/* Finds out whether the archive has the very point that is the standby's target. loader->state is then its state. */
bool loader_find_target(struct admin_loader *loader, const struct admin_loader_input *input,
                        bool *ret_is_found);
/* Lets the driver do its own work from time to time, while the loader reads. */
bool loader_breathe(struct admin_loader *loader);

/* Queues an item for the owner of the vnode, and waits while that queue is full. */
bool loader_add(struct admin_loader *loader, uint32_t vnode, const struct shard_load_item *item);
/* Makes the position that leads from the standby's base to loader->state, and copies its settings and users. */
bool loader_aim(struct admin_loader *loader, const struct admin_loader_input *input,
                uint64_t origin, struct admin_position *ret_position);
/* Each shard stores the position with its own `base` and `last_image` of loader->shards, before any further item. */
bool loader_begin(struct admin_loader *loader, enum admin_standby_stage stage,
                  const struct admin_position *position);
/* Stores it again for one shard. */
bool loader_note(struct admin_loader *loader, size_t shard_at);
/* Has the shards store that the target is reached, and waits for them. */
bool loader_end(struct admin_loader *loader);
/* Gives the standby up. Items may be under way, so only a new version of the settings makes it safe to go on. */
void loader_abandon(struct admin_loader *loader);

/* ---- changes.c ---- */

/* Reaches the unfinished target from a spool. Also returns false, with the status OK, if no spool has that target. */
bool loader_finish_spool(struct admin_loader *loader, const struct admin_loader_input *input);
/* Goes on by changes alone. loader->state is that of the target. Also returns false, with the status OK, if images are
 * needed. *ret_unreadable is then the point that is missing or damaged, or 0. */
bool loader_load_changes(struct admin_loader *loader, const struct admin_loader_input *input,
                         uint64_t last, uint64_t *ret_unreadable);

/* ---- images.c ---- */

/* Reaches a complete point with as few images as possible. `continues`: the positions belong to this archive. */
bool loader_load_images(struct admin_loader *loader, const struct admin_loader_input *input,
                        bool continues, uint64_t unreadable);

#endif /* TORC_ADMIN_SERVICES_STANDBY_LOADER_INT_H */
