/*
 * admin/data/history/check/finding -- what the scrubber (scrub.h) and the recorder tell each other. Pure.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_CHECK_FINDING_H
#define TORC_ADMIN_DATA_HISTORY_CHECK_FINDING_H

#include "admin/data/points/state.h"

/* Whether the object has bytes of the image. */
static inline bool admin_history_image_needs(const struct admin_history_image *image,
                                             const struct admin_history_object *object)
{
    return image->size > 0 && image->point == object->point && image->stream == object->stream &&
           image->offset < object->offset + object->size &&
           object->offset < image->offset + image->size;
}

/* A recorder passes these facts about earlier points on to the next recorder. */
struct admin_history_verdict {
    uint64_t healed_point;  /* The point that has ended the last healing. */
    uint64_t sound_from_ms; /* No known damage harms a point from this time on. */
    uint64_t verified_ms;   /* The newest point's time when the last round over all points ended. */
};

/* The recorder has written these objects. A list could not tell that the newest points are lost. */
struct admin_history_written {
    struct admin_history_head head;    /* The newest durable point. Number 0: none. */
    struct admin_history_object image; /* Its oldest object of images. Size 0: none. */
    struct admin_history_kept kept;    /* The pruner's. All zero: not known. */
    struct admin_history_verdict verdict;
};

struct admin_history_finding {
    enum admin_history_finding_kind {
        ADMIN_FOUND_BOOKMARK,   /* An earlier recorder has left `verdict`. */
        ADMIN_FOUND_DAMAGE,     /* `culprit` is damaged or missing. */
        ADMIN_FOUND_UNREADABLE, /* The store refuses reads. */
        ADMIN_FOUND_READABLE,   /* It answers again. */
        ADMIN_FOUND_NEWEST,     /* A round has read all that the point `newest` needs. */
        ADMIN_FOUND_ALL,        /* A round has read all kept points up to `newest`. */
    } kind;
    const char *text; /* Borrowed. After a round: about its first damaged object. */
    struct admin_history_object culprit; /* Size 0: it is a point. */
    struct admin_history_verdict verdict;
    /* After a round: */
    uint64_t newest, damaged_count;
    bool has_lost_points; /* Damage keeps some of its points from being restored. */
    uint64_t
        sound_from_ms; /* Then: the first restorable point behind the last of these. 0: there is none. */
};

#endif /* TORC_ADMIN_DATA_HISTORY_CHECK_FINDING_H */
