#include "admin/client/call.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/keys.h"
#include "admin/client/leader.h"
#include "admin/client/map.h"
#include "admin/client/proxies.h"
#include "lib/base/assert.h"
#include "lib/base/alloc.h"
#include "lib/net/call.h"
#include "lib/wire/forward.h"
#include "ring/cluster/map.h"

enum { CALL_ADDRESS_SIZE = 256 };

struct admin_caller {
    struct wire_id cluster;
    const struct net_keys *keys; /* NULL: those of the process. */
    struct net_client *client;   /* Connected to `address`, or NULL. */
    char address[CALL_ADDRESS_SIZE];
    uint32_t proxy; /* Not 0: the client is connected to this node instead. */
    const struct admin_question *question; /* The one that waits for its answer. */
    uint64_t asked_ms;
    const ProtobufCMessage *answer; /* The body of the last one, which the client owns. */
};

static void (*on_denied)(const char *text);

void admin_caller_on_denied(void (*denied)(const char *text))
{
    on_denied = denied;
}

struct admin_caller *admin_caller_new(const struct wire_id *cluster)
{
    struct admin_caller *caller = base_alloc_zero(base_allocator_system(), sizeof(*caller));
    caller->cluster = *cluster;
    return caller;
}

void admin_caller_free(struct admin_caller *caller)
{
    if (caller == NULL)
        return;
    net_client_close(caller->client);
    base_free(base_allocator_system(), caller, sizeof(*caller));
}

void admin_caller_use_keys(struct admin_caller *caller, const struct net_keys *keys)
{
    net_client_close(caller->client);
    caller->client = NULL;
    caller->keys = keys;
}

/* A caller with keys of its own tests whether the node itself accepts them, so it uses no proxy. */
static struct admin_path path_of(const struct admin_caller *caller)
{
    static const struct admin_path direct;
    const struct admin_question *question = caller->question;
    if (caller->keys != NULL || !wire_leg_carries(WIRE_LEG_FROM_ORIGIN, question->type))
        return direct;
    struct admin_path path =
        admin_proxies_path(question->address, &caller->cluster, admin_now_ms() - caller->asked_ms);
    return question->node == 0 || question->node == path.node ? path : direct;
}

static bool path_stays(void *context)
{
    const struct admin_caller *caller = context;
    return path_of(caller).proxy == caller->proxy;
}

/* Keeps the connection if the address and the path are the same as before. */
static enum torc_status caller_connect(struct admin_caller *caller, const char *address,
                                       const struct admin_path *path)
{
    if (caller->client != NULL && strcmp(caller->address, address) == 0 &&
        caller->proxy == path->proxy)
        return TORC_OK;
    net_client_close(caller->client);
    caller->client = NULL;
    caller->proxy = path->proxy;
    ADMIN_STORE(caller->address, "%s", address);
    enum torc_status status =
        path->proxy == 0 ? net_client_open(address, &caller->cluster, &caller->client)
                         : net_client_open(path->proxy_address, &path->cluster, &caller->client);
    if (status != TORC_OK)
        return status;
    net_client_use_keys(caller->client, caller->keys != NULL ? caller->keys : admin_keys());
    net_client_watch(caller->client, path_stays, caller);
    return TORC_OK;
}

static enum wire_type answer_type_of(enum wire_type type)
{
    static const enum wire_type types[] = {
        [WIRE_TYPE_REQUEST] = WIRE_TYPE_REPLY,
        [WIRE_TYPE_MAP_REQUEST] = WIRE_TYPE_MAP,
        [WIRE_TYPE_INIT] = WIRE_TYPE_RESULT,
        [WIRE_TYPE_PLACE] = WIRE_TYPE_RESULT,
        [WIRE_TYPE_STATUS_REQUEST] = WIRE_TYPE_STATUS,
        [WIRE_TYPE_BACKUP] = WIRE_TYPE_BACKUP_REPLY,
        [WIRE_TYPE_ACCESS_REQUEST] = WIRE_TYPE_ACCESS,
        [WIRE_TYPE_RECOVER] = WIRE_TYPE_RECOVER_REPLY,
        [WIRE_TYPE_DIAGNOSE] = WIRE_TYPE_DIAGNOSTICS,
    };
    TORC_ASSERT(type < sizeof(types) / sizeof(types[0]) && types[type] != 0);
    return types[type];
}

/* Asks again whenever the path changes. The first proxy that is found gets the whole timeout anew, since the node
 * has just answered through it. */
static enum torc_status caller_call(struct admin_caller *caller, struct wire_envelope *ret_answer)
{
    const struct admin_question *question = caller->question;
    caller->asked_ms = admin_now_ms();
    uint64_t deadline_ms = caller->asked_ms + question->timeout_ms;
    struct admin_path path = path_of(caller);
    for (bool is_prolonged = false;;) {
        enum torc_status status = caller_connect(caller, question->address, &path);
        if (status != TORC_OK)
            return status;
        net_client_expect(caller->client, question->node);
        net_client_forward_to(caller->client, path.node);
        status = net_client_call(caller->client, question->type, question->body, question->payload,
                                 answer_type_of(question->type),
                                 (uint32_t)(deadline_ms - caller->asked_ms), ret_answer,
                                 &caller->answer);
        if (status != TORC_TIMEOUT)
            return status;
        caller->asked_ms = admin_now_ms();
        path = path_of(caller);
        if (path.proxy != 0 && !is_prolonged) {
            is_prolonged = true;
            deadline_ms = caller->asked_ms + question->timeout_ms;
        }
        if (path.proxy == caller->proxy || caller->asked_ms >= deadline_ms)
            return TORC_TIMEOUT;
    }
}

enum torc_status admin_caller_ask(struct admin_caller *caller,
                                  const struct admin_question *question,
                                  struct wire_envelope *ret_answer)
{
    static const Torc__Wire__Result no_result = TORC__WIRE__RESULT__INIT;
    struct wire_envelope own;
    ret_answer = ret_answer != NULL ? ret_answer : &own;
    caller->answer = &no_result.base;
    caller->question = question;
    enum torc_status status = caller_call(caller, ret_answer);
    caller->question = NULL;
    if (status == TORC_OK && caller->proxy == 0 && ret_answer->node != 0)
        admin_proxies_heard(question->address, &ret_answer->cluster);
    /* `status` asks for the users without the keys, and goes on without them. */
    bool is_optional = question->type == WIRE_TYPE_ACCESS_REQUEST && !question->needs_users &&
                       !((const Torc__Wire__AccessRequest *)question->body)->wants_keys;
    if (status == TORC_DENIED && on_denied != NULL && !is_optional)
        on_denied(admin_caller_result(caller)->text);
    return status;
}

const Torc__Wire__Result *admin_caller_result(const struct admin_caller *caller)
{
    TORC_ASSERT(caller->answer->descriptor == &torc__wire__result__descriptor);
    return (const Torc__Wire__Result *)caller->answer;
}

enum torc_status admin_caller_place(struct admin_caller *caller, const char *address, uint32_t node,
                                    const Torc__Wire__Place *place, unsigned timeout_ms)
{
    const struct admin_question question = {.address = address,
                                            .node = node,
                                            .type = WIRE_TYPE_PLACE,
                                            .body = &place->base,
                                            .timeout_ms = timeout_ms};
    return admin_caller_ask(caller, &question, NULL);
}

enum torc_status admin_caller_ask_map(struct admin_caller *caller, const char *address,
                                      uint64_t known_version, unsigned timeout_ms,
                                      Torc__Wire__MapReply **ret_reply)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = known_version;
    const struct admin_question question = {.address = address,
                                            .type = WIRE_TYPE_MAP_REQUEST,
                                            .body = &request.base,
                                            .timeout_ms = timeout_ms};
    struct wire_envelope answer;
    enum torc_status status = admin_caller_ask(caller, &question, &answer);
    if (status != TORC_OK)
        return status;
    *ret_reply = torc__wire__map_reply__unpack(NULL, answer.body.size, answer.body.data);
    return *ret_reply != NULL ? TORC_OK : TORC_MALFORMED;
}

enum torc_status admin_caller_ask_status(struct admin_caller *caller, const char *address,
                                         uint32_t node, const Torc__Wire__StatusRequest *request,
                                         unsigned timeout_ms, struct wire_envelope *ret_answer,
                                         Torc__Wire__StatusReply **ret_reply)
{
    const struct admin_question question = {.address = address,
                                            .node = node,
                                            .type = WIRE_TYPE_STATUS_REQUEST,
                                            .body = &request->base,
                                            .timeout_ms = timeout_ms};
    struct wire_envelope own, *answer = ret_answer != NULL ? ret_answer : &own;
    enum torc_status status = admin_caller_ask(caller, &question, answer);
    if (status != TORC_OK)
        return status;
    *ret_reply = torc__wire__status_reply__unpack(NULL, answer->body.size, answer->body.data);
    return *ret_reply != NULL ? TORC_OK : TORC_MALFORMED;
}

enum torc_status admin_caller_ask_diagnostics(struct admin_caller *caller, const char *address,
                                              bool wants_callers, unsigned timeout_ms,
                                              Torc__Wire__Diagnostics **ret_reply)
{
    Torc__Wire__Diagnose request = TORC__WIRE__DIAGNOSE__INIT;
    request.wants_callers = wants_callers;
    const struct admin_question question = {.address = address,
                                            .type = WIRE_TYPE_DIAGNOSE,
                                            .body = &request.base,
                                            .timeout_ms = timeout_ms};
    struct wire_envelope answer;
    enum torc_status status = admin_caller_ask(caller, &question, &answer);
    if (status != TORC_OK)
        return status;
    *ret_reply = torc__wire__diagnostics__unpack(NULL, answer.body.size, answer.body.data);
    return *ret_reply != NULL ? TORC_OK : TORC_MALFORMED;
}

const char *admin_caller_failure(const struct admin_caller *caller, enum torc_status status)
{
    static const char *const silences[] = {
        [NET_SILENCE_NODE] = "does not answer",
        [NET_SILENCE_WRONG_NODE] = "does not answer, but another node does at its address",
        [NET_SILENCE_UNRESOLVED] = "has a host name that does not resolve",
        [NET_SILENCE_NAME_SERVER] = "has a host name that does not resolve in time",
    };
    if (status == TORC_MALFORMED)
        return "gives an answer that cannot be read";
    if (status != TORC_TIMEOUT || caller->client == NULL)
        return torc_status_text(status);
    enum net_silence silence = net_client_silence(caller->client);
    return silence == NET_SILENCE_REFUSED ? net_refusal_text(net_client_refusal(caller->client))
                                          : silences[silence];
}

enum admin_failure admin_caller_failure_kind(const struct admin_caller *caller,
                                             enum torc_status status)
{
    static const enum admin_failure refusals[] = {
        [NET_REFUSAL_NONE] = ADMIN_FAILURE_SILENT,
        [NET_REFUSAL_STALLED] = ADMIN_FAILURE_HANDSHAKE,
        [NET_REFUSAL_HANGS_UP] = ADMIN_FAILURE_HANDSHAKE,
        [NET_REFUSAL_CLOSED] = ADMIN_FAILURE_CLOSED,
        [NET_REFUSAL_PLAIN_NODE] = ADMIN_FAILURE_KEYS,
        [NET_REFUSAL_KEYED_NODE] = ADMIN_FAILURE_KEYS,
        [NET_REFUSAL_STRANGER] = ADMIN_FAILURE_STRANGER,
    };
    if (status != TORC_TIMEOUT || caller->client == NULL)
        return ADMIN_FAILURE_OTHER;
    enum net_silence silence = net_client_silence(caller->client);
    if (silence == NET_SILENCE_UNRESOLVED || silence == NET_SILENCE_NAME_SERVER)
        return ADMIN_FAILURE_NAME;
    return silence == NET_SILENCE_REFUSED ? refusals[net_client_refusal(caller->client)]
                                          : ADMIN_FAILURE_SILENT;
}

/* ---- Many nodes at once ---- */

/* Each caller needs about twelve file descriptors, and a process may have only 1,024. */
enum { ASKERS_MAX = 48 };

struct askers {
    const struct wire_id *cluster;
    size_t count;
    void (*ask)(struct admin_caller *caller, size_t index, void *context);
    void *context;
    atomic_size_t next;
};

static void *asker_run(void *context)
{
    struct askers *askers = context;
    struct admin_caller *caller = admin_caller_new(askers->cluster);
    for (size_t index; (index = atomic_fetch_add(&askers->next, 1)) < askers->count;)
        askers->ask(caller, index, askers->context);
    admin_caller_free(caller);
    return NULL;
}

void admin_ask_each(const struct wire_id *cluster, size_t count,
                    void (*ask)(struct admin_caller *caller, size_t index, void *context),
                    void *context)
{
    struct askers askers = {.cluster = cluster, .count = count, .ask = ask, .context = context};
    pthread_t threads[ASKERS_MAX - 1];
    size_t started = 0;
    /* This thread asks too, so all nodes are asked even if the system has no thread to spare. */
    while (started + 1 < count && started + 1 < ASKERS_MAX &&
           pthread_create(&threads[started], NULL, asker_run, &askers) == 0)
        started++;
    (void)asker_run(&askers);
    for (size_t i = 0; i < started; i++)
        pthread_join(threads[i], NULL);
}

/* ---- Changing the map ---- */

enum { PLACE_ASK_MS = 1000, PLACE_PAUSE_MS = 50, PLACEMENT_GROUP = 0 };

struct place_answer {
    enum torc_status status; /* TORC_TIMEOUT: no answer came. */
    uint32_t leader_node;    /* Set with TORC_NOT_LEADER. 0: unknown. */
    char text[ADMIN_PLACE_TEXT_SIZE / 2];
};

static struct place_answer node_ask(struct admin_caller *caller,
                                    const struct cluster_map_node *node,
                                    const Torc__Wire__Place *place, uint64_t rest_ms)
{
    struct place_answer answer = {.status = TORC_TIMEOUT};
    enum torc_status status =
        admin_caller_place(caller, node->address, node->id, place,
                           rest_ms < PLACE_ASK_MS ? (unsigned)rest_ms : PLACE_ASK_MS);
    if (status != TORC_OK) {
        ADMIN_STORE(answer.text, "%s", admin_caller_failure(caller, status));
        return answer;
    }
    const Torc__Wire__Result *result = admin_caller_result(caller);
    answer.status = (enum torc_status)result->status;
    answer.leader_node = result->leader_node;
    ADMIN_STORE(answer.text, "%s",
                result->text[0] != '\0' ? result->text : torc_status_text(answer.status));
    return answer;
}

/* Returns true if another try, at this node or another one, may have a different outcome. */
static bool is_passing(enum torc_status status)
{
    return status == TORC_TIMEOUT || status == TORC_NOT_LEADER || status == TORC_BUSY ||
           status == TORC_UNKNOWN;
}

/* Lists the nodes with a replica of the placement group, and returns their count. */
static size_t placement_nodes(const struct cluster_map *map,
                              uint32_t ret_nodes[CLUSTER_REPLICAS_MAX])
{
    const struct cluster_map_group *group = admin_map_group(map, PLACEMENT_GROUP);
    size_t count = 0;
    for (; group != NULL && count < group->replica_count; count++)
        ret_nodes[count] = group->replicas[count].node;
    return count;
}

/*
 * Sends the change to one node after another, until one answers with a final outcome. If a node
 * names the leader, asks that node next. During an election, two nodes may name each other. So
 * after a named node, always asks the next one in the list.
 */
static enum torc_status leader_ask(uint32_t leader, const struct cluster_map *map,
                                   struct admin_caller *caller, const Torc__Wire__Place *place,
                                   unsigned timeout_ms, char *ret_text, bool *ret_repeated)
{
    struct admin_wait wait = admin_wait_for(timeout_ms, PLACE_PAUSE_MS);
    *ret_repeated = false;
    uint32_t nodes[CLUSTER_REPLICAS_MAX] = {0};
    const size_t count = placement_nodes(map, nodes);
    /* They differ while a named node is asked. */
    uint32_t listed = nodes[0], next = admin_map_node(map, leader) != NULL ? leader : listed;
    admin_store(ret_text, ADMIN_PLACE_TEXT_SIZE, "the map has no shard 0");
    for (uint64_t now_ms = wait.began_ms; now_ms < wait.deadline_ms; now_ms = admin_now_ms()) {
        const struct cluster_map_node *node = count == 0 ? NULL : admin_map_node(map, next);
        if (node == NULL)
            return TORC_INVALID;
        struct place_answer answer = node_ask(caller, node, place, wait.deadline_ms - now_ms);
        if (!is_passing(answer.status)) {
            admin_store(ret_text, ADMIN_PLACE_TEXT_SIZE, "%s",
                        answer.status == TORC_OK ? "" : answer.text);
            return answer.status;
        }
        *ret_repeated |= answer.status == TORC_TIMEOUT || answer.status == TORC_UNKNOWN;
        admin_store(ret_text, ADMIN_PLACE_TEXT_SIZE,
                    "no leader of shard 0 (which keeps the cluster map) answered "
                    "within %u s (node %u at %s: %s); the "
                    "change may be made yet, and the same command again does no harm",
                    timeout_ms / 1000, node->id, node->address, answer.text);
        bool follows = next == listed && answer.leader_node != next &&
                       admin_map_node(map, answer.leader_node) != NULL;
        next = admin_leader_next(nodes, count, listed, follows ? answer.leader_node : 0);
        if (follows)
            continue;
        listed = next;
        if (!admin_wait_next(&wait))
            break;
    }
    return TORC_TIMEOUT;
}

static enum torc_status place_at(uint32_t leader, const struct cluster_map *map,
                                 const Torc__Wire__Place *place, unsigned timeout_ms,
                                 char ret_text[ADMIN_PLACE_TEXT_SIZE], bool *ret_repeated)
{
    TORC_ASSERT(!admin_is_dry_run); /* Each change of the map comes through here. */
    struct admin_caller *caller = admin_caller_new(&map->cluster);
    enum torc_status status =
        leader_ask(leader, map, caller, place, timeout_ms, ret_text, ret_repeated);
    admin_caller_free(caller);
    return status;
}

enum torc_status admin_place(const struct cluster_map *map, const Torc__Wire__Place *place,
                             unsigned timeout_ms, char ret_text[ADMIN_PLACE_TEXT_SIZE])
{
    bool repeated;
    return admin_place_repeated(map, place, timeout_ms, ret_text, &repeated);
}

int admin_place_or_fail(const struct cluster_map *map, const Torc__Wire__Place *place)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    return admin_place(map, place, ADMIN_PLACE_TIMEOUT_MS, text) == TORC_OK
               ? 0
               : admin_fail("%s", text);
}

enum torc_status admin_place_at(uint32_t leader, const struct cluster_map *map,
                                const Torc__Wire__Place *place,
                                char ret_text[ADMIN_PLACE_TEXT_SIZE])
{
    bool repeated;
    return place_at(leader, map, place, ADMIN_PLACE_TIMEOUT_MS, ret_text, &repeated);
}

enum torc_status admin_place_repeated(const struct cluster_map *map, const Torc__Wire__Place *place,
                                      unsigned timeout_ms, char ret_text[ADMIN_PLACE_TEXT_SIZE],
                                      bool *ret_repeated)
{
    return place_at(0 /* leader */, map, place, timeout_ms, ret_text, ret_repeated);
}
