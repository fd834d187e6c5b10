/*
 * tests/unit/lib/net/zmtp -- the bytes that a ZeroMQ peer sends on a TCP connection: ZMTP 3.1 without
 * security.
 */
#ifndef TORC_TESTS_UNIT_LIB_NET_ZMTP_H
#define TORC_TESTS_UNIT_LIB_NET_ZMTP_H

#include <stddef.h>
#include <stdint.h>

enum { SPEECH_GREETING_SIZE = 64, SPEECH_SIZE_MAX = 4096 };

struct zmtp {
    uint8_t bytes[SPEECH_SIZE_MAX];
    size_t size;
};

/* Greeting and READY of a socket with this type, such as "DEALER", and this identity. */
void zmtp_hello(struct zmtp *zmtp, const char *type, const void *identity, uint32_t identity_size);
void zmtp_message(struct zmtp *zmtp, const char *text);
/* A heartbeat. */
void zmtp_ping(struct zmtp *zmtp);

#endif /* TORC_TESTS_UNIT_LIB_NET_ZMTP_H */
