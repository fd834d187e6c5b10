/*
 * Plays a script (tests/golden/router/X.txt) with the router's core, and prints it with the actions
 * of the router. golden_test.sh compares the two. Each line is a turn. If it begins with "+", the
 * next line belongs to the same turn. Lines that begin with two spaces are the expected actions.
 *
 *   router [NAME=VALUE...]       makes a router with these limits and timeouts; seeds=N: 1 to 3; order=keys: pipelines keep
 *                                only the order on each key, so their commands go as single operations
 *   map VERSION nodes=1,2 groups=1:1,2;2:1,2 owners=1,2 [level=N] [cluster=N] [birth=N made=MS]
 *         [from=NODE]            its first node, or `from`, sends this map; the router's cluster is 7
 *   open C | end C | close C | slow C | written C
 *                                for a client. end: it sends no more; slow: its writes only end
 *                                with `written`
 *   C WORDS...                   the client sends a line; \r and \n are escapes
 *   raw C BYTES                  the same without a line end
 *   time MS                      lets time pass; "time wake": until the router wants a turn
 *   welcome NODE[.LIFE] GROUP leader=N credit=N clock=MS stamp=MS
 *   reply NODE[.LIFE] GROUP [leader=N] [credit=N] [clock=MS] [more=N]
 *         [no_time=1] [cut_off=1]
 *         [disk=NODE free=BYTES needed=BYTES] [owners=VNODE:GROUP:EPOCH;...] : NUMBER ANSWER, ...
 *                                more: it announces more answers than it has; owners: the new
 *                                owners of moved vnodes
 *   lost NODE                    the router forgets that the node leads
 *   drain | drained              begins to stop; prints whether all replies are written
 *
 *   ANSWER is one of: ok | nil | int N | value TEXT | stat SIZE EXPIRY_MS
 *     keys NEXT TOKEN:KEY.. | count NEXT N | rows NEXT BYTES
 *     covers FIRST VNODE,.. keys NEXT TOKEN:KEY.. | covers FIRST VNODE,.. counts NEXT N,..
 *     error N | not_leader N | busy | moved N | no_answer | too_late | refused N | check_failed
 *
 *   `keys` and `count` cover the vnodes that the asked group has in the map. All counted keys are in the first.
 *   TOKEN, NEXT and FIRST are a number, or VNODE/N+M: the vnode's first token + N * 2^32 + M
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/version.h"
#include "router/connection/connection.h"
#include "router/courier/relay.h"
#include "router/router.h"
#include "ring/token.h"
#include "tests/lib/counting.h"
#include "tests/lib/forget_leader.h"
#include "tests/lib/presets/router.h"
#include "tests/lib/simple_map.h"
#include "lib/wire/body.h"
#include "lib/wire/bundle.h"
#include "lib/wire/cover.h"

/* The wall clock when the monotonic clock is 0. */
static const uint64_t unix_us = UINT64_C(1000000000000000);

enum { CLIENTS_MAX = 64, LINE_SIZE_MAX = 4096, NODES_MAX = 10, OWNERS_MAX = 8, WALKS_MAX = 256 };

enum { CLUSTER = 7 };

struct player {
    const struct base_allocator *allocator;
    struct router *router;
    uint64_t now_us, wake_at_us;
    struct { /* The client c3 of a script is clients[3]. */
        bool open, slow;
        uint32_t slot;
    } clients[CLIENTS_MAX];
    uint64_t numbers[NODES_MAX];
    uint8_t cluster;             /* The cluster of the nodes. */
    unsigned vnode_bits;         /* Number of vnodes in the newest map, as a power of two. */
    uint32_t owners[OWNERS_MAX]; /* The owners of these vnodes. */
    uint64_t firsts[WALKS_MAX];  /* The first token of each walk, by the number of its request. */
    unsigned line;
};

static const char *const seeds[] = {"tcp://127.0.0.1:7401", "tcp://127.0.0.1:7402",
                                    "tcp://127.0.0.1:7403"};

[[noreturn]] static void die(const struct player *player, const char *what)
{
    fprintf(stderr, "script line %u: %s\n", player->line, what);
    exit(2);
}

/* ---- Reading words ---- */

static const char *option(const char *line, const char *name)
{
    size_t size = strlen(name);
    for (const char *at = strstr(line, name); at != NULL; at = strstr(at + 1, name)) {
        if ((at == line || at[-1] == ' ') && at[size] == '=')
            return at + size + 1;
    }
    return NULL;
}

static uint64_t number_option(const char *line, const char *name, uint64_t preset)
{
    const char *text = option(line, name);
    return text == NULL ? preset : strtoull(text, NULL, 10);
}

static size_t unescape(const char *text, char *out)
{
    size_t size = 0;
    for (; *text != '\0'; text++) {
        if (text[0] == '\\' && text[1] == 'r') {
            out[size++] = '\r';
            text++;
        } else if (text[0] == '\\' && text[1] == 'n') {
            out[size++] = '\n';
            text++;
        } else {
            out[size++] = *text;
        }
    }
    return size;
}

static void print_escaped(struct base_bytes bytes, size_t shown_max)
{
    for (size_t i = 0; i < bytes.size && i < shown_max; i++) {
        uint8_t byte = bytes.data[i];
        if (byte == '\r')
            printf("\\r");
        else if (byte == '\n')
            printf("\\n");
        else if (byte < ' ' || byte > '~' || byte == '"')
            printf("\\x%02x", byte);
        else
            putchar(byte);
    }
}

static void print_bytes(struct base_bytes bytes)
{
    enum { SHOWN_MAX = 240 };
    putchar('"');
    print_escaped(bytes, SHOWN_MAX);
    putchar('"');
    if (bytes.size > SHOWN_MAX)
        printf(" (%zu bytes)", bytes.size);
}

/* ---- Printing actions ---- */

static void print_walk(const struct wire_op *op, unsigned vnode_bits)
{
    uint32_t vnode = ring_vnode(op->a, vnode_bits);
    uint64_t behind = vnode == 0 ? op->a : op->a - ((uint64_t)vnode << (64 - vnode_bits));
    printf("%s from %u/%" PRIu64, (op->flags & WIRE_OP_COVER) != 0 ? " COVER" : "", vnode,
           behind >> 32);
    if ((uint32_t)behind != 0)
        printf("+%u", (uint32_t)behind);
    printf(" b=%" PRIu64, op->b);
}

static void print_requests(struct player *player, struct base_bytes rest)
{
    const unsigned vnode_bits = player->vnode_bits;
    static const struct wire_limits limits = {4096, 8 << 20, 64 << 20};
    while (rest.size > 0) {
        struct wire_request request;
        struct wire_op op;
        enum torc_status status = wire_request_read(rest, &limits, &request);
        TORC_ASSERT(status == TORC_OK);
        printf("    #%" PRIu64 " until %" PRIu64, request.number,
               base_hlc_to_ms(request.last_time));
        for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
            player->firsts[request.number % WALKS_MAX] = op.a;
            printf(" %s", wire_op_info(op.type)->name);
            if (op.key.size > 0 && base_key_read(op.key).kind == BASE_KEY_TABLE) {
                printf(" vnode %u", ring_vnode(base_key_token(op.key), vnode_bits));
            } else if (op.key.size > 0) {
                putchar(' ');
                print_escaped(op.key, SIZE_MAX);
            }
            if (op.value.size > 0)
                putchar('=');
            print_escaped(op.value, 20);
            if (op.type == WIRE_OP_SCAN || op.type == WIRE_OP_COUNT || op.type == WIRE_OP_CLEAR)
                print_walk(&op, vnode_bits);
            else if (op.a != 0 || op.b != 0)
                printf(" a=%" PRIu64 " b=%" PRIu64, op.a, op.b);
        }
        printf("\n");
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
}

static void print_receiver(const struct router_message *message)
{
    printf("  -> n%u", message->node);
    if (message->incarnation != 0)
        printf(".%u", message->incarnation);
}

/* The requests for several groups share a message if one node leads them. */
static void print_parts(struct player *player, const struct router_message *message,
                        const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    struct wire_bundle bundle;
    struct base_bytes payload;
    enum torc_status status = wire_bundle_read(envelope, body, &bundle);
    TORC_ASSERT(status == TORC_OK);
    for (const Torc__Wire__Request *part;
         (part = wire_bundle_next_request(&bundle, &payload)) != NULL;) {
        print_receiver(message);
        printf(" request g%u count=%u sequence=%" PRIu64 "%s\n", part->group, part->request_count,
               part->sequence, bundle.count > 1 ? " in a bundle" : "");
        print_requests(player, payload);
    }
}

static void print_message(struct player *player, struct wire_arena *arena,
                          const struct router_message *message)
{
    struct wire_envelope envelope = {
        .type = message->type, .body = message->body, .payload = message->payload};
    const ProtobufCMessage *body;
    enum torc_status status = wire_body_read(arena, &envelope, &body);
    TORC_ASSERT(status == TORC_OK);
    if (wire_type_has_requests(message->type)) {
        print_parts(player, message, &envelope, body);
        return;
    }
    print_receiver(message);
    if (message->type == WIRE_TYPE_HELLO) {
        const Torc__Wire__Hello *hello = (const Torc__Wire__Hello *)body;
        printf(" hello g%u sequence=%" PRIu64 "\n", hello->group, hello->sequence);
    } else if (message->type == WIRE_TYPE_MAP_REQUEST) {
        const Torc__Wire__MapRequest *request = (const Torc__Wire__MapRequest *)body;
        printf(" map_request known=%" PRIu64 "\n", request->known_version);
    } else {
        printf(" %s\n", wire_type_name(message->type));
    }
}

static size_t client_of_slot(const struct player *player, uint32_t slot)
{
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        if (player->clients[i].open && player->clients[i].slot == slot)
            return i;
    }
    die(player, "an action for a client that is not open");
}

static void print_action(struct player *player, const struct router_action *action)
{
    size_t client = client_of_slot(player, action->connection);
    printf("  c%zu ", client);
    switch (action->type) {
    case ROUTER_WRITE:
        print_bytes(action->bytes);
        break;
    case ROUTER_PAUSE:
        printf("pause");
        break;
    case ROUTER_RESUME:
        printf("resume");
        break;
    case ROUTER_CLOSE:
        printf("close");
        player->clients[client].open = false;
        break;
    }
    printf("\n");
}

/* Ends the turn. All writes end at once, except those of slow clients. */
static void end_turn(struct player *player)
{
    struct wire_arena *arena = wire_arena_new(player->allocator, 1 << 20);
    for (bool again = true; again;) {
        struct router_ready ready;
        struct router_action actions[CLIENTS_MAX];
        again = false;
        router_ready(player->router, &ready);
        router_check(player->router);
        if (ready.warning != NULL)
            printf("  log %s\n", ready.warning);
        for (size_t i = 0; i < ready.message_count; i++)
            print_message(player, arena, &ready.messages[i]);
        TORC_ASSERT(ready.action_count <= CLIENTS_MAX);
        for (size_t i = 0; i < ready.action_count; i++)
            actions[i] = ready.actions[i];
        for (size_t i = 0; i < ready.action_count; i++)
            print_action(player, &actions[i]);
        player->wake_at_us = ready.wake_at_us;
        router_turn(player->router, player->now_us, unix_us + player->now_us);
        for (size_t i = 0; i < ready.action_count; i++) {
            if (actions[i].type != ROUTER_WRITE)
                continue;
            for (size_t c = 0; c < CLIENTS_MAX; c++) {
                if (player->clients[c].open && player->clients[c].slot == actions[i].connection &&
                    !player->clients[c].slow) {
                    again |= router_connection_written(player->router, actions[i].connection);
                }
            }
        }
    }
    wire_arena_free(arena);
}

/* ---- Nodes ---- */

static void deliver(struct player *player, uint32_t node, uint32_t life, enum wire_type type,
                    const ProtobufCMessage *body, struct base_bytes payload)
{
    uint8_t *packed = malloc(protobuf_c_message_get_packed_size(body));
    size_t size = protobuf_c_message_pack(body, packed);
    struct wire_envelope envelope = {
        .type = type,
        .cluster = {.bytes = {player->cluster}},
        .storage = {.bytes = {(uint8_t)node}},
        .node = node,
        .incarnation = life,
        .number = ++player->numbers[node % NODES_MAX],
        .body = base_bytes_of(packed, size),
        .payload = payload,
    };
    router_receive(player->router, &envelope);
    free(packed);
}

/* Reads "1,2,3". */
static size_t read_list(const char **at, uint32_t *list)
{
    size_t count = 0;
    while (**at >= '0' && **at <= '9') {
        char *end;
        list[count++] = (uint32_t)strtoul(*at, &end, 10);
        *at = end;
        if (**at == ',')
            (*at)++;
    }
    return count;
}

/* Reads "1:1,2;2:1,2" into the groups behind the placement group. */
static void read_groups(const char *at, struct cluster_map *map)
{
    for (uint32_t g = 1; g < map->group_count; g++) {
        char *end;
        uint32_t nodes[NODES_MAX];
        struct cluster_map_group *group = &map->groups[g];
        group->id = (uint32_t)strtoul(at, &end, 10);
        at = end + 1;
        group->replica_count = (uint32_t)read_list(&at, nodes);
        TORC_ASSERT(group->replica_count <= CLUSTER_REPLICAS_MAX);
        for (uint32_t i = 0; i < group->replica_count; i++)
            group->replicas[i] = (struct cluster_map_replica){
                .id = map->next_replica++, .node = nodes[i], .voter = true};
        at += *at == ';';
    }
    map->next_group = map->groups[map->group_count - 1].id + 1;
}

static uint32_t count_groups(const char *at)
{
    uint32_t count = 1;
    for (; *at != ' ' && *at != '\0'; at++)
        count += *at == ';';
    return count;
}

/* Makes the map of the script, which may break rules of cluster maps. */
static void read_map(const char *line, struct cluster_map *ret_map)
{
    uint32_t ids[NODES_MAX], owners[OWNERS_MAX], vnode_bits = 0;
    const char *at = option(line, "nodes");
    size_t node_count = read_list(&at, ids);
    at = option(line, "owners");
    size_t vnode_count = read_list(&at, owners);
    while (vnode_count >> vnode_bits > 1)
        vnode_bits++;
    at = option(line, "groups");
    simple_map_init(ret_map, (uint32_t)node_count, count_groups(at), vnode_bits);
    ret_map->version = strtoull(line + strlen("map "), NULL, 10);
    ret_map->feature_level = (uint32_t)number_option(line, "level", TORC_LEVEL_MAX);
    ret_map->cluster.bytes[0] = (uint8_t)number_option(line, "cluster", CLUSTER);
    ret_map->limits =
        (struct wire_limits){.key_size_max = 16, .value_size_max = 1000, .request_size_max = 4096};
    for (size_t i = 0; i < node_count; i++) {
        struct cluster_map_node *node = &ret_map->nodes[i];
        node->id = ret_map->groups[0].replicas[i].node = ids[i];
        node->storage.bytes[0] = (uint8_t)ids[i];
        snprintf(node->address, sizeof(node->address), "tcp://127.0.0.1:%u", 7400 + ids[i]);
    }
    read_groups(at, ret_map);
    for (size_t i = 0; i < vnode_count; i++) {
        ret_map->owners[i] = ret_map->targets[i] = owners[i];
        ret_map->epochs[i] = ret_map->version;
    }
}

static void play_map(struct player *player, const char *line)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    read_map(line, &map);
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    reply.first_entry_hash = number_option(line, "birth", 0);
    reply.made_ms = number_option(line, "made", 0);
    uint32_t sender = (uint32_t)number_option(line, "from", map.nodes[0].id);
    player->vnode_bits = map.vnode_bits;
    memcpy(player->owners, map.owners, sizeof(*map.owners) << map.vnode_bits);
    player->cluster = map.cluster.bytes[0];
    deliver(player, sender, 1, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    player->cluster = CLUSTER;
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

/* Reads "NODE[.LIFE] GROUP ...". */
static const char *read_sender(const char *at, uint32_t *ret_node, uint32_t *ret_life,
                               uint32_t *ret_group)
{
    char *end;
    *ret_node = (uint32_t)strtoul(at, &end, 10);
    *ret_life = 1;
    if (*end == '.')
        *ret_life = (uint32_t)strtoul(end + 1, &end, 10);
    *ret_group = (uint32_t)strtoul(end, &end, 10);
    return end;
}

static void play_welcome(struct player *player, const char *line)
{
    uint32_t node, life;
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    const char *rest = read_sender(line + strlen("welcome "), &node, &life, &welcome.group);
    welcome.leader_node = (uint32_t)number_option(rest, "leader", 0);
    welcome.credit = number_option(rest, "credit", 100);
    uint64_t clock_ms = number_option(rest, "clock", 1000);
    welcome.clock = base_hlc_from_ms(clock_ms);
    if (welcome.leader_node == node)
        welcome.stamp = base_hlc_from_ms(number_option(rest, "stamp", clock_ms));
    welcome.request_time_max_ms = number_option(rest, "time_max", 0);
    deliver(player, node, life, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
}

static uint64_t read_token(const char *at, unsigned vnode_bits, char **ret_end)
{
    uint64_t token = strtoull(at, ret_end, 10);
    if (**ret_end != '/')
        return token;
    token = token == 0 ? 0 : token << (64 - vnode_bits);
    token += strtoull(*ret_end + 1, ret_end, 10) << 32;
    return **ret_end == '+' ? token + strtoull(*ret_end + 1, ret_end, 10) : token;
}

static size_t write_keys(const char *at, unsigned vnode_bits, uint8_t *out)
{
    size_t size = 0;
    while (*at == ' ')
        at++;
    while (*at >= '0' && *at <= '9') {
        char *end;
        base_put_le64(out + size, read_token(at, vnode_bits, &end));
        at = end + 1;
        size_t key = strcspn(at, " ,");
        base_put_le16(out + size + 8, (uint16_t)key);
        memcpy(out + size + 10, at, key);
        size += 10 + key;
        at += key;
        at += *at == ' ';
    }
    return size;
}

/* Reads "FIRST VNODE,.. keys NEXT ..." or "FIRST VNODE,.. counts NEXT N,..". */
static void read_covers(const char *text, unsigned vnode_bits, struct wire_result *result,
                        uint8_t *bytes)
{
    char *at;
    const char *rest = strpbrk(text, "kc");
    uint64_t first = read_token(text, vnode_bits, &at);
    uint32_t vnode = ring_vnode(first, vnode_bits);
    char *answer = strchr(rest, ' ');
    result->kind = WIRE_RESULT_KEYS;
    result->number = read_token(answer, vnode_bits, &answer);
    size_t size = 0;
    if (*rest == 'k')
        size = write_keys(answer, vnode_bits, bytes);
    for (; *rest == 'c' && (*answer == ' ' || *answer == ',') && answer[1] != ' '; size += 4)
        base_put_le32(bytes + size, (uint32_t)strtoul(answer + 1, &answer, 10));
    uint32_t end =
        result->number == 0 ? 1U << vnode_bits : ring_vnode(result->number - 1, vnode_bits) + 1;
    wire_cover_write(bytes + size, first, end - vnode);
    while (*at != '\0' && at[1] >= '0' && at[1] <= '9')
        wire_cover_add(bytes + size, (uint32_t)strtoul(at + 1, &at, 10) - vnode);
    result->bytes = base_bytes_of(bytes, size + wire_cover_size(end - vnode));
}

/* Reads a result "WORD [ARGUMENT...]". False: `text` has a status and no result. */
static bool read_result(const char *text, unsigned vnode_bits, struct wire_result *result,
                        uint8_t *bytes)
{
    char *end;
    *result = (struct wire_result){.version = 1};
    if (strncmp(text, "ok", 2) == 0) {
        result->kind = WIRE_RESULT_OK;
    } else if (strncmp(text, "nil", 3) == 0) {
        result->kind = WIRE_RESULT_NIL;
    } else if (strncmp(text, "int ", 4) == 0) {
        result->kind = WIRE_RESULT_INTEGER;
        result->number = (uint64_t)strtoll(text + 4, NULL, 10);
    } else if (strncmp(text, "value ", 6) == 0) {
        result->kind = WIRE_RESULT_BYTES;
        result->bytes = base_bytes_of(text + 6, strcspn(text + 6, " ,"));
    } else if (strncmp(text, "stat ", 5) == 0) {
        result->kind = WIRE_RESULT_STAT;
        base_put_le64(bytes, strtoull(text + 5, &end, 10));
        result->number = strtoull(end, NULL, 10);
        result->bytes = base_bytes_of(bytes, 8);
    } else if (strncmp(text, "covers ", 7) == 0) {
        read_covers(text + 7, vnode_bits, result, bytes);
    } else if (strncmp(text, "rows ", 5) == 0) {
        result->kind = WIRE_RESULT_KEYS;
        result->number = strtoull(text + 5, &end, 10);
        end += *end == ' ';
        result->bytes = base_bytes_of(end, strcspn(end, " ,"));
    } else if (strncmp(text, "error ", 6) == 0) {
        result->kind = WIRE_RESULT_ERROR;
        result->error = (enum wire_error)strtoul(text + 6, NULL, 10);
    } else {
        return false;
    }
    return true;
}

static enum wire_answer_status read_status(const struct player *player, const char *text,
                                           uint64_t *ret_detail)
{
    static const struct {
        const char *name;
        enum wire_answer_status status;
    } names[] = {
        {"not_leader", WIRE_NOT_LEADER},
        {"busy", WIRE_BUSY},
        {"moved", WIRE_MOVED},
        {"no_answer", WIRE_NO_ANSWER},
        {"too_late", WIRE_TOO_LATE},
        {"refused", WIRE_REFUSED},
        {"check_failed", WIRE_CHECK_FAILED},
        {"too_early", WIRE_TOO_EARLY},
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        size_t size = strlen(names[i].name);
        if (strncmp(text, names[i].name, size) == 0) {
            *ret_detail = strtoull(text + size, NULL, 10);
            return names[i].status;
        }
    }
    die(player, "unknown answer");
}

/* Writes the answer "NUMBER RESULT [/ RESULT...]". */
/* Spells out the cover of an answer `keys` or `count`, in `out`. Returns any other answer as it is. */
static char *with_cover(const struct player *player, uint64_t number, char *text,
                        char out[LINE_SIZE_MAX])
{
    const unsigned bits = player->vnode_bits;
    bool counts = strncmp(text, "count ", 6) == 0;
    if (!counts && strncmp(text, "keys ", 5) != 0)
        return text;
    uint64_t first = player->firsts[number % WALKS_MAX],
             next = read_token(text + 5 + counts, bits, &(char *){NULL});
    uint32_t begin = ring_vnode(first, bits),
             end = next == 0 ? 1U << bits : ring_vnode(next - 1, bits) + 1;
    struct base_builder made = base_builder_empty(player->allocator);
    unsigned others = 0;
    base_builder_format(&made, "covers %" PRIu64 " %u", first, begin);
    for (uint32_t vnode = begin + 1; vnode < end; vnode++) {
        others += player->owners[vnode] == player->owners[begin];
        if (player->owners[vnode] == player->owners[begin])
            base_builder_format(&made, ",%u", vnode);
    }
    base_builder_format(&made, " %s%s", counts ? "counts" : "keys ", text + 5);
    while (counts && others-- > 0)
        base_builder_text(&made, ",0");
    (void)snprintf(out, LINE_SIZE_MAX, "%.*s", (int)made.size, (const char *)made.data);
    base_builder_fini(&made);
    return out;
}

static size_t write_answer(const struct player *player, const char *text, uint64_t clock,
                           uint8_t *out, size_t capacity)
{
    char *rest;
    uint8_t bytes[512];
    struct wire_result result;
    uint64_t number = strtoull(text, &rest, 10), detail = 0;
    char covered[LINE_SIZE_MAX];
    rest = with_cover(player, number, rest + (*rest == ' '), covered);
    enum wire_answer_status status = WIRE_DONE;
    if (!read_result(rest, player->vnode_bits, &result, bytes))
        status = read_status(player, rest, &detail);
    size_t size = wire_answer_begin(out, capacity, status, number, clock, detail);
    uint16_t count = 0;
    while (status == WIRE_DONE && rest != NULL &&
           read_result(rest, player->vnode_bits, &result, bytes)) {
        size += wire_result_write(out + size, capacity - size, &result);
        count++;
        rest = strstr(rest, "/ ");
        if (rest != NULL)
            rest += 2;
    }
    wire_answer_end(out, size, count);
    return size;
}

/* Reads "VNODE:GROUP:EPOCH;...". */
static size_t read_owners(const char *at, Torc__Wire__VnodeOwner owners[OWNERS_MAX])
{
    size_t count = 0;
    char *end;
    for (; at != NULL && *at >= '0' && *at <= '9' && count < OWNERS_MAX; at = end + (*end == ';')) {
        owners[count] = (Torc__Wire__VnodeOwner)TORC__WIRE__VNODE_OWNER__INIT;
        owners[count].vnode = (uint32_t)strtoul(at, &end, 10);
        owners[count].group = (uint32_t)strtoul(end + 1, &end, 10);
        owners[count++].epoch = strtoull(end + 1, &end, 10);
    }
    return count;
}

static void play_reply(struct player *player, char *line)
{
    static uint8_t payload[65536];
    Torc__Wire__VnodeOwner owners[OWNERS_MAX], *owner_list[OWNERS_MAX];
    uint32_t node, life;
    size_t size = 0;
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    char *answers = strstr(line, " : ");
    if (answers != NULL)
        *answers = '\0';
    const char *rest = read_sender(line + strlen("reply "), &node, &life, &reply.group);
    reply.leader_node = (uint32_t)number_option(rest, "leader", node);
    reply.credit = number_option(rest, "credit", 0);
    reply.map_version = number_option(rest, "map", 1);
    reply.disk_node = (uint32_t)number_option(rest, "disk", 0);
    reply.disk_free_bytes = number_option(rest, "free", 0);
    reply.disk_needed_bytes = number_option(rest, "needed", 0);
    if (option(rest, "no_time") != NULL)
        reply.no_time = (char *)(uintptr_t) "(the node says why)";
    reply.may_be_cut_off = option(rest, "cut_off") != NULL;
    reply.n_moved = read_owners(option(rest, "owners"), owners);
    for (size_t i = 0; i < reply.n_moved; i++)
        owner_list[i] = &owners[i];
    reply.moved = owner_list;
    uint64_t clock_ms = number_option(rest, "clock", 1000);
    reply.clock = base_hlc_from_ms(clock_ms);
    if (reply.leader_node == node)
        reply.stamp = base_hlc_from_ms(number_option(rest, "stamp", clock_ms));
    for (char *at = answers == NULL ? NULL : answers + 3; at != NULL;) {
        char *comma = strstr(at, ", ");
        if (comma != NULL)
            *comma = '\0';
        size += write_answer(player, at, reply.clock, payload + size, sizeof(payload) - size);
        reply.answer_count++;
        at = comma == NULL ? NULL : comma + 2;
    }
    reply.answer_count += (uint32_t)number_option(rest, "more", 0);
    deliver(player, node, life, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(payload, size));
}

/* ---- The script ---- */

static void play_router(struct player *player, const char *line)
{
    static const struct router_setting settings[] = {{"probe_ms", "50"}, {"probe_max_ms", "1000"}};
    struct router_config config = presets_router();
    config.settings = settings;
    config.setting_count = 2;
    config.courier.cluster = (struct wire_id){.bytes = {7}};
    config.courier.client = (struct wire_client_id){1, 2};
    config.courier.seed = 1;
    config.courier.seeds = seeds;
    config.courier.seed_count = (size_t)number_option(line, "seeds", 1);
    config.courier.request_timeout_ms = (uint32_t)number_option(line, "timeout", 5000);
    config.courier.probe_max_ms = (uint32_t)number_option(line, "probe_max", 1000);
    config.courier.inflight_max = (uint32_t)number_option(line, "inflight", 1000);
    config.courier.inflight_size_max = 1 << 20;
    config.courier.message_size_max = 1 << 16;
    config.clients_max = (uint32_t)number_option(line, "clients", 8);
    config.client_inflight_max = (uint32_t)number_option(line, "client_inflight", 100);
    config.client_output_pause = number_option(line, "output_pause", 1000);
    config.client_output_max = number_option(line, "output_max", 4000);
    config.clients_size_max = number_option(line, "clients_size_max", 1 << 20);
    config.transaction_size_max = 256 << 20;
    config.script_memory_max = 256 << 20;
    config.version = "1.2.3";
    config.run_id = "0123456789012345678901234567890123456789";
    config.resp_address = "127.0.0.1:7379";
    config.process_id = 42;
    config.slowlog_slower_than_us = (int64_t)number_option(line, "slowlog", 10000);
    config.slowlog_entries_max = (uint32_t)number_option(line, "slowlog_entries", 3);
    config.pipeline_order =
        strstr(line, " order=keys") != NULL ? ROUTER_ORDER_KEYS : config.pipeline_order;
    /* The scripts show the router without these features. */
    config.courier.fetches_users = false;
    config.courier.confirm_reads = ROUTER_CONFIRM_NEVER;
    config.courier.read_linger_us = 0;
    config.client_input_max = 0;
    config.long_timeout_ms = 0;
    config.cache_size_max = 0;
    config.tracked_keys_max = 0;
    router_free(player->router);
    memset(player->clients, 0, sizeof(player->clients));
    player->router = router_new(player->allocator, &config, player->now_us);
    router_relay_leave(player->router->relay); /* It would listen for other routers all the time. */
}

static size_t read_client(const struct player *player, const char *text)
{
    if (text[0] != 'c' || text[1] < '0' || text[1] > '9')
        die(player, "no such line");
    size_t client = strtoul(text + 1, NULL, 10);
    if (client >= CLIENTS_MAX)
        die(player, "no such client");
    return client;
}

static void play_client(struct player *player, char *line)
{
    char bytes[LINE_SIZE_MAX + 2];
    bool raw = strncmp(line, "raw ", 4) == 0;
    char *at = raw ? line + 4 : line;
    size_t client = read_client(player, at);
    if (!player->clients[client].open)
        die(player, "the client is not open");
    at += strcspn(at, " ");
    at += *at == ' ';
    size_t size = unescape(at, bytes);
    if (!raw) {
        bytes[size++] = '\r';
        bytes[size++] = '\n';
    }
    router_connection_bytes(player->router, player->clients[client].slot,
                            base_bytes_of(bytes, size));
}

static bool play_open_close(struct player *player, const char *line)
{
    if (strncmp(line, "open ", 5) == 0) {
        size_t client = read_client(player, line + 5);
        char address[32];
        snprintf(address, sizeof(address), "10.0.0.%zu:1024", client);
        struct router_peer peer = {address, "127.0.0.1:7379"};
        player->clients[client].slow = false;
        player->clients[client].open =
            router_connection_opened(player->router, &peer, &player->clients[client].slot) ==
            TORC_OK;
        if (!player->clients[client].open) {
            printf("  refused ");
            print_bytes(router_refusal());
            printf("\n");
        }
    } else if (strncmp(line, "close ", 6) == 0) {
        size_t client = read_client(player, line + 6);
        player->clients[client].open = false;
        router_connection_closed(player->router, player->clients[client].slot);
    } else if (strncmp(line, "end ", 4) == 0) {
        router_connection_ended(player->router,
                                player->clients[read_client(player, line + 4)].slot);
    } else if (strncmp(line, "slow ", 5) == 0) {
        player->clients[read_client(player, line + 5)].slow = true;
    } else if (strncmp(line, "written ", 8) == 0) {
        router_connection_written(player->router,
                                  player->clients[read_client(player, line + 8)].slot);
    } else {
        return false;
    }
    return true;
}

static void play(struct player *player, char *line)
{
    if (strncmp(line, "router", 6) == 0) {
        play_router(player, line);
        return;
    }
    if (player->router == NULL)
        die(player, "no router yet");
    if (strncmp(line, "time ", 5) == 0) {
        if (strcmp(line + 5, "wake") != 0)
            player->now_us += strtoull(line + 5, NULL, 10) * 1000;
        else if (player->wake_at_us > player->now_us)
            player->now_us = player->wake_at_us;
        router_turn(player->router, player->now_us, unix_us + player->now_us);
    } else if (strncmp(line, "map ", 4) == 0) {
        play_map(player, line);
    } else if (strncmp(line, "welcome ", 8) == 0) {
        play_welcome(player, line);
    } else if (strncmp(line, "reply ", 6) == 0) {
        play_reply(player, line);
    } else if (strncmp(line, "lost ", 5) == 0) {
        forget_leader(router_courier(player->router), (uint32_t)strtoul(line + 5, NULL, 10) - 1);
    } else if (strcmp(line, "drain") == 0) {
        router_drain(player->router, 1000 /* finish_ms */);
        printf("  drained: %s\n", router_drained(player->router) ? "yes" : "no");
    } else if (strcmp(line, "drained") == 0) {
        printf("  drained: %s\n", router_drained(player->router) ? "yes" : "no");
    } else if (!play_open_close(player, line)) {
        play_client(player, line);
    }
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fprintf(stderr, "usage: script FILE\n");
        return 2;
    }
    FILE *file = fopen(argv[1], "r");
    if (file == NULL) {
        perror(argv[1]);
        return 2;
    }
    struct counting counting;
    struct player player = {
        .allocator = counting_init(&counting), .now_us = 1000000, .cluster = CLUSTER};
    char line[LINE_SIZE_MAX];
    while (fgets(line, sizeof(line), file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        player.line++;
        if (strncmp(line, "  ", 2) == 0)
            continue;
        puts(line);
        if (line[0] == '\0' || line[0] == '#')
            continue;
        bool joined = line[0] == '+';
        play(&player, line + joined);
        if (!joined)
            end_turn(&player);
    }
    fclose(file);
    router_free(player.router);
    counting_fini(&counting);
    return 0;
}
