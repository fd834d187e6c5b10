/*
 * router/resp/keyspace_letters -- spells the setting notify-keyspace-events, which the cluster map stores as bits
 * (enum wire_keyspace_class). Routers and torc-admin both show the setting.
 */
#ifndef TORC_ROUTER_RESP_KEYSPACE_LETTERS_H
#define TORC_ROUTER_RESP_KEYSPACE_LETTERS_H

#include <stddef.h>
#include <stdint.h>

/* In the order of the bits. */
#define RESP_KEYSPACE_LETTERS "g$lshzxetdnKEm"

enum { RESP_KEYSPACE_ALIASED = (1 << 10) - 1 }; /* The classes for which A stands. */

static inline void resp_keyspace_spell(uint32_t classes, char text[sizeof(RESP_KEYSPACE_LETTERS)])
{
    if ((classes & RESP_KEYSPACE_ALIASED) == RESP_KEYSPACE_ALIASED) {
        *text++ = 'A';
        classes &= ~(uint32_t)RESP_KEYSPACE_ALIASED;
    }
    for (size_t bit = 0; RESP_KEYSPACE_LETTERS[bit] != '\0'; bit++) {
        if ((classes >> bit & 1) != 0)
            *text++ = RESP_KEYSPACE_LETTERS[bit];
    }
    *text = '\0';
}

#endif /* TORC_ROUTER_RESP_KEYSPACE_LETTERS_H */
