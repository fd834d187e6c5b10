#include "shard/node/hot/hot.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/key.h"
#include "lib/base/prng.h"
#include "lib/base/search.h"
#include "ring/token.h"
#include "tests/lib/counting.h"
#include "lib/wire/op.h"

enum { VNODE_BITS = 2, START_MS = 777, RECEIVER = 9 };

static struct counting counting;
static uint32_t owners[1 << VNODE_BITS] = {4, 3, 2, 1};
static struct cluster_map map = {.version = 1, .vnode_bits = VNODE_BITS, .owners = owners};
static struct node_hot *hot;
static Torc__Wire__Hot *report;
static uint64_t now_ms;
static uint8_t request[1 << 20];
static size_t request_size = WIRE_REQUEST_HEADER_SIZE;
static uint16_t op_count;

static void start(uint64_t seed)
{
    now_ms = START_MS;
    hot = node_hot_new(counting_init(&counting), &map, seed, now_ms);
}

static void look(void)
{
    node_hot_report_free(hot, report);
    report = node_hot_report_new(hot, now_ms);
}

static void end(void)
{
    node_hot_report_free(hot, report);
    report = NULL;
    node_hot_free(hot);
    counting_fini(&counting);
}

static void add(struct wire_op op)
{
    request_size += wire_op_write(request + request_size, sizeof(request) - request_size, &op);
    op_count++;
}

static void add_numbered(enum wire_op_type type, uint64_t number)
{
    char name[32];
    snprintf(name, sizeof(name), "key:%llu", (unsigned long long)number);
    add((struct wire_op){.type = type, .key = base_bytes_text(name)});
}

/* Hands over the added operations as one request, so many times. */
static void deliver(int times)
{
    wire_request_begin(request, sizeof(request), (struct wire_client_id){1, 2}, 3, 4, 0);
    wire_request_end(request, request_size, op_count);
    for (int i = 0; i < times; i++)
        node_hot_sample(hot, RECEIVER, base_bytes_of(request, request_size), now_ms);
    request_size = WIRE_REQUEST_HEADER_SIZE;
    op_count = 0;
}

static const Torc__Wire__HotKey *listed(const char *name)
{
    for (size_t i = 0; i < report->n_keys; i++) {
        const Torc__Wire__HotKey *key = report->keys[i];
        if (key->name.len == strlen(name) && memcmp(key->name.data, name, key->name.len) == 0)
            return key;
    }
    cr_assert_fail("%s is not among the %zu keys", name, report->n_keys);
    return NULL;
}

static void assert_rate(uint64_t count, double expected, double tolerance)
{
    double rate = (double)count * 1000 / (double)report->span_ms;
    cr_assert(rate > expected * (1 - tolerance) && rate < expected * (1 + tolerance),
              "%.0f a second, and not %.0f", rate, expected);
}

static uint64_t groups_total(void)
{
    uint64_t total = 0;
    for (size_t i = 0; i < report->n_groups; i++)
        total += report->groups[i]->reads + report->groups[i]->writes;
    return total;
}

/* 20,000 operations a second on 10,000 keys, of which key n gets a share of 1 / (n * harmonic). */
Test(hot, finds_the_top_of_a_zipf_stream_with_its_rates)
{
    enum { KEYS = 10000, PER_MS = 20 };
    static double sums[KEYS];
    for (size_t i = 0; i < KEYS; i++)
        sums[i] = (i == 0 ? 0 : sums[i - 1]) + 1.0 / (double)(i + 1);
    double harmonic = sums[KEYS - 1], first_rate = PER_MS * 1000 / harmonic;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct base_prng prng = base_prng_seeded(seed + 100);
        for (start(seed); now_ms < START_MS + 27000; now_ms++) {
            for (int j = 0; j < PER_MS; j++) {
                double point = (double)base_prng_range(&prng, 0, 999999) / 1e6 * harmonic;
                add_numbered(j % 4 == 0 ? WIRE_OP_PUT : WIRE_OP_GET,
                             BASE_LOWER_BOUND(i, KEYS, sums[i] < point) + 1);
            }
            deliver(1);
        }
        look();
        assert_rate(groups_total(), PER_MS * 1000, 0.03);
        assert_rate(listed("key:1")->reads, first_rate * 0.75, 0.15);
        assert_rate(listed("key:1")->writes, first_rate * 0.25, 0.25);
        assert_rate(listed("key:2")->reads + listed("key:2")->writes, first_rate / 2, 0.2);
        assert_rate(listed("key:4")->reads + listed("key:4")->writes, first_rate / 4, 0.25);
        cr_assert_lt(report->n_keys, 16);
        cr_assert_lt(report->unlisted_max, groups_total() / 32);
        end();
    }
}

/* Requests of 1,000 operations, from a small load to a large one. */
Test(hot, lists_no_key_of_a_uniform_stream)
{
    static const uint64_t key_counts[] = {300, 1000, 1000000};
    for (size_t k = 0; k < 3; k++) {
        struct base_prng prng = base_prng_seeded(k + 100);
        for (start(k); now_ms < START_MS + 30000; now_ms += 100) {
            for (int i = 0; i < 1000; i++)
                add_numbered(WIRE_OP_PUT, base_prng_range(&prng, 1, key_counts[k]));
            deliver(1);
            look();
            cr_assert_eq(report->n_keys, 0);
        }
        assert_rate(groups_total(), 10000, 0.05);
        end();
    }
}

/* A fixed gap of 64 would sample only one key of this cycle. */
Test(hot, samples_all_keys_of_a_cycle)
{
    start(1);
    for (uint64_t i = 0; i < NODE_HOT_ONE_IN; i++)
        add_numbered(WIRE_OP_GET, i);
    deliver(20000);
    now_ms += 1000;
    look();
    cr_assert_eq(report->n_keys, NODE_HOT_ONE_IN);
    for (size_t i = 0; i < report->n_keys; i++)
        assert_rate(report->keys[i]->reads, 20000, 0.25);
    end();
}

/* A key that comes when all counters are taken inherits the lowest count, as its error only. */
Test(hot, a_late_key_has_an_error)
{
    start(1);
    for (uint64_t i = 0; i < 20000; i++)
        add_numbered(WIRE_OP_GET, i);
    deliver(10);
    add_numbered(WIRE_OP_PUT, 99999);
    deliver(50000);
    now_ms += 1000;
    look();
    cr_assert_eq(report->n_keys, 1);
    assert_rate(listed("key:99999")->writes, 50000, 0.1);
    assert_rate(listed("key:99999")->error, 200000.0 / NODE_HOT_KEYS_MAX, 0.1);
    cr_assert_eq(listed("key:99999")->reads, 0);
    end();
}

Test(hot, keeps_a_steady_rate_and_forgets_a_past_one)
{
    for (start(1); now_ms < START_MS + 60000;) {
        add_numbered(WIRE_OP_GET, 1);
        deliver(10000);
        now_ms += 500;
        look();
        assert_rate(listed("key:1")->reads, 20000, 0.1);
    }
    uint64_t before = listed("key:1")->reads;
    now_ms += UINT64_C(2) * NODE_HOT_HALF_LIFE_MS;
    look();
    cr_assert_eq(listed("key:1")->reads, before / 4);
    now_ms += UINT64_C(64) * NODE_HOT_HALF_LIFE_MS; /* As many halvings as a count has bits. */
    look();
    cr_assert(report->n_keys == 0 && report->n_groups == 0);
    add_numbered(WIRE_OP_GET, 2);
    deliver(5000);
    look();
    cr_assert(report->n_keys == 1 && listed("key:2")->reads == groups_total());
    end();
}

/* Two long names that begin alike, and the same name in another database, are three keys. */
Test(hot, tells_keys_apart_and_counts_them_for_their_owners)
{
    uint8_t name[300], marked[sizeof(name) + BASE_KEY_HEAD_SIZE];
    memset(name, 'n', sizeof(name));
    const struct base_bytes keys[] = {base_bytes_of(name, 299), base_bytes_of(name, 300),
                                      base_key_write(marked, 7, base_bytes_of(name, 300))};
    start(1);
    for (size_t i = 0; i < 3; i++) {
        add((struct wire_op){.type = WIRE_OP_GET, .key = keys[i]});
        deliver(5000);
    }
    look();
    cr_assert_eq(report->n_keys, 3);
    for (size_t i = 0; i < 3; i++) {
        const Torc__Wire__HotKey *key = report->keys[i];
        uint32_t vnode = ring_vnode(ring_token(keys[i], VNODE_BITS), VNODE_BITS);
        cr_assert(key->name.len == NODE_HOT_NAME_SIZE_MAX && key->name.data[0] == 'n');
        cr_assert(key->name_size == (i == 0 ? 299 : 300) && key->database == (i == 2 ? 7 : 0));
        cr_assert(key->vnode == vnode && key->group == owners[vnode]);
    }
    for (size_t i = 0; i < report->n_groups; i++)
        cr_assert_neq(report->groups[i]->group, RECEIVER);
    owners[report->keys[0]->vnode] = 5;
    look();
    cr_assert_eq(report->keys[0]->group, 5, "the vnode has moved");
    end();
}

Test(hot, counts_walks_for_their_group_and_nothing_internal)
{
    uint8_t table[BASE_KEY_TABLE_SIZE];
    struct base_bytes key = base_bytes_text("k");
    start(1);
    add((struct wire_op){.type = WIRE_OP_SWAP, .key = base_key_table_write(table, 0)});
    add((struct wire_op){.type = WIRE_OP_GET, .key = base_key_table_write(table, 0)});
    add((struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text(BASE_KEY_MARK "xyz")});
    add((struct wire_op){.type = WIRE_OP_GET});
    add((struct wire_op){.type = WIRE_OP_TICK, .key = key});
    add((struct wire_op){.type = (enum wire_op_type)250, .key = key});
    add((struct wire_op){.type = WIRE_OP_RESERVE, .key = key});
    add(wire_op_empty_write(key));
    deliver(5000);
    look();
    cr_assert(report->n_keys == 0 && report->n_groups == 0);
    add((struct wire_op){.type = WIRE_OP_SCAN});
    deliver(5000);
    look();
    cr_assert(report->n_keys == 0 && report->n_groups == 1);
    cr_assert(report->groups[0]->group == RECEIVER && report->groups[0]->writes == 0);
    end();
}

Test(hot, takes_damaged_payloads_in_bounded_memory)
{
    struct base_prng prng = base_prng_seeded(100);
    start(1);
    for (uint32_t round = 0; round < 4 * CLUSTER_GROUPS_MAX; round++) {
        for (uint64_t i = 0; i < 100; i++)
            add_numbered(i % 2 == 0 ? WIRE_OP_SCAN : WIRE_OP_PUT, i);
        size_t size = request_size;
        deliver(0);
        for (uint32_t i = 0; i < round % 4; i++)
            request[base_prng_range(&prng, 0, size - 1)] = (uint8_t)base_prng_next(&prng);
        node_hot_sample(hot, round, base_bytes_of(request, size - (round % 16 == 0)), now_ms);
    }
    node_hot_sample(hot, 1, base_bytes_of(NULL, 0), now_ms);
    cr_assert_lt(counting.bytes, 128 << 10);
    look();
    cr_assert_eq(report->n_groups, CLUSTER_GROUPS_MAX);
    end();
}

/* Such a load gives a sample only every few seconds. */
Test(hot, lists_the_only_key_of_a_light_load)
{
    size_t seen = 0;
    for (start(1); now_ms < START_MS + 120000; now_ms += 1000) {
        add_numbered(WIRE_OP_GET, 7);
        deliver(27);
        look();
        seen += report->n_keys;
    }
    cr_assert_geq(seen, 110);
    end();
}
