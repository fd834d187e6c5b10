/*
 * admin/services/follow/effect -- says what a command of a Redis's replication stream means for the cluster, and words it as
 * a client would. Pure.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_EFFECT_H
#define TORC_ADMIN_SERVICES_FOLLOW_EFFECT_H

#include "admin/cli/error.h"
#include "lib/base/builder.h"
#include "lib/base/number.h"

enum admin_effect_kind {
    ADMIN_EFFECT_NONE,    /* It changes no data. */
    ADMIN_EFFECT_SELECT,  /* Later commands are about databases[0]. */
    ADMIN_EFFECT_WRITE,   /* It may be part of a transaction. */
    ADMIN_EFFECT_FLUSHDB, /* The next three kinds must run alone. */
    ADMIN_EFFECT_FLUSHALL,
    ADMIN_EFFECT_SWAPDB, /* Its two `databases` differ. */
    ADMIN_EFFECT_REFUSED,
};

struct admin_effect {
    enum admin_effect_kind kind;
    uint32_t databases[2];
    size_t key_count; /* About so many keys a WRITE names. At least 1. */
    size_t size;      /* No more bytes does admin_effect_write append for it. */
};

/* There must be at least one word. For REFUSED, `error` says why. */
struct admin_effect admin_effect_of(const struct base_bytes *words, size_t count,
                                    struct admin_error *error);
/* Appends a WRITE in RESP. */
void admin_effect_write(const struct base_bytes *words, size_t count, struct base_builder *out);

/* Whether the command is an XADD or XTRIM with ACKED or DELREF. */
bool admin_effect_trims_by_groups(const struct base_bytes *words, size_t count);

/* Appends a SELECT. */
void admin_effect_write_select(uint32_t database, struct base_builder *out);

/* Whether a source may run the command of this name, such as "set" or "xgroup|create". */
bool admin_effect_is_known(struct base_bytes name);

/* A number as a word of a command. Its bytes live until the end of the caller's block. */
#define ADMIN_NUMBER_WORD(number)                                                                  \
    admin_number_word((int64_t)(number), (char[BASE_NUMBER_SIZE_MAX]){})
static inline struct base_bytes admin_number_word(int64_t number, char text[BASE_NUMBER_SIZE_MAX])
{
    return base_bytes_of(text, base_number_write(number, text));
}

#endif /* TORC_ADMIN_SERVICES_FOLLOW_EFFECT_H */
