/*
 * Refuses what a caller may not send, and describes the changes that tools ask for, for the audit.
 */
#include <stdio.h>
#include <string.h>

#include "lib/access/codec.h"
#include "shard/node/node_int.h"

/* ---- Roles ---- */

/* Routers and libtorc wait for a WELCOME or the sequencer's answer, and tools for whatever answers their question. */
static void send_denial(struct shard_node *node, uint64_t route,
                        const struct wire_envelope *envelope, const struct access_key *key,
                        const char *what)
{
    const ProtobufCMessage *body;
    if (envelope->type == WIRE_TYPE_HELLO && envelope->node == 0 &&
        wire_body_read(node->arena, envelope, &body) == TORC_OK) {
        Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
        welcome.group = ((const Torc__Wire__Hello *)body)->group;
        welcome.status = TORC_DENIED;
        node_send(&node->core, 0, route, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
        return;
    }
    if (envelope->type == WIRE_TYPE_RELAY &&
        wire_body_read(node->arena, envelope, &body) == TORC_OK &&
        ((const Torc__Wire__Relay *)body)->submit != NULL) {
        Torc__Wire__Relay relay = TORC__WIRE__RELAY__INIT;
        Torc__Wire__Sequenced answer = TORC__WIRE__SEQUENCED__INIT;
        answer.attempt = ((const Torc__Wire__Relay *)body)->submit->attempt;
        answer.denied = true;
        relay.step = TORC__WIRE__RELAY__STEP__SEQUENCED;
        relay.sequenced = &answer;
        node_send(&node->core, 0, route, WIRE_TYPE_RELAY, &relay.base, base_bytes_of(NULL, 0));
        return;
    }
    char text[SHARD_AUDIT_TEXT_SIZE];
    snprintf(text, sizeof(text), "the key '%s' has the role %s, which may not %s", key->name,
             access_role_name(key->role), what);
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.status = TORC_DENIED;
    result.text = text;
    node_send(&node->core, 0, route, WIRE_TYPE_DENIED, &result.base, base_bytes_of(NULL, 0));
}

static bool awaits_access_record(const struct node_core *core)
{
    uint64_t version = core->access.record.version;
    return version == 0 || version < core->map.access_version;
}

enum torc_status node_check_role(struct shard_node *node, const struct node_sender *sender,
                                 const struct wire_envelope *envelope)
{
    struct node_core *core = &node->core;
    const ProtobufCMessage *body = NULL;
    if (sender->role == ACCESS_ROLE_CLUSTER)
        return TORC_OK;
    if (sender->role != ACCESS_ROLE_NONE && access_needs_body(envelope->type) &&
        wire_body_read(node->arena, envelope, &body) != TORC_OK) {
        core->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    const char *what = access_denial(sender->role, envelope, body);
    if (what == NULL)
        return TORC_OK;
    /* A proxy has admitted a key that this node will probably know in a moment, and the caller repeats its
     * message. A warning would send the operator to fix a good key. */
    if (sender->role == ACCESS_ROLE_NONE && awaits_access_record(core))
        return TORC_DENIED;
    node_audit_denial(core, sender->caller, what);
    const struct access_key *key =
        access_record_find_key(&core->access.record, sender->caller->key);
    if (key != NULL) /* A revoked key gets no answer. */
        send_denial(node, sender->route, envelope, key, what);
    return TORC_DENIED;
}

/* On a plain connection nothing tells such a router from libtorc, so both are refused. */
static bool ignores_users(const struct node_sender *sender, bool knows_access)
{
    return !knows_access &&
           (sender->role == ACCESS_ROLE_ROUTER || sender->caller->proof == ACCESS_PROOF_NONE);
}

/* Such a router takes no leases, so it would grant a right after the revocation was acknowledged. */
static bool is_below_level(const struct node_core *core, const struct node_sender *sender)
{
    const struct node_requester *requester = node_find_requester(core, sender->route);
    return requester != NULL && requester->router_level != 0 &&
           requester->router_level < core->map.feature_level;
}

/* Only the node's record counts: after a crash, its map may be from before the first user. */
bool node_refuses_old_router(struct node_core *core, const struct node_sender *sender,
                             bool knows_access)
{
    if (core->access.record.user_count == 0)
        return false;
    const char *what = NULL;
    if (ignores_users(sender, knows_access))
        what = "serve clients with a version that ignores the stored users";
    else if (is_below_level(core, sender))
        what = "serve the stored users with a version below the feature level: install the newer "
               "torc-router";
    if (what != NULL)
        node_audit_denial(core, sender->caller, what);
    return what != NULL;
}

/* ---- The audit ---- */

/* The audit names so many items of each list in a change of the access record. */
enum { NAMED_MAX = 8, NAME_SIZE_MAX = 64 };

static void add_name(struct base_builder *what, size_t index, struct base_bytes name)
{
    base_builder_text(what, index == 0 ? " " : ",");
    for (size_t i = 0; i < name.size && i < NAME_SIZE_MAX; i++)
        base_builder_format(what, "%c",
                            name.data[i] > ' ' && name.data[i] <= '~' ? name.data[i] : '?');
}

static void add_count(struct base_builder *what, const char *verb, size_t count)
{
    if (count > 0)
        base_builder_format(what, count > NAMED_MAX ? " %s(%zu)" : " %s", verb, count);
}

/* Names the keys and the users, and never shows rules: they have the hashes of passwords. */
static void describe_access(struct base_builder *what, const Torc__Wire__ChangeAccess *change)
{
    add_count(what, "revoke_keys", change->n_revoke_keys);
    for (size_t i = 0; i < change->n_revoke_keys && i < NAMED_MAX; i++)
        add_name(what, i, base_bytes_text(change->revoke_keys[i]));
    add_count(what, "add_keys", change->n_add_keys);
    for (size_t i = 0; i < change->n_add_keys && i < NAMED_MAX; i++) {
        const Torc__Wire__AccessKey *key = change->add_keys[i];
        add_name(what, i, base_bytes_text(key->name));
        base_builder_format(what, ":%s", access_role_name((enum access_role)key->role));
    }
    add_count(what, "delete_all_users", change->deletes_all_users != 0);
    add_count(what, "delete_users", change->n_delete_users);
    for (size_t i = 0; i < change->n_delete_users && i < NAMED_MAX; i++)
        add_name(what, i, base_bytes_of(change->delete_users[i].data, change->delete_users[i].len));
    add_count(what, "set_users", change->n_set_users);
    for (size_t i = 0; i < change->n_set_users && i < NAMED_MAX; i++)
        add_name(what, i, access_user_read(change->set_users[i]).name);
}

static void describe_settings(struct base_builder *what, const char *program,
                              Torc__Wire__StoredSetting *const *settings, size_t count)
{
    if (count > 0)
        base_builder_format(what, " %s", program);
    for (size_t i = 0; i < count && what->size < SHARD_AUDIT_WHAT_SIZE; i++) {
        if (!cluster_config_fits(settings[i]->name, settings[i]->value))
            continue;
        base_builder_format(what, "%s%s=", i == 0 ? " " : ",", settings[i]->name);
        base_builder_text(what, settings[i]->unset ? "(unset)" : settings[i]->value);
    }
}

static void describe_config(struct base_builder *what, const Torc__Wire__Config *change)
{
    describe_settings(what, "nodes", change->nodes, change->n_nodes);
    describe_settings(what, "routers", change->routers, change->n_routers);
}

/* The change has the name of its field in lib/wire/torc.proto. */
static void describe_place(struct base_builder *what, const Torc__Wire__Place *place)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(&torc__wire__place__descriptor, place->change_case);
    base_builder_text(what, field == NULL ? "unknown" : field->name);
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS)
        describe_access(what, place->change_access);
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_SET_CONFIG)
        describe_config(what, place->set_config);
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL)
        base_builder_format(what, " %u", place->raise_level->level);
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_ADD_GROUP)
        base_builder_format(what, " %u", place->add_group->id);
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP)
        base_builder_format(what, " %u", place->remove_group->id);
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_ADD_NODE &&
             place->add_node->node != NULL)
        base_builder_format(what, " %u", place->add_node->node->id);
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE)
        base_builder_format(what, " %u", place->set_node_state->node);
}

void node_audit_message(struct node_core *core, const struct node_sender *sender,
                        const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    const Torc__Wire__Place *place = (const Torc__Wire__Place *)body;
    const Torc__Wire__Init *init = (const Torc__Wire__Init *)body;
    if (envelope->node != 0)
        return;
    if (envelope->type == WIRE_TYPE_INIT && init->running_hash == 0 && init->renewal == NULL)
        node_audit_begin(core, sender->route, 0, sender->caller,
                         init->give_number == NULL ? "init" : "give_number");
    if (envelope->type != WIRE_TYPE_PLACE ||
        (place->change_case == TORC__WIRE__PLACE__CHANGE_ANNOUNCE_ADDRESSES && place->id == 0))
        return; /* The second has no answer, and only passes on what nodes have announced. */
    struct base_builder what = base_builder_empty(core->allocator);
    describe_place(&what, place);
    *base_builder_grow(&what, 1) = '\0';
    node_audit_begin(core, sender->route, place->id, sender->caller, (const char *)what.data);
    base_builder_fini(&what);
}
