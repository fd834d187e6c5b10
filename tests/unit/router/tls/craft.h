/*
 * tests/unit/router/tls/craft -- makes certificates as another CA would, also wrong ones.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_TLS_CRAFT_H
#define TORC_TESTS_UNIT_ROUTER_TLS_CRAFT_H

#include "router/tls/context.h"

/* NAME stands for the files NAME.crt and NAME.key. */
struct craft {
    const char *name;
    const char *issuer; /* NULL: it signs itself. */
    const char *hosts;  /* Such as "DNS:a,IP:10.0.0.1". NULL: it is a CA. */
    const char *usage;  /* Such as "clientAuth". NULL: any. */
    int shift_days;     /* It is valid from yesterday to tomorrow, moved by so many days. */
    bool has_chain;     /* The issuer's certificate follows it in the file. */
};

void craft(struct craft wish);
/* Loads NAME.crt and NAME.key. */
struct tls_context *craft_load(const char *name);

#endif /* TORC_TESTS_UNIT_ROUTER_TLS_CRAFT_H */
