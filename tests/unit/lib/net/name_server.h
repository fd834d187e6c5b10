/*
 * tests/unit/lib/net/name_server -- a fake name server. It replaces getaddrinfo in this process, also
 * for libzmq, and answers for names that end with ".test".
 */
#ifndef TORC_TESTS_UNIT_LIB_NET_NAME_SERVER_H
#define TORC_TESTS_UNIT_LIB_NET_NAME_SERVER_H

/* Sets the address of all these names. NULL: the names do not exist, or have one address only. */
void name_server_set(const char *ip, const char *second_ip);
/* Makes lookups of these names wait until name_server_release. */
void name_server_hold(void);
void name_server_release(void);
/* Number of waiting lookups. */
unsigned name_server_waiting(void);

#endif /* TORC_TESTS_UNIT_LIB_NET_NAME_SERVER_H */
