/*
 * tests/unit/admin/data/history/model -- writes an archive as a recorder would, and remembers the keys of each point.
 *
 * Its objects are tiny, so rows span objects and images share them. Key i is called "key:i". Its value and its
 * expiry follow from its version.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_DATA_HISTORY_MODEL_H
#define TORC_TESTS_UNIT_ADMIN_DATA_HISTORY_MODEL_H

#include "admin/data/points/point.h"
#include "admin/data/objects/objects.h"
#include "lib/base/prng.h"

enum { MODEL_KEYS = 24, MODEL_VNODE_BITS = 2, MODEL_VNODES = 4, MODEL_VALUE_SIZE_MAX = 400 };
#define MODEL_START_MS UINT64_C(1768226400000) /* 2026-01-12T14:00:00Z */

struct model_point {
    uint64_t versions[MODEL_KEYS]; /* 0: absent. */
    struct admin_history_head head;
};

struct model {
    struct admin_objects *objects;
    struct base_prng prng;
    struct admin_history_state state;
    struct model_point *points; /* By number. Point 0 is before the first. */
    size_t capacity;
    uint64_t newest, version;
    /* Images that were read, and are not listed yet. */
    struct admin_history_packer packer;
    struct admin_history_image images[MODEL_VNODES];
};

struct model_wish {  /* Sets of vnodes have a bit for each. */
    int64_t step_ms; /* The clock moves so far. */
    unsigned writes, deletions;
    bool deletes_all;
    unsigned gaps;      /* The point lacks the changes of these vnodes, and says so. */
    bool loses_changes; /* It lacks all changes, and does not say so. */
    unsigned
        reads;  /* The vnodes whose images are read from this point, unless others are pending. */
    bool lists; /* The point lists the pending images. */
    bool fails_first; /* An earlier try leaves objects behind. */
};

/* Borrows the store. */
void model_init(struct model *model, struct admin_objects *objects, uint64_t seed);
void model_fini(struct model *model);
void model_step(struct model *model, struct model_wish wish);
/* A wish for a second with some of everything but lost changes. */
struct model_wish model_random_wish(struct model *model);

struct model_row {
    struct move_row row;
    char key[16];
    uint8_t value[MODEL_VALUE_SIZE_MAX];
};

void model_row_make(unsigned key, uint64_t version, struct model_row *ret_row);
/* Returns the number of the row's key. It asserts that the row is the one that its version gives. */
unsigned model_row_check(const struct move_row *row);

#endif /* TORC_TESTS_UNIT_ADMIN_DATA_HISTORY_MODEL_H */
