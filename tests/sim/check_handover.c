/*
 * Checks that the new owner of a vnode gets all of it: when a group becomes the owner, it must have
 * exactly the rows that the former owner had sealed, and the answers of the requests that wrote
 * them. Otherwise writes are lost, or executed again by a retry. shard/move/source.c and shard/move/sink.c keep
 * this rule.
 *
 * Also checks that no key is locked when its vnode is given away, and that leaders say of a copy
 * only what their group's log says.
 */
#include <stdlib.h>
#include <string.h>

#include "ring/token.h"
#include "shard/group/codec.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/memory/records.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* ---- Rows ---- */

static struct store_iterator *rows_of(const struct sim *sim, const struct sim_host *host,
                                      char letter, uint32_t group, uint32_t vnode)
{
    uint8_t first[SHARD_KEY_DATA_SIZE], end[SHARD_KEY_DATA_SIZE];
    unsigned shift = 64 - sim->options.vnode_bits;
    bool last = (vnode + 1) >> sim->options.vnode_bits != 0;
    shard_key_space_write(first, letter, group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, (uint64_t)vnode << shift);
    shard_key_space_write(end, letter, group);
    base_put_be64(end + SHARD_KEY_SPACE_SIZE, (uint64_t)(vnode + 1) << shift);
    if (last)
        shard_key_space_end_write(end, letter, group);
    return store_kv_iterate(host->gather, NULL, base_bytes_of(first, sizeof(first)),
                            base_bytes_of(end, last ? SHARD_KEY_SPACE_SIZE : sizeof(end)));
}

struct row {
    bool any;
    struct base_bytes key, value; /* The key without the group. */
};

static struct row next_row(struct store_iterator *rows)
{
    struct row row = {.any = false};
    if (store_iterator_next(rows, &row.key, &row.value) != TORC_OK)
        return row;
    row.any = true;
    row.key.data += SHARD_KEY_SPACE_SIZE;
    row.key.size -= SHARD_KEY_SPACE_SIZE;
    return row;
}

static int compare_keys(const struct row *one, const struct row *other)
{
    if (!one->any || !other->any)
        return one->any ? -1 : other->any;
    size_t size = one->key.size < other->key.size ? one->key.size : other->key.size;
    int order = memcmp(one->key.data, other->key.data, size);
    return order != 0 ? order
                      : (one->key.size > other->key.size) - (one->key.size < other->key.size);
}

/* Compares two rows of one key. Each group splits values by its own feature level. */
static bool are_equal(struct sim *sim, const struct sim_host *const hosts[2],
                      const struct row *const rows[2])
{
    struct shard_data data[2];
    struct store_value values[2];
    for (int i = 0; i < 2; i++) {
        struct base_bytes state_key = base_bytes_of(rows[i]->key.data - SHARD_KEY_SPACE_SIZE,
                                                    rows[i]->key.size + SHARD_KEY_SPACE_SIZE);
        check_row_read(sim, hosts[i], state_key, rows[i]->value, &data[i], &values[i]);
    }
    bool equal = data[0].version == data[1].version && data[0].expiry_ms == data[1].expiry_ms &&
                 data[0].is_head == data[1].is_head &&
                 base_bytes_equal(values[0].bytes, values[1].bytes);
    sim->coverage->split_values_moved += data[0].piece_size != 0;
    store_value_release(&values[0]);
    store_value_release(&values[1]);
    return equal;
}

static void compare_rows(struct sim *sim, const struct sim_host *source,
                         const struct sim_host *destination, const struct sim_move *move,
                         char letter)
{
    struct store_iterator *given = rows_of(sim, source, letter, move->from, move->vnode);
    struct store_iterator *taken = rows_of(sim, destination, letter, move->to, move->vnode);
    struct row one, other;
    do {
        one = next_row(given);
        other = next_row(taken);
        int order = compare_keys(&one, &other);
        const struct row *named = order <= 0 ? &one : &other;
        const size_t head = SHARD_KEY_DATA_SIZE - SHARD_KEY_SPACE_SIZE;
        struct base_bytes name =
            letter == SHARD_PAGE_SPACE || !named->any
                ? base_bytes_text("(a page)")
                : base_bytes_of(named->key.data + head, named->key.size - head);
        sim->coverage->pages_moved += one.any && letter == SHARD_PAGE_SPACE;
        if (order != 0 ||
            (one.any && !are_equal(sim, (const struct sim_host *[]){source, destination},
                                   (const struct row *[]){&one, &other})))
            sim_fail(sim, "handover", "group %u gets vnode %u from group %u %s key %.*s", move->to,
                     move->vnode, move->from,
                     order < 0   ? "without"
                     : order > 0 ? "with an extra"
                                 : "with another value of",
                     (int)name.size, (const char *)name.data);
    } while (one.any);
    store_iterator_free(given);
    store_iterator_free(taken);
}

/* ---- Records of requests ---- */

static void load_records(struct sim *sim, const struct sim_host *host, uint32_t group,
                         struct shard_records *records)
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct base_bytes key, value;
    uint64_t slot;
    shard_records_init(records, sim->allocator);
    shard_key_letter_write(first, end, group, 'r');
    struct store_iterator *blocks = store_kv_iterate(
        host->gather, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(blocks, &key, &value) == TORC_OK) {
        if (shard_key_records_read(key, &slot) != TORC_OK ||
            shard_records_load(records, slot, value) != TORC_OK)
            sim_fail(sim, "codec", "group %u: node %u has records that do not decode", group,
                     host->id);
    }
    store_iterator_free(blocks);
}

static void compare_records(struct sim *sim, const struct sim_host *source,
                            const struct sim_host *destination, const struct sim_move *move)
{
    struct shard_records given, taken;
    struct shard_record record, found;
    uint64_t clock = sim->clocks[move->to];
    load_records(sim, source, move->from, &given);
    load_records(sim, destination, move->to, &taken);
    for (size_t cursor = 0; shard_records_next_of(&given, move->vnode, clock, &cursor, &record);) {
        if (!shard_records_find(&taken, record.client, record.number, clock, &found) ||
            !base_bytes_equal(record.answer, found.answer))
            sim_fail(sim, "handover",
                     "group %u gets vnode %u from group %u without the answer of request %llu of "
                     "%llu.%llu",
                     move->to, move->vnode, move->from, (unsigned long long)record.number,
                     (unsigned long long)record.client.high, (unsigned long long)record.client.low);
    }
    shard_records_fini(&given);
    shard_records_fini(&taken);
}

/* ---- A group gets a vnode ---- */

/* Returns a running node whose replica has sealed the vnode for this copy, or NULL. Nobody changes
 * the rows there any more. A node that drops its replica deletes the keys first, so it is no source. */
static const struct sim_host *find_source(struct sim *sim, uint32_t group, uint32_t vnode,
                                          const struct move_copy *copy)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i];
        if (host->node == NULL || host->identity != SIM_GENUINE ||
            (host->corrupt_groups >> group & 1) != 0)
            continue;
        struct move_vnode log = check_moves_read(sim, host, group, vnode);
        if (log.state == MOVE_SEALED && move_copy_equal(&log.sealed, copy) &&
            shard_node_machine(host->node, group) != NULL)
            return host;
    }
    return NULL;
}

void check_handover(struct sim *sim, const struct sim_host *destination, uint32_t group,
                    uint32_t vnode, const struct move_copy *copy)
{
    struct sim_move move = {.vnode = vnode, .to = group};
    for (uint32_t g = 1; g < SIM_GROUPS_MAX; g++) {
        const struct move_vnode *log = &sim->moves.vnodes[g][vnode];
        if (log->state == MOVE_SEALED && move_copy_equal(&log->sealed, copy))
            move.from = g;
    }
    if (move.from == 0)
        sim_fail(sim, "handover", "group %u gets vnode %u, which no group has sealed", group,
                 vnode);
    const struct sim_host *source = find_source(sim, move.from, vnode, copy);
    if (source == NULL || (destination->corrupt_groups >> group & 1) != 0)
        return;
    compare_rows(sim, source, destination, &move, 'd');
    compare_rows(sim, source, destination, &move, SHARD_PAGE_SPACE);
    compare_records(sim, source, destination, &move);
    sim->coverage->handovers_compared++;
}

/* ---- A group gives a vnode away ---- */

/* No vnode with a locked key may be given away: the transaction that has the lock is still to
 * commit or abort, and only the owner can do that. shard/machine/format/prepared.h has the layout of prepared
 * transactions. */
enum { PREPARED_HEAD_SIZE = 56, PREPARED_LOCK_SIZE = 4 };

static void check_locks(struct sim *sim, uint32_t group, uint32_t vnode, struct base_bytes prepared)
{
    size_t at = PREPARED_HEAD_SIZE;
    uint32_t left = prepared.size < at ? 0 : base_get_le32(prepared.data + 4);
    for (; left > 0 && prepared.size - at >= PREPARED_LOCK_SIZE; left--) {
        size_t size = base_get_le16(prepared.data + at + 2);
        at += PREPARED_LOCK_SIZE;
        if (size > prepared.size - at)
            break;
        struct base_bytes key = base_bytes_of(prepared.data + at, size);
        at += size;
        if (ring_vnode(ring_token(key, sim->options.vnode_bits), sim->options.vnode_bits) == vnode)
            sim_fail(sim, "handover",
                     "group %u gives vnode %u away while a transaction has locked key %.*s", group,
                     vnode, (int)size, (const char *)key.data);
    }
    if (left > 0)
        sim_fail(sim, "codec", "group %u: a prepared transaction does not decode", group);
}

void check_sealed(struct sim *sim, const struct sim_host *host, uint32_t group, uint32_t vnode)
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct base_bytes key, prepared;
    shard_key_letter_write(first, end, group, SHARD_ATTEMPT_PREPARED);
    struct store_iterator *rows = store_kv_iterate(
        host->gather, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(rows, &key, &prepared) == TORC_OK)
        check_locks(sim, group, vnode, prepared);
    store_iterator_free(rows);
}

/* ---- Leaders talk about copies ---- */

/* Returns true if this very copy has made the sender's group the owner. The epoch cannot tell: a
 * later copy may have raised it since the leader made its answer. */
static bool was_activated(const struct sim *sim, const struct move_message *message)
{
    for (size_t i = 0; i < sim->moves.activation_count; i++) {
        const struct sim_activation *activation = &sim->moves.activations[i];
        if (activation->group == message->from && activation->vnode == message->vnode &&
            move_copy_equal(&activation->copy, &message->copy))
            return true;
    }
    return false;
}

/* Compares an answer about a copy with the log. An answer "activated" or "refused" stays true for
 * ever. */
static void check_copy_answer(struct sim *sim, const struct sim_host *host,
                              const struct move_message *message)
{
    const struct move_vnode *log = &sim->moves.vnodes[message->from][message->vnode];
    struct sim_known_copy *said = &sim->moves.known_copies[message->from][message->vnode];
    bool same = said->node == host->id && said->life == host->life;
    bool taking = log->state == MOVE_RECEIVING && move_copy_equal(&log->copy, &message->copy);
    int order = move_copy_compare(&message->copy, &log->copy);
    bool wrong = false;
    switch (message->answer) {
    case MOVE_ANSWER_ACTIVATED:
        wrong = log->epoch < message->copy.order;
        break;
    case MOVE_ANSWER_REFUSED:
        wrong = taking || order > 0 || was_activated(sim, message);
        break;
    /* Only a leader that has never known this copy, or a later one, may say so. */
    case MOVE_ANSWER_UNKNOWN:
        wrong = same && move_copy_compare(&message->copy, &said->copy) <= 0;
        break;
    case MOVE_ANSWER_TAKING:
        if (!same || move_copy_compare(&message->copy, &said->copy) > 0)
            *said = (struct sim_known_copy){message->copy, host->id, host->life};
        break;
    }
    static const char *const names[] = {"unknown", "on its way", "activated", "refused"};
    if (wrong)
        sim_fail(sim, "handover",
                 "group %u: node %u wrongly calls the copy of vnode %u by order %llu %s",
                 message->from, host->id, message->vnode, (unsigned long long)message->copy.order,
                 names[message->answer]);
    sim->coverage->letters_judged++;
}

void check_move_message(struct sim *sim, const struct sim_host *host,
                        const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    struct move_message message;
    if (wire_body_read(sim->arena, envelope, &body) != TORC_OK ||
        shard_codec_move_read((const Torc__Wire__Move *)body, envelope->payload, &message) !=
            TORC_OK)
        sim_fail(sim, "codec", "node %u sends a message about a vnode that does not decode",
                 host->id);
    if (message.is_answer)
        check_copy_answer(sim, host, &message);
}
