/*
 * Keeps the node's copy of the access record, and passes it on.
 *
 * The leader of the placement group tells all peers of a new version, and they fetch it and the map from
 * that node. A node that has missed this learns the version from a later map, and then asks one peer after
 * the other. While no record is stored, no message is sent.
 */
#include <stdio.h>
#include <string.h>

#include "lib/access/codec.h"
#include "shard/node/core/core.h"

enum { ASK_INTERVAL_MS = 100 };

void node_take_access(struct node_core *node, const struct access_record *record)
{
    if (record->version <= node->access.record.version)
        return;
    access_record_set(&node->access.record, record);
    node_leases_recall(node);
}

void node_access_stored(struct node_core *node, uint64_t version)
{
    node->access.stored_version = version;
}

/* The request has this node's version, so it also tells a peer that is behind. */
static void send_request(struct node_core *node, uint32_t peer)
{
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.known_version = node->access.record.version;
    request.wants_keys = true;
    node_send(node, peer, 0, WIRE_TYPE_ACCESS_REQUEST, &request.base, base_bytes_of(NULL, 0));
}

void node_announce_access(struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count; i++)
        send_request(node, node->peers[i].id);
}

/* Routers ask for the users as soon as they have the new map. So the node asks for the record first. */
static void fetch_from(struct node_core *node, uint32_t peer)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = node->map.version;
    send_request(node, peer);
    node_send(node, peer, 0, WIRE_TYPE_MAP_REQUEST, &request.base, base_bytes_of(NULL, 0));
}

void node_handle_access(struct node_core *node, struct node_peer *peer,
                        const Torc__Wire__AccessReply *reply, struct base_bytes payload)
{
    peer->obeyed_access_version = reply->obeyed_version;
    if (reply->version <= node->access.record.version || payload.size == 0)
        return;
    struct access_record record;
    access_record_init(&record, node->allocator);
    if (access_record_decode(payload, &record) == TORC_OK)
        node_take_access(node, &record);
    else
        node->counters.refused_malformed++;
    access_record_fini(&record);
}

uint64_t node_access_wake_at(const struct node_core *node)
{
    bool is_behind = node->map.access_version > node->access.record.version;
    return is_behind && node->peer_count > 0 ? node->access.ask_at_ms : BASE_NEVER;
}

void node_access_turn(struct node_core *node)
{
    if (node->now_ms < node_access_wake_at(node))
        return;
    node->access.ask_at_ms = node->now_ms + ASK_INTERVAL_MS;
    send_request(node, node->peers[node->access.ask_count++ % node->peer_count].id);
}

/* ---- Callers without keys ---- */

void node_note_caller(struct node_requester *requester, const struct access_caller *caller,
                      ProtobufCBinaryData key)
{
    requester->is_plain = caller->proof == ACCESS_PROOF_NONE;
    requester->names_key = key.len == ACCESS_KEY_SIZE;
    if (requester->names_key)
        memcpy(requester->key, key.data, ACCESS_KEY_SIZE);
    snprintf(requester->address, sizeof(requester->address), "%s",
             caller->address == NULL ? "" : caller->address);
}

struct keyless_list {
    Torc__Wire__KeylessCaller callers[SHARD_NODE_REQUESTERS_MAX];
    Torc__Wire__KeylessCaller *pointers[SHARD_NODE_REQUESTERS_MAX];
};

/* Each listed caller gets a small message. If it has ended, the driver notices that when it sends, and the
 * next list lacks the caller. */
static void list_keyless(struct node_core *node, struct keyless_list *list,
                         Torc__Wire__AccessReply *reply)
{
    reply->keyless = list->pointers;
    for (size_t i = 0; i < node->requesters.count; i++) {
        struct node_requester *requester = &node->requesters.list[i];
        if (!requester->is_plain ||
            (requester->names_key &&
             access_record_find_key(&node->access.record, requester->key) != NULL))
            continue;
        Torc__Wire__KeylessCaller *caller = &list->callers[reply->n_keyless];
        list->pointers[reply->n_keyless++] = caller;
        torc__wire__keyless_caller__init(caller);
        caller->address = requester->address;
        caller->silent_ms = node->now_ms - requester->heard_ms;
        caller->key = (ProtobufCBinaryData){.len = requester->names_key ? ACCESS_KEY_SIZE : 0,
                                            .data = requester->key};
        node_send_map(node, requester->route, UINT64_MAX /* known version */);
    }
}

/* ---- Answers ---- */

void node_handle_access_request(struct node_core *node, const struct node_peer *peer,
                                uint64_t route, const Torc__Wire__AccessRequest *request)
{
    struct access_record shown = node->access.record;
    if (peer != NULL && request->wants_keys && request->known_version > shown.version) {
        fetch_from(node, peer->id);
        return;
    }
    Torc__Wire__AccessReply reply = TORC__WIRE__ACCESS_REPLY__INIT;
    reply.version = shown.version;
    reply.stored_version = node->access.stored_version;
    if (request->asked_us != 0 && node_lease_grant(node, route, request->known_version))
        reply.granted_us = request->asked_us;
    reply.obeyed_version = node_leases_obeyed_version(node);
    struct keyless_list *list = NULL;
    if (request->wants_keys && request->wants_callers) {
        reply.has_key = node->config.has_key;
        reply.checks_keys = node->config.checks_keys;
        list = base_alloc(node->allocator, sizeof(*list));
        list_keyless(node, list, &reply);
    }
    struct base_builder payload = base_builder_empty(node->allocator);
    shown.key_count = request->wants_keys ? shown.key_count : 0;
    if (shown.version > request->known_version)
        access_record_encode(&shown, &payload);
    node_send(node, 0, route, WIRE_TYPE_ACCESS, &reply.base, base_builder_bytes(&payload));
    base_builder_fini(&payload);
    base_free(node->allocator, list, sizeof(*list));
}
