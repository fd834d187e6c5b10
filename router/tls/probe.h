/*
 * router/tls/probe -- asks a TLS server on this machine one question, and waits for the answer.
 */
#ifndef TORC_ROUTER_TLS_PROBE_H
#define TORC_ROUTER_TLS_PROBE_H

#include <stdint.h>

#include "router/tls/text.h"

struct tls_probe {
    uint16_t port; /* The server listens on 127.0.0.1. */
    const char
        *ca_cert_file; /* The question is sent only if this authority vouches for the server. */
    const char *question;
    unsigned timeout_ms; /* For each read and write. */
};

enum tls_probe_result {
    TLS_PROBE_ANSWERED, /* `text` has the first record of the answer. */
    TLS_PROBE_SILENT,   /* Nothing listens, or it has not answered in time. */
    TLS_PROBE_REFUSED,  /* One side does not accept the other's TLS. `text` says why. */
};

/* The process must ignore SIGPIPE. */
enum tls_probe_result tls_probe(const struct tls_probe *probe, char text[TLS_TEXT_SIZE]);

#endif /* TORC_ROUTER_TLS_PROBE_H */
