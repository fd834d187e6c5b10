/*
 * router/connection/errors -- counts error replies by their code, the first word, for INFO errorstats.
 */
#ifndef TORC_ROUTER_CONNECTION_ERRORS_H
#define TORC_ROUTER_CONNECTION_ERRORS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

/* Scripts can make up codes, so both are limited. The last row is OTHER, for all codes that found no room. */
enum { ROUTER_ERROR_CODES_MAX = 128, ROUTER_ERROR_CODE_SIZE = 32 };

/* All zero: empty. */
struct router_errors {
    struct router_error_code {
        char name[ROUTER_ERROR_CODE_SIZE];
        uint64_t count;
    } codes[ROUTER_ERROR_CODES_MAX];
    size_t count;
};

/* `text` may have the '-' of RESP before it, and anything behind it. A first word that is too long, or has other
 * characters than letters, digits and '_', counts as ERR. */
void router_errors_add(struct router_errors *errors, struct base_bytes text);

#endif /* TORC_ROUTER_CONNECTION_ERRORS_H */
