/*
 * lib/base/level_refusal -- tells an operator that the cluster's feature level is too low.
 */
#ifndef TORC_LIB_BASE_LEVEL_REFUSAL_H
#define TORC_LIB_BASE_LEVEL_REFUSAL_H

#include <stdint.h>

struct base_level_refusal {
    char text[256];
};

/* Returns the words for a cluster that has `level`, and needs the higher level `needed` for `purpose`, such as "backups". */
struct base_level_refusal base_level_refusal(uint32_t level, uint32_t needed, const char *purpose);

#endif /* TORC_LIB_BASE_LEVEL_REFUSAL_H */
