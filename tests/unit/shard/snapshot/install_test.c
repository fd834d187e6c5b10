#include "shard/snapshot/install.h"

#include <string.h>

#include "lib/base/prng.h"
#include "shard/snapshot/sender.h"
#include "tests/unit/shard/snapshot/fixture.h"

enum { FLYING_MAX = 16, CHUNK_MAX = 400 };

static const struct snapshot_install_config config = {.group = GROUP,
                                                      .applied = OLD_SLOT,
                                                      .barrier = {7, 2, 1},
                                                      .window_bytes = 4 * CHUNK_MAX,
                                                      .resend_ms = 10,
                                                      .load_after_bytes = 100};
static struct snapshot_sender *sender;
static struct snapshot_install *install;
static struct base_prng prng;
static uint64_t now_ms;

/* The network: a message overwrites a random place, and a random place is delivered. So messages
 * are lost, repeated and reordered. */
static struct {
    struct snapshot_message message;
    uint8_t bytes[2 * CHUNK_MAX];
} flying[FLYING_MAX];

static void post(struct snapshot_message message)
{
    uint64_t at = base_prng_range(&prng, 0, FLYING_MAX - 1);
    cr_assert_leq(message.bytes.size, sizeof(flying[at].bytes), "too large for a message");
    if (message.bytes.size > 0)
        memcpy(flying[at].bytes, message.bytes.data, message.bytes.size);
    message.bytes.data = flying[at].bytes;
    flying[at].message = message;
}

static void begin(uint64_t seed)
{
    open_stores();
    add_large_rows();
    add_sums();
    memset(flying, 0, sizeof(flying));
    prng = base_prng_seeded(seed);
    struct snapshot_start start = start_at(NEW_SLOT);
    sender = snapshot_sender_new(allocator, source, GROUP, &start, CHUNK_MAX);
    struct snapshot_message offer = snapshot_sender_offer(sender);
    cr_assert_eq(snapshot_install_new(&config, &offer, target, allocator, now_ms, &install),
                 TORC_OK);
}

static void run_until(enum snapshot_stage stage)
{
    for (uint64_t end_ms = now_ms + 1000000;
         snapshot_install_progress(install)->stage < stage && now_ms < end_ms;) {
        struct snapshot_message message = flying[base_prng_range(&prng, 0, FLYING_MAX - 1)].message;
        enum torc_status status = TORC_OK;
        if (message.type == SNAPSHOT_PULL || message.type == SNAPSHOT_RESEND)
            status = snapshot_sender_receive(sender, &message);
        else if (message.type >= SNAPSHOT_OFFER)
            status = snapshot_install_receive(install, &message, now_ms);
        if (status != TORC_OK)
            break;
        if (snapshot_install_turn(install, ++now_ms, &message))
            post(message);
        if (snapshot_sender_has_chunk(sender) &&
            snapshot_sender_chunk(sender, base_prng_range(&prng, 1, CHUNK_MAX), &message) ==
                TORC_OK)
            post(message);
    }
    cr_assert_eq(snapshot_install_progress(install)->stage, stage);
}

static void end(void)
{
    snapshot_install_free(install);
    snapshot_sender_free(sender);
    close_stores();
}

/* The copy is that of the offer's slot, over a bad network, with a busy store and later writes.
 * Some rows are much larger than a message. */
Test(snapshot_install, the_copy_is_exact)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        begin(seed);
        uint64_t wanted = digest(source, GROUP), neighbour = digest(target, GROUP + 1);
        fill(source, GROUP, NEW_SLOT + 1);
        store_sim_kv_faults_set(target, (struct store_sim_kv_faults){.write_busy_ppm = 200000});
        run_until(SNAPSHOT_FLUSHING);
        struct snapshot_message message;
        snapshot_install_turn(install, now_ms += 60000, &message);
        cr_assert_eq(snapshot_install_progress(install)->stage, SNAPSHOT_FLUSHING);
        store_kv_flush(target);
        run_until(SNAPSHOT_INSTALLED);
        cr_assert_eq(digest(target, GROUP), wanted);
        cr_assert_eq(digest(target, GROUP + 1), neighbour);
        cr_assert_eq(stored_start(target).members.order, NEW_SLOT);
        cr_assert_eq(stored_start(target).installed, NEW_SLOT);
        end();
    }
}

/* A crash after any batch leaves the old state, the marker, or the whole new state. */
Test(snapshot_install, no_crash_leaves_half_a_state_unmarked)
{
    for (uint64_t kept = 0, all = 1; kept <= all; kept++) {
        begin(1);
        uint64_t old = digest(target, GROUP);
        run_until(SNAPSHOT_FLUSHING);
        all = store_sim_kv_unflushed_batches(target);
        store_sim_kv_crash(target, kept);
        struct shard_state state = stored_start(target).state;
        cr_assert_eq(state.installing, kept > 0 && kept < all);
        cr_assert_eq(state.slot, kept == all ? NEW_SLOT : OLD_SLOT);
        if (state.installing)
            cr_assert(base_generation_equal(state.barrier, config.barrier));
        else
            cr_assert_eq(digest(target, GROUP), kept == 0 ? old : digest(source, GROUP));
        end();
    }
}

/* A load that loses rows for lack of space fails the installation, and the marker stays. */
Test(snapshot_install, a_failed_load_is_not_taken_for_whole)
{
    begin(1);
    run_until(SNAPSHOT_RECEIVING);
    struct snapshot_message message = {
        .type = SNAPSHOT_PULL, .slot = NEW_SLOT, .limit = UINT64_MAX};
    cr_assert_eq(snapshot_sender_receive(sender, &message), TORC_OK);
    while (snapshot_sender_has_chunk(sender)) {
        cr_assert_eq(snapshot_sender_chunk(sender, CHUNK_MAX, &message), TORC_OK);
        cr_assert_eq(snapshot_install_receive(install, &message, now_ms), TORC_OK);
        if (snapshot_install_progress(install)->last_key.size > 0)
            store_sim_kv_faults_set(target, (struct store_sim_kv_faults){.write_full = true});
    }
    cr_assert_eq(snapshot_install_progress(install)->stage, SNAPSHOT_FAILED);
    cr_assert(stored_start(target).state.installing);
    end();
}

/* The receiver checks by itself that the rows which it has written are those that were offered. */
Test(snapshot_install, other_rows_than_offered_are_not_installed)
{
    begin(1);
    run_until(SNAPSHOT_RECEIVING);
    struct snapshot_message message = {.type = SNAPSHOT_LAST_ROWS, .slot = NEW_SLOT};
    cr_assert_eq(snapshot_install_receive(install, &message, now_ms), TORC_DAMAGED);
    cr_assert_eq(snapshot_install_progress(install)->stage, SNAPSHOT_FAILED);
    cr_assert(stored_start(target).state.installing);
    end();
}

/* A sender that answers and sends no rows is alive, but the installation does not advance. */
Test(snapshot_install, offers_are_no_progress)
{
    begin(1);
    run_until(SNAPSHOT_RECEIVING);
    uint64_t advanced_ms = now_ms;
    struct snapshot_message message, offer = snapshot_sender_offer(sender);
    for (int i = 0; i < 10; i++) {
        cr_assert_eq(snapshot_install_receive(install, &offer, now_ms += 1000), TORC_OK);
        snapshot_install_turn(install, now_ms, &message);
    }
    cr_assert_eq(snapshot_install_progress(install)->advanced_ms, advanced_ms);
    run_until(SNAPSHOT_FLUSHING);
    cr_assert_eq(snapshot_install_progress(install)->advanced_ms, now_ms);
    end();
}

/* No chunk writes outside its group or over the marker, and a silent sender is given up. */
Test(snapshot_install, bad_chunks_write_nothing)
{
    static const uint8_t rows[][14] = {{6, 0, 0, 0, 0, 0, 0, 0, 'd', 0, 0, 0, GROUP + 1, 1},
                                       {6, 0, 0, 0, 0, 0, 0, 0, 'm', 0, 0, 0, GROUP, 1},
                                       {6, 0, 0, 0, 0, 0, 0, 0, 'g', 0, 0, 0, GROUP, 'a'},
                                       {6, 0, 0, 0, 255, 255, 255, 255, 'd', 0, 0, 0, GROUP, 1},
                                       {0}};
    begin(1);
    run_until(SNAPSHOT_RECEIVING);
    uint64_t batches = store_sim_kv_unflushed_batches(target);
    struct snapshot_message message = {.type = SNAPSHOT_LAST_ROWS, .slot = NEW_SLOT};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        message.bytes = base_bytes_of(rows[i], sizeof(rows[i]));
        cr_assert_eq(snapshot_install_receive(install, &message, now_ms), TORC_MALFORMED);
    }
    cr_assert_eq(store_sim_kv_unflushed_batches(target), batches);
    snapshot_install_turn(install, now_ms + SNAPSHOT_SILENCE_MS, &message);
    cr_assert_eq(snapshot_install_progress(install)->stage, SNAPSHOT_FAILED);
    end();
}

/* An offer that is cut short, or no newer than the state, begins nothing. */
Test(snapshot_install, bad_offers_are_refused)
{
    begin(1);
    struct snapshot_install *other;
    struct snapshot_message offer = snapshot_sender_offer(sender);
    struct snapshot_install_config newer = config;
    newer.applied = NEW_SLOT;
    cr_assert_eq(snapshot_install_new(&newer, &offer, target, allocator, 0, &other), TORC_STALE);
    while (offer.bytes.size-- > 0)
        cr_assert_eq(snapshot_install_new(&config, &offer, target, allocator, 0, &other),
                     TORC_MALFORMED);
    end();
}

/* Raft takes the barrier's round as its term, and could not count on from the highest number. */
Test(snapshot_install, an_offer_with_an_impossible_round_is_refused)
{
    open_stores();
    struct snapshot_start start = start_at(NEW_SLOT);
    start.state.barrier.round = UINT64_C(1) << BASE_GENERATION_ROUND_BITS;
    sender = snapshot_sender_new(allocator, source, GROUP, &start, CHUNK_MAX);
    struct snapshot_message offer = snapshot_sender_offer(sender);
    install = NULL;
    cr_assert_eq(snapshot_install_new(&config, &offer, target, allocator, 0, &install),
                 TORC_MALFORMED);
    end();
}
