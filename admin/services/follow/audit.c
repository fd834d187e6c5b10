#include "admin/services/follow/audit.h"

#include "admin/data/source/reply.h"
#include "lib/base/hash.h"
#include "lib/base/slice.h"
#include "router/dispatch/commands.h"

#define BIT(class) (1U << ADMIN_AUDIT_##class)

static const char class_letters[ADMIN_AUDIT_LETTERS_SIZE] = "g$lshztex";

struct rule {
    const char *name;
    unsigned classes;
};

static const struct rule groups[] = {
    {"generic", BIT(GENERIC)},
    {"string", BIT(STRING)},
    {"bitmap", BIT(STRING)},
    {"hyperloglog", BIT(STRING)},
    {"list", BIT(LIST)},
    {"set", BIT(SET)},
    {"hash", BIT(HASH)},
    {"geo", BIT(SORTED_SET)},
    {"sorted-set", BIT(SORTED_SET)},
    {"stream", BIT(GROUPS)},
    {NULL, 0},
};

/* These commands are of another class than their group. */
static const struct rule exceptions[] = {
    {"xadd", BIT(STREAM)},
    {"xtrim", BIT(STREAM)},
    {"xdel", BIT(STREAM)},
    {"xsetid", BIT(STREAM)},
    {"xgroup", BIT(STREAM) | BIT(GROUPS)},
    {"xgroup|create", BIT(STREAM)},
    {"getex", BIT(GENERIC)},
    {"getdel", BIT(GENERIC)},
    {"delex", BIT(GENERIC)},
    {"delifeq", BIT(GENERIC)},
    {"sort", BIT(LIST) | BIT(GENERIC)},
    {"bitop", BIT(STRING) | BIT(GENERIC)},
    {"georadius", BIT(SORTED_SET) | BIT(GENERIC)},
    {"georadiusbymember", BIT(SORTED_SET) | BIT(GENERIC)},
    {"migrate", BIT(GENERIC)},
    {"pfcount", BIT(HARMLESS)},
    {"script", BIT(HARMLESS)},
    {"script|flush", BIT(HARMLESS)},
    {"function|load", BIT(FUNCTIONS)},
    {"function|delete", BIT(FUNCTIONS)},
    {"function|flush", BIT(FUNCTIONS)},
    {"function|restore", BIT(FUNCTIONS)},
    {"flushall", BIT(FLUSH)},
    {"flushdb", BIT(FLUSH)},
    {"swapdb", BIT(FLUSH)},
    {"config|set", BIT(CONFIG)},
    {NULL, 0},
};

/* These events have no command's name. */
static const struct rule events[] = {
    {"zincr", BIT(SORTED_SET)},      {"rename_to", BIT(GENERIC)},
    {"move_to", BIT(GENERIC)},       {"copy_to", BIT(GENERIC)},
    {"sortstore", BIT(LIST)},        {"evicted", BIT(EVICTION)},
    {"xgroup-create", BIT(STREAM)},  {"zrembyscore", BIT(SORTED_SET)},
    {"zrembyrank", BIT(SORTED_SET)}, {NULL, 0},
};

static unsigned rule_find(const struct rule *rules, struct base_bytes name)
{
    while (rules->name != NULL && !base_slice_is(name, rules->name))
        rules++;
    return rules->classes;
}

static unsigned group_class(struct base_bytes name)
{
    const struct router_command *row = router_command_find_full(&router_commands, name);
    return row != NULL && (row->flags & ROUTER_FLAG_WRITE) != 0 && row->group != NULL
               ? rule_find(groups, base_bytes_text(row->group))
               : 0;
}

static unsigned command_classes(struct base_bytes name)
{
    unsigned classes = rule_find(exceptions, name);
    if (classes == 0)
        classes = group_class(name);
    /* A command that stores an empty result deletes its destination, and says only that. */
    return classes != 0 && admin_source_text_has(name, "store") ? classes | BIT(GENERIC) : classes;
}

/* ---- INFO ---- */

uint64_t admin_audit_stamp(const struct admin_audit_look *look)
{
    const uint64_t numbers[] = {look->server, look->changes, look->saved,
                                look->calls[ADMIN_AUDIT_EVICTION]};
    uint8_t bytes[sizeof(numbers)];
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        base_put_le64(bytes + i * sizeof(uint64_t), numbers[i]);
    return base_hash(base_bytes_of(bytes, sizeof(bytes)));
}

struct admin_audit_look admin_audit_look_of(struct base_bytes info)
{
    struct admin_audit_look look = {
        .server = base_hash(admin_source_info_text(info, "run_id")) +
                  base_hash(admin_source_info_text(info, "master_replid")),
        .changes = admin_source_info_number(info, "rdb_changes_since_last_save", 0),
        .hides_changes = admin_source_info_text(info, "rdb_changes_since_last_save").size == 0,
        .saved = admin_source_info_number(info, "rdb_last_save_time", 0) +
                 admin_source_info_number(info, "rdb_saves", 0),
        .expired = admin_source_info_number(info, "expired_keys", 0),
        .calls[ADMIN_AUDIT_EVICTION] = admin_source_info_number(info, "evicted_keys", 0)};
    struct base_bytes name, value;
    while (admin_source_info_next(&info, &name, &value)) {
        if (!base_slice_skip(&name, "cmdstat_"))
            continue;
        const unsigned classes = command_classes(name);
        look.has_calls = true;
        /* A command that fails may have written first, so only a failed CONFIG SET does not count. */
        const uint64_t calls =
            admin_source_info_part_number(value, "calls") -
            (classes == BIT(CONFIG) ? admin_source_info_part_number(value, "failed_calls") : 0);
        for (unsigned i = 0; i < ADMIN_AUDIT_CLASS_COUNT; i++)
            look.calls[i] += (classes >> i & 1) * calls;
        if (look.hides_changes && (classes & ~(BIT(HARMLESS) | BIT(CONFIG))) != 0)
            look.changes += calls;
        /* After CONFIG RESETSTAT, other counts may reach their old values again. The reset counts itself. */
        if (base_slice_is(name, "config|resetstat"))
            look.calls[ADMIN_AUDIT_CONFIG] += 1 + admin_source_info_part_number(value, "usec");
    }
    if (look.hides_changes) /* CONFIG RESETSTAT then resets the count, as a save does otherwise. */
        look.saved = look.calls[ADMIN_AUDIT_CONFIG];
    return look;
}

/* ---- Notifications ---- */

void admin_audit_configure(struct admin_audit *audit, struct base_bytes letters)
{
    audit->proven = 0;
    if (!admin_source_text_has(letters, "K") && !admin_source_text_has(letters, "E"))
        return;
    for (unsigned i = 0; i < ADMIN_AUDIT_ANY; i++) {
        if (admin_source_text_has(letters, "A") ||
            admin_source_text_has(letters, (const char[]){class_letters[i], '\0'}))
            audit->proven |= 1U << i;
    }
}

bool admin_audit_hear(struct admin_audit *audit, struct base_bytes event)
{
    if (base_slice_is(event, "keymiss"))
        return false;
    if (base_slice_is(event, "expired"))
        audit->proven |= BIT(EXPIRY);
    /* Valkey reports a write with a time in the past as an expiry. That vouches only for commands that take a time. */
    if (base_slice_is(event, "expired") || base_slice_is(event, "hexpired")) {
        audit->heard |= base_slice_is(event, "expired") ? BIT(GENERIC) | BIT(STRING) : BIT(HASH);
        return true;
    }
    unsigned classes = rule_find(events, event);
    if (classes == 0)
        classes = group_class(event);
    audit->proven |= (classes == BIT(GROUPS) ? BIT(STREAM) : classes) | BIT(ANY);
    audit->heard |= BIT(ANY);
    return true;
}

/* ---- Verdicts ---- */

static const char *loss_find(struct admin_audit *audit, const struct admin_audit_look *look,
                             unsigned ran)
{
    /* A write with an expiry in the past deletes its key, and counts that as an expiry. Its only notification is "del"
     * in Redis 8, and "expired" in Valkey. The cluster's copy of that key would never expire. */
    const unsigned needed = (ran & (BIT(ANY) - 1)) |
                            (look->expired != audit->look.expired ? BIT(GENERIC) | BIT(EXPIRY) : 0);
    /* A write just after a look may be heard before that look's verdict. */
    const bool is_unexplained =
        ((ran | BIT(ANY)) &
         (audit->heard | audit->heard_before | BIT(GROUPS) | BIT(FUNCTIONS) | BIT(HARMLESS))) == 0;
    if (!look->has_calls) {
        audit->wanted |= BIT(FLUSH); /* No notification proves that class. */
        return "it hides INFO commandstats, so a FLUSHALL would go unnoticed";
    }
    if ((ran & BIT(FLUSH)) != 0)
        return "it has run FLUSHALL, FLUSHDB or SWAPDB";
    if (!is_unexplained && (needed & ~audit->proven) == 0)
        return NULL;
    if (is_unexplained)
        audit->proven = 0;
    audit->wanted |= (needed & ~audit->proven) | (is_unexplained ? BIT(ANY) : 0);
    return "it has run writes that may have sent no notification";
}

struct admin_audit_verdict admin_audit_judge(struct admin_audit *audit,
                                             const struct admin_audit_look *look)
{
    const struct admin_audit_look *before = &audit->look;
    struct admin_audit_verdict verdict = {.loss = NULL};
    unsigned ran = 0;
    for (unsigned i = 0; i < ADMIN_AUDIT_CLASS_COUNT; i++)
        ran |= (unsigned)(look->calls[i] != before->calls[i]) << i;
    /* A save resets the count of changes. Then every write command counts, also one that has changed nothing. */
    const bool has_saved = look->saved != before->saved || look->changes < before->changes;
    const bool is_other = look->server != before->server;
    verdict.has_changed = is_other || (ran & (BIT(EVICTION) | BIT(FLUSH))) != 0 ||
                          ((has_saved || look->hides_changes) && !look->has_calls) ||
                          (has_saved ? ran != 0 : look->changes != before->changes);
    verdict.has_changed_groups = verdict.has_changed && (ran & BIT(GROUPS)) != 0;
    verdict.has_changed_functions = (ran & BIT(FUNCTIONS)) != 0;
    if (is_other || (ran & BIT(CONFIG)) != 0) {
        audit->proven = 0;
        verdict.loss = is_other              ? "it has restarted or failed over"
                       : verdict.has_changed ? "its settings have changed"
                                             : NULL;
    } else if (verdict.has_changed) {
        verdict.loss = loss_find(audit, look, ran);
    }
    audit->heard_before = audit->heard;
    audit->heard = 0;
    audit->look = *look;
    return verdict;
}

bool admin_audit_lacks_classes(const struct admin_audit *audit,
                               char letters[ADMIN_AUDIT_LETTERS_SIZE])
{
    const unsigned lacking = audit->wanted & ~audit->proven;
    size_t count = 0;
    for (unsigned i = 0; i < ADMIN_AUDIT_ANY && audit->proven != 0; i++) {
        if ((lacking >> i & 1) != 0)
            letters[count++] = class_letters[i];
    }
    letters[count] = '\0';
    return lacking != 0;
}
