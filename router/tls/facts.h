/*
 * router/tls/facts -- reads from a server's certificate what a tool needs to issue its successor.
 */
#ifndef TORC_ROUTER_TLS_FACTS_H
#define TORC_ROUTER_TLS_FACTS_H

#include <stddef.h>
#include <stdint.h>

#include "router/tls/text.h"

enum { TLS_FACTS_NAMES_MAX = 512, TLS_FACTS_NAME_SIZE = 256 };

struct tls_facts {                    /* It is large: keep it in static memory. */
    char issuer[TLS_FACTS_NAME_SIZE]; /* The common name of its CA. */
    int64_t expiry_s;                 /* Unix time. */
    /* The host names and IP addresses for which it is valid. Those that do not fit are left out. */
    char names[TLS_FACTS_NAMES_MAX][TLS_FACTS_NAME_SIZE];
    size_t name_count;
};

/* Reads the first certificate of the file. False: `text` says what is wrong. */
bool tls_facts_read(const char *cert_file, char text[TLS_TEXT_SIZE], struct tls_facts *ret_facts);

#endif /* TORC_ROUTER_TLS_FACTS_H */
