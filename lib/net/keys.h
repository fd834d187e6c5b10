/*
 * lib/net/keys -- all that one process needs for CURVE: its own pair, the cluster file, and the step of the
 * rollout. It is a plain value. Each thread works on its own copy, and so needs no lock.
 */
#ifndef TORC_LIB_NET_KEYS_H
#define TORC_LIB_NET_KEYS_H

#include <limits.h>

#include "lib/net/cluster_file.h"
#include "lib/net/key.h"

/* The values of the setting key_rollout. */
enum net_rollout {
    NET_ROLLOUT_NONE = 0,   /* Only CURVE. */
    NET_ROLLOUT_DIAL = 1,   /* Dials with CURVE and then plain. Listens plain. */
    NET_ROLLOUT_LISTEN = 2, /* Dials in both ways too. Listens with CURVE. */
};

struct net_keys {
    struct net_key_pair own;
    struct net_cluster_file file;
    enum net_rollout rollout;
    char cluster_path[PATH_MAX]; /* Absolute. Empty: `file` is never read again. */
};

/* Reads both files, and returns as net_key_file_read does. */
enum torc_status net_keys_load(const char *key_path, const char *cluster_path,
                               enum net_rollout rollout, char error[NET_KEY_ERROR_SIZE],
                               struct net_keys *ret_keys) TORC_MUST_CHECK;

enum net_keys_change { NET_KEYS_SAME, NET_KEYS_CHANGED, NET_KEYS_KEPT };
/* Reads the cluster file again. NET_KEYS_KEPT: the old content stays in force, and `error` says why. The new
 * one must name the same cluster, and for a node it must list the node's own key. */
enum net_keys_change net_keys_reload(struct net_keys *keys, bool is_node,
                                     char error[NET_KEY_ERROR_SIZE]);

/* Whether a node with these keys (NULL: none) listens with CURVE. */
bool net_keys_guard_listener(const struct net_keys *keys);

/* Why a node and a dialer do not get through their handshake, as far as the dialer can tell. A higher value
 * is more certain. */
enum net_refusal {
    NET_REFUSAL_NONE,
    NET_REFUSAL_STALLED,    /* The node stands still, or has no handler to ask about the key. */
    NET_REFUSAL_HANGS_UP,   /* Something closes the connections of a dialer without a key. */
    NET_REFUSAL_CLOSED,     /* The node closes the connection without a reason. */
    NET_REFUSAL_PLAIN_NODE, /* The node listens without keys. */
    NET_REFUSAL_KEYED_NODE, /* The node wants a key, and the dialer has none. */
    NET_REFUSAL_STRANGER,   /* The node does not admit the dialer's key. */
};
/* Words that follow "the node at ADDRESS", with a remedy and without quotes. Static memory. */
const char *net_refusal_text(enum net_refusal refusal);

#endif /* TORC_LIB_NET_KEYS_H */
