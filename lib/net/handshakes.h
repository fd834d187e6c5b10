/*
 * lib/net/handshakes -- tells how the handshakes of a socket end, through libzmq's monitor events. It costs two
 * descriptors.
 */
#ifndef TORC_LIB_NET_HANDSHAKES_H
#define TORC_LIB_NET_HANDSHAKES_H

enum net_handshake {
    NET_HANDSHAKE_UNREACHED, /* Only for a dialer: TCP has no connection, and will try again. */
    NET_HANDSHAKE_BEGUN,     /* Only for a dialer: TCP has connected. */
    NET_HANDSHAKE_DONE,
    NET_HANDSHAKE_DISCONNECTED,
    /* The failures follow. The side that notices one closes at once, so the other side often sees only
     * the first. */
    NET_HANDSHAKE_CUT,        /* The connection has ended, or the time is up. */
    NET_HANDSHAKE_MISMATCH,   /* One side uses CURVE, and the other does not. */
    NET_HANDSHAKE_WRONG_KEY,  /* The dialer has encrypted for another listener. */
    NET_HANDSHAKE_DENIED,     /* The ZAP handler has said no. */
    NET_HANDSHAKE_NO_HANDLER, /* Only for a listener: no ZAP handler is bound. */
};

/* Returns the socket on which the events arrive, or NULL. Call it before `socket` binds or connects. */
void *net_handshakes_open(void *context, void *socket);
/* False: there is no event now. */
bool net_handshakes_next(void *events, enum net_handshake *ret_event);
/* Call it before closing `socket`. If `events` is NULL, it does nothing. */
void net_handshakes_close(void *events, void *socket);

#endif /* TORC_LIB_NET_HANDSHAKES_H */
