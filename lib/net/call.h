/*
 * lib/net/call -- sends one request to a node and waits for the answer. For tools, which have no event
 * loop.
 *
 * An unanswered request is sent again until the deadline, so it must be idempotent. A late answer to an
 * earlier request must never be mistaken for the answer to this one, so each request has its own connection.
 * But a handshake of CURVE is dear. So a client with keys keeps a connection on which each message has got
 * its answer. So does a client of a proxy, since the target remembers each such connection for a minute.
 */
#ifndef TORC_LIB_NET_CALL_H
#define TORC_LIB_NET_CALL_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "lib/net/keys.h"
#include "lib/wire/body.h"
#include "lib/wire/envelope.h"

struct net_client; /* Opaque. A client for one address. */

/* Sends nothing yet. TORC_INVALID: this is not an address. */
enum torc_status net_client_open(const char *address, const struct wire_id *cluster,
                                 struct net_client **ret_client) TORC_MUST_CHECK;
/* Makes the client dial with a copy of these keys. NULL: it stays plain. Call it before the first call. */
void net_client_use_keys(struct net_client *client, const struct net_keys *keys);
void net_client_close(struct net_client *client); /* NULL is a no-op. */

/* Addresses the next calls to this node of the client's cluster; 0: to any node. No other node acts on
 * such a call, and if another one answers, the name's other IP addresses are tried. The answer must not
 * be a MAP. */
void net_client_expect(struct net_client *client, uint32_t node);
/* Makes the node at the client's address a proxy, which forwards the next calls to this node (lib/wire/forward.h).
 * 0: the calls are for the node at the address. */
void net_client_forward_to(struct net_client *client, uint32_t node);
/* A waiting call asks `goes_on` at least every 50 ms, and ends with TORC_TIMEOUT if that returns false. */
void net_client_watch(struct net_client *client, bool (*goes_on)(void *context), void *context);

enum net_silence {
    NET_SILENCE_NODE,        /* Nothing answered at the address. */
    NET_SILENCE_WRONG_NODE,  /* Only another node than the expected one answered. */
    NET_SILENCE_UNRESOLVED,  /* The lookup of the host name found nothing. */
    NET_SILENCE_NAME_SERVER, /* The lookup did not end in time. */
    NET_SILENCE_REFUSED,     /* The handshakes failed. net_client_refusal says why. */
};
/* Why the last call ended with TORC_TIMEOUT. */
enum net_silence net_client_silence(const struct net_client *client);
enum net_refusal net_client_refusal(const struct net_client *client);

/*
 * Sends `body` and `payload` as a message of `type`, and waits at most timeout_ms for a message of
 * `answer_type`. TORC_OK: *ret_answer and *ret_body are valid until the next call or close.
 * TORC_TIMEOUT: no answer. TORC_NEWER: a later version answered. TORC_MALFORMED, TORC_TOO_LARGE:
 * the answer could not be decoded. TORC_DENIED: the key's role may not send this, and *ret_body is a Result
 * that says so.
 */
enum torc_status net_client_call(struct net_client *client, enum wire_type type,
                                 const ProtobufCMessage *body, struct base_bytes payload,
                                 enum wire_type answer_type, uint32_t timeout_ms,
                                 struct wire_envelope *ret_answer,
                                 const ProtobufCMessage **ret_body) TORC_MUST_CHECK;

#endif /* TORC_LIB_NET_CALL_H */
