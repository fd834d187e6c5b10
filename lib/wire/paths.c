#include "lib/wire/paths.h"

#include "lib/base/assert.h"
#include "lib/base/delay.h"
#include "lib/base/search.h"

enum {
    CANDIDATES_MAX = 3, /* Proxies that one round tries. */
    QUICK_ROUNDS = 10,  /* After so many rounds without any answer, the node is probably dead. */
    SLOW_ROUND_MS = 1000,
    SILENT_ROUNDS = 3, /* After so many rounds without an answer, a path counts as down. */
    PROOF_MS = WIRE_PATH_ROUND_MS * 3 / 4,
    /* The direct link must answer so many probes in a row. Each relapse multiplies that number. */
    CLEAN_ROUNDS_MIN = 5,
    CLEAN_ROUNDS_MAX = 150,
    RELAPSE_FACTOR = 6,
    RELAPSE_MS = 60000,
    BROKEN_MS = 3000, /* More than a connection needs after the restart of a node. */
    HEALED_ROUNDS = 10,
    SLOW_LINK_BYTES_PER_MS = 512,
    BULK_KEPT_MS = 5000,
};

struct wire_path {
    uint32_t node, proxy;
    uint32_t incarnation;
    bool forwards; /* That incarnation takes a FORWARD. */
    bool is_watched;

    bool waits; /* The present path has brought no answer since the message at `sent_ms`. */
    uint64_t sent_ms;
    uint32_t silent_rounds;
    /* When another path first brought an answer during this wait, and the round of then. 0: none has. */
    uint64_t proof_ms, proof_round;

    uint64_t round, round_ms; /* The last round, and its time. */
    uint32_t vain_rounds;     /* Rounds since any path has brought an answer. */
    uint32_t next_candidate;
    uint64_t direct_round, proxied_round; /* The last rounds that were answered. */
    uint32_t direct_streak; /* Rounds in a row that the direct link has answered in time. */

    uint32_t needed_streak;                   /* 0: this incarnation has never needed a proxy. */
    uint64_t left_ms, failed_ms, returned_ms; /* These are about the direct link. */
};

/* ---- Large messages ---- */

void wire_bulk_note(struct wire_bulk *bulk, size_t size, uint64_t now_ms)
{
    uint64_t ms = base_earlier(size / SLOW_LINK_BYTES_PER_MS, BASE_DELAY_MS_MAX);
    const struct wire_bulk_message message = {(uint32_t)ms, now_ms + ms + BULK_KEPT_MS};
    if (now_ms >= bulk->largest.until_ms)
        *bulk = (struct wire_bulk){.largest = bulk->later};
    if (ms >= wire_bulk_ms(bulk, now_ms)) {
        *bulk = (struct wire_bulk){.largest = message};
        return;
    }
    if (message.ms > bulk->later.ms)
        bulk->later.ms = message.ms;
    if (message.until_ms > bulk->later.until_ms)
        bulk->later.until_ms = message.until_ms;
}

uint32_t wire_bulk_ms(const struct wire_bulk *bulk, uint64_t now_ms)
{
    if (now_ms < bulk->largest.until_ms)
        return bulk->largest.ms;
    return now_ms < bulk->later.until_ms ? bulk->later.ms : 0;
}

/* ---- The table ---- */

static inline struct wire_path *find(const struct wire_paths *paths, uint32_t node)
{
    size_t at = BASE_LOWER_BOUND(i, paths->count, paths->list[i].node < node);
    return at < paths->count && paths->list[at].node == node ? &paths->list[at] : NULL;
}

static inline uint64_t round_at_ms(const struct wire_path *path)
{
    if (path->proxy == 0 && !path->waits)
        return BASE_NEVER;
    if (path->proxy == 0 && path->silent_rounds == 0)
        return path->sent_ms + WIRE_PATH_ROUND_MS;
    return path->round_ms + (path->vain_rounds < QUICK_ROUNDS ? WIRE_PATH_ROUND_MS : SLOW_ROUND_MS);
}

/* Call it after each change of a path. */
static inline void schedule(struct wire_paths *paths, struct wire_path *path)
{
    uint64_t at_ms = round_at_ms(path);
    paths->watched_count -= path->is_watched;
    paths->at_ms = base_earlier(wire_paths_wake_at(paths), at_ms);
    path->is_watched = at_ms != BASE_NEVER;
    paths->watched_count += path->is_watched;
}

static void end_wait(struct wire_path *path)
{
    path->waits = false;
    path->silent_rounds = 0;
    path->proof_round = 0;
}

void wire_paths_set_nodes(struct wire_paths *paths, const struct base_allocator *allocator,
                          const uint32_t *nodes, size_t count)
{
    struct wire_paths old = *paths;
    *paths = (struct wire_paths){.count = count, .has_proxies = old.has_proxies};
    if (count > 0)
        paths->list = base_alloc(allocator, count * sizeof(*paths->list));
    for (size_t i = 0; i < paths->count; i++) {
        const struct wire_path *known = find(&old, nodes[i]);
        paths->list[i] = known != NULL ? *known : (struct wire_path){.node = nodes[i]};
    }
    for (size_t i = 0; i < paths->count; i++) {
        struct wire_path *path = &paths->list[i];
        if (find(paths, path->proxy) == NULL)
            path->proxy = 0;
        path->is_watched = false;
        schedule(paths, path);
    }
    wire_paths_fini(&old, allocator);
}

void wire_paths_fini(struct wire_paths *paths, const struct base_allocator *allocator)
{
    base_free(allocator, paths->list, paths->count * sizeof(*paths->list));
    *paths = (struct wire_paths){0};
}

/* ---- The owner's messages ---- */

static void begin_wait(struct wire_path *path, uint64_t now_ms)
{
    if (!path->waits)
        path->sent_ms = now_ms;
    path->waits = true;
}

uint32_t wire_paths_send(struct wire_paths *paths, uint32_t node, uint64_t now_ms)
{
    struct wire_path *path = paths->has_proxies ? find(paths, node) : NULL;
    if (path == NULL)
        return 0;
    if (!path->waits) {
        begin_wait(path, now_ms);
        schedule(paths, path);
    }
    return path->proxy;
}

/* A node may restart as an earlier version. Its restart also explains why its link has failed. */
static void follow_incarnation(struct wire_path *path, uint32_t incarnation)
{
    if (incarnation <= path->incarnation)
        return;
    path->incarnation = incarnation;
    path->forwards = false;
    path->needed_streak = path->proxy != 0 ? CLEAN_ROUNDS_MIN : 0;
}

void wire_paths_heard(struct wire_paths *paths, const struct wire_envelope *answer)
{
    struct wire_path *path = find(paths, answer->node);
    if (path == NULL)
        return;
    follow_incarnation(path, answer->incarnation);
    path->vain_rounds = 0;
    if (answer->proxy == path->proxy)
        end_wait(path);
    schedule(paths, path);
}

void wire_paths_greeted(struct wire_paths *paths, const struct wire_envelope *greeting,
                        bool forwards)
{
    struct wire_path *path = find(paths, greeting->node);
    if (path == NULL || greeting->incarnation < path->incarnation)
        return;
    follow_incarnation(path, greeting->incarnation);
    path->forwards = forwards;
    paths->has_proxies |= forwards;
}

/* ---- Probing ---- */

struct prober {
    void (*send)(void *context, const struct wire_probe *probe);
    void *context;
};

static bool is_candidate(const struct wire_path *other, const struct wire_path *path)
{
    bool is_reached = other->proxy == 0 ? other->silent_rounds < SILENT_ROUNDS
                                        : other->direct_streak >= CLEAN_ROUNDS_MIN;
    return other != path && other->node != path->proxy && other->forwards && is_reached;
}

static size_t count_candidates(const struct wire_paths *paths, const struct wire_path *path)
{
    size_t count = 0;
    for (size_t i = 0; i < paths->count; i++)
        count += is_candidate(&paths->list[i], path);
    return count;
}

/* Nodes with neighbouring ids often share a zone, and so its faults. Therefore a round spreads its probes. */
static void probe_candidates(const struct wire_paths *paths, struct wire_path *path, size_t count,
                             struct prober prober)
{
    TORC_ASSERT(count > 0);
    size_t stride = (count + CANDIDATES_MAX - 1) / CANDIDATES_MAX;
    bool has_found = path->proof_round != 0 && path->proxied_round + SILENT_ROUNDS >= path->round;
    path->next_candidate += !has_found;
    size_t rank = (size_t)path->node + path->next_candidate;
    for (size_t i = 0; i < paths->count; i++) {
        const struct wire_probe probe = {
            .node = path->node, .proxy = paths->list[i].node, .round = path->round};
        if (is_candidate(&paths->list[i], path) && rank++ % stride == 0)
            prober.send(prober.context, &probe);
    }
}

static void run_round(const struct wire_paths *paths, struct wire_path *path, uint64_t now_ms,
                      struct prober prober)
{
    static const uint8_t padding[WIRE_PATH_PADDING_SIZE];
    size_t candidate_count = count_candidates(paths, path);
    if (candidate_count == 0 && path->proxy == 0) {
        end_wait(path);
        return;
    }
    struct wire_probe probe = {.node = path->node, .proxy = path->proxy, .round = ++path->round};
    prober.send(prober.context, &probe);
    if (path->proxy != 0) {
        probe.proxy = 0;
        /* A link with a wrong MTU passes small probes. */
        probe.padding = base_bytes_of(padding, path->direct_streak > 0 ? sizeof(padding) : 0);
        prober.send(prober.context, &probe);
    }
    if (candidate_count > 0 && path->silent_rounds > 0)
        probe_candidates(paths, path, candidate_count, prober);
    begin_wait(path, now_ms);
    path->round_ms = now_ms;
    path->silent_rounds++;
    path->vain_rounds++;
}

void wire_paths_probe(struct wire_paths *paths, uint64_t now_ms,
                      void (*send)(void *context, const struct wire_probe *probe), void *context)
{
    paths->at_ms = BASE_NEVER;
    for (size_t i = 0; i < paths->count; i++) {
        struct wire_path *path = &paths->list[i];
        if (round_at_ms(path) <= now_ms)
            run_round(paths, path, now_ms, (struct prober){send, context});
        schedule(paths, path);
    }
}

/* ---- Choosing ---- */

/* Returns whether the direct link should replace a proxy. */
static bool take_direct_echo(struct wire_path *path, uint64_t round, uint64_t now_ms)
{
    if (round <= path->direct_round)
        return false;
    bool has_gap = round > path->direct_round + 1;
    path->direct_round = round;
    /* TCP repeats lost packets, so a lossy link shows as answers that come after those of a later round. */
    path->direct_streak = has_gap || round < path->proxied_round ? 0 : path->direct_streak + 1;
    if (path->direct_streak == 0)
        path->failed_ms = now_ms;
    bool is_proxy_down = path->silent_rounds >= SILENT_ROUNDS;
    return path->direct_streak >= (is_proxy_down ? 2 : path->needed_streak);
}

static void count_proxied_echo(struct wire_path *path, uint64_t round, uint64_t now_ms)
{
    if (round <= path->proxied_round)
        return;
    path->proxied_round = round;
    if (round > path->direct_round + 1) {
        path->direct_streak = 0;
        path->failed_ms = now_ms;
    }
}

/* Takes an answer through another proxy than the present one, and returns whether that proxy should be used. After a
 * pause of either process, the answers of all paths come at once, in any order. So the first answer proves only that
 * the node runs. The present path must stay silent until a probe from after that answer has returned too. */
static bool take_candidate_echo(struct wire_path *path, struct wire_echo echo, uint64_t now_ms)
{
    if (path->silent_rounds == 0)
        return false;
    if (path->proof_round == 0) {
        path->proof_round = path->round;
        path->proof_ms = now_ms;
    }
    return path->silent_rounds >= SILENT_ROUNDS && echo.round > path->proof_round &&
           now_ms - path->proof_ms >= (uint64_t)PROOF_MS + echo.bulk_ms;
}

static void change(struct wire_path *path, uint32_t proxy, uint64_t now_ms)
{
    TORC_ASSERT(proxy != path->proxy && proxy != path->node);
    if (proxy == 0) {
        path->returned_ms = now_ms;
    } else if (path->proxy == 0) {
        bool relapses = path->needed_streak != 0 && now_ms - path->returned_ms < RELAPSE_MS;
        uint32_t needed = relapses ? path->needed_streak * RELAPSE_FACTOR : CLEAN_ROUNDS_MIN;
        path->needed_streak = (uint32_t)base_earlier(needed, CLEAN_ROUNDS_MAX);
        path->left_ms = path->failed_ms = now_ms;
        path->direct_streak = 0;
    }
    path->proxy = proxy;
    end_wait(path);
}

bool wire_paths_take_echo(struct wire_paths *paths, const struct wire_envelope *answer,
                          struct wire_echo echo, uint64_t now_ms)
{
    struct wire_path *path = find(paths, answer->node);
    if (path == NULL || echo.round == 0 || echo.round > path->round)
        return false;
    bool changes = answer->proxy != path->proxy;
    if (answer->proxy == 0) {
        changes &= take_direct_echo(path, echo.round, now_ms);
    } else {
        const struct wire_path *proxy = find(paths, answer->proxy);
        count_proxied_echo(path, echo.round, now_ms);
        changes =
            proxy != NULL && is_candidate(proxy, path) && take_candidate_echo(path, echo, now_ms);
    }
    if (changes)
        change(path, answer->proxy, now_ms);
    schedule(paths, path);
    return changes;
}

/* ---- Looking ---- */

uint32_t wire_paths_proxy(const struct wire_paths *paths, uint32_t node)
{
    const struct wire_path *path = find(paths, node);
    return path == NULL ? 0 : path->proxy;
}

bool wire_paths_takes_forward(const struct wire_paths *paths, uint32_t node)
{
    const struct wire_path *path = find(paths, node);
    return path != NULL && path->forwards;
}

bool wire_paths_is_broken(const struct wire_paths *paths, uint32_t node)
{
    const struct wire_path *path = find(paths, node);
    return path != NULL && path->proxy != 0 && path->silent_rounds < SILENT_ROUNDS &&
           path->failed_ms - path->left_ms >= BROKEN_MS && path->direct_streak < HEALED_ROUNDS;
}
