#include "admin/client/call.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/keys.h"
#include "admin/client/messages.h"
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

const void *admin_caller_body(const struct admin_caller *caller)
{
    return caller->answer;
}

const Torc__Wire__Result *admin_caller_result(const struct admin_caller *caller)
{
    TORC_ASSERT(caller->answer->descriptor == &torc__wire__result__descriptor);
    return (const Torc__Wire__Result *)caller->answer;
}

enum torc_status admin_caller_ask_map(struct admin_caller *caller, const char *address,
                                      uint64_t known_version, unsigned timeout_ms,
                                      const Torc__Wire__MapReply **ret_reply)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = known_version;
    const struct admin_question question = {.address = address,
                                            .type = WIRE_TYPE_MAP_REQUEST,
                                            .body = &request.base,
                                            .timeout_ms = timeout_ms};
    const enum torc_status status = admin_caller_ask(caller, &question, NULL);
    *ret_reply = status == TORC_OK ? admin_caller_body(caller) : NULL;
    return status;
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

enum torc_status admin_caller_ask_report(struct admin_caller *caller, const char *address,
                                         uint32_t node, unsigned timeout_ms,
                                         struct wire_envelope *ret_envelope,
                                         const struct admin_node_report **ret_report)
{
    const Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    const struct admin_question question = {address, node, WIRE_TYPE_STATUS_REQUEST, &request.base,
                                            .timeout_ms = timeout_ms};
    struct wire_envelope own, *answer = ret_envelope != NULL ? ret_envelope : &own;
    enum torc_status status = admin_caller_ask(caller, &question, answer);
    if (status != TORC_OK)
        return status;
    *ret_report = admin_report_decode(base_allocator_system(), answer->body, admin_worded);
    return *ret_report != NULL ? TORC_OK : TORC_MALFORMED;
}

void admin_caller_reserve_stop(struct admin_caller *caller, const struct cluster_map_node *node,
                               uint32_t ms)
{
    const Torc__Wire__StatusRequest request = ADMIN_MESSAGE(
        StatusRequest, status_request, .reserve_stop_ms = ms, .withdraw_stop = ms == 0);
    const struct admin_question question = {node->address, node->id, WIRE_TYPE_STATUS_REQUEST,
                                            &request.base, .timeout_ms = ADMIN_STATUS_TIMEOUT_MS};
    (void)!admin_caller_ask(caller, &question, NULL);
}

enum torc_status admin_caller_ask_events(struct admin_caller *caller, const char *address,
                                         unsigned timeout_ms, struct base_bytes *ret_events,
                                         struct base_bytes *ret_metrics)
{
    const Torc__Wire__Diagnose request = TORC__WIRE__DIAGNOSE__INIT;
    const struct admin_question question = {address, 0, WIRE_TYPE_DIAGNOSE, &request.base,
                                            .timeout_ms = timeout_ms};
    const enum torc_status status = admin_caller_ask(caller, &question, NULL);
    if (status != TORC_OK)
        return status;
    const Torc__Wire__Diagnostics *answer = admin_caller_body(caller);
    *ret_events = base_bytes_of(answer->events.data, answer->events.len);
    *ret_metrics = base_bytes_of(answer->metrics.data, answer->metrics.len);
    return TORC_OK;
}

enum torc_status admin_caller_ask_step(struct admin_caller *caller, const char *address,
                                       uint32_t node, struct admin_step_question step,
                                       const char **ret_text, struct base_bytes *ret_payload)
{
    static const Torc__Wire__Backup__Step steps[] = {
        TORC__WIRE__BACKUP__STEP__PAUSE, TORC__WIRE__BACKUP__STEP__VIEW,
        TORC__WIRE__BACKUP__STEP__SUM, TORC__WIRE__BACKUP__STEP__DROP};
    const Torc__Wire__Backup request =
        ADMIN_MESSAGE(Backup, backup, .id = step.id, .cut = step.cut, .step = steps[step.step],
                      .group = step.group, .slot = step.slot);
    const struct admin_question question = {address, 0, WIRE_TYPE_BACKUP, &request.base,
                                            .timeout_ms = step.timeout_ms};
    struct wire_envelope answer = {0};
    const bool answers = admin_caller_ask(caller, &question, &answer) == TORC_OK &&
                         answer.node == node && admin_caller_result(caller)->id == step.id;
    *ret_text = answers ? admin_caller_result(caller)->text : "does not answer";
    *ret_payload = answer.payload;
    return answers ? (enum torc_status)admin_caller_result(caller)->status : TORC_TIMEOUT;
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
