#include "router/acl/user.h"

#include "router/acl/password.h"
#include "lib/base/assert.h"
#include "lib/base/levels.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "lib/base/units.h"

enum { SHOWN_SIZE_MAX = 256 }; /* An error shows so much of a rule. */

static const char born_mark[] = "born=";
static const char *const limit_marks[ACL_LIMIT_COUNT] = {"connections=", "commands/s=", "bytes/s="};

/* Takes the name of a limit off the rule. ACL_LIMIT_COUNT: it is another rule. */
static enum acl_limit limit_take(struct base_bytes *rule)
{
    enum acl_limit limit = 0;
    for (; limit < ACL_LIMIT_COUNT; limit++) {
        size_t size = strlen(limit_marks[limit]);
        if (rule->size >= size &&
            acl_word_is(base_bytes_of(rule->data, size), limit_marks[limit])) {
            *rule = acl_word_from(*rule, size);
            break;
        }
    }
    return limit;
}

bool acl_name_is_default(struct base_bytes name)
{
    return base_bytes_equal(name, base_bytes_text(ACL_DEFAULT_NAME));
}

bool acl_user_is_implied(struct base_bytes name, struct base_bytes text)
{
    return acl_name_is_default(name) && base_bytes_equal(text, base_bytes_text(ACL_DEFAULT_TEXT));
}

/* No other word of a stored text begins so: patterns and rules on commands begin with a sign. */
bool acl_text_limits_databases(struct base_bytes text)
{
    for (struct base_bytes word; acl_word_next(&text, &word);) {
        if (base_slice_skip(&word, "db=") || base_slice_is(word, "resetdbs"))
            return true;
    }
    return false;
}

uint32_t acl_text_level_for_previous_release(struct base_bytes text)
{
    for (struct base_bytes rest = text, word; acl_word_next(&rest, &word);) {
        if (limit_take(&word) != ACL_LIMIT_COUNT)
            return CLUSTER_LEVEL_SAFE;
    }
    return acl_text_limits_databases(text) ? CLUSTER_LEVEL_SAFE : 0;
}

const char *acl_name_flaw(struct base_bytes name)
{
    if (acl_word_has_blank(name))
        return "Usernames can't contain spaces or null characters";
    return name.size == 0 || name.size > ACL_NAME_SIZE_MAX ? "A username has 1 to 256 bytes" : NULL;
}

/* ---- Rules ---- */

static struct acl_selector *selector_add(struct acl_user *user)
{
    user->selectors = base_array_reserve(user->allocator, user->selectors, &user->selector_capacity,
                                         user->selector_count + 1, sizeof(*user->selectors));
    user->selectors[user->selector_count] = (struct acl_selector){.all_keys = false};
    return &user->selectors[user->selector_count++];
}

static void selectors_keep(struct acl_user *user, size_t count)
{
    while (user->selector_count > count)
        acl_selector_clear(user->allocator, &user->selectors[--user->selector_count]);
}

static void reset(struct acl_user *user)
{
    user->is_on = user->needs_no_password = false;
    memset(user->limits, 0, sizeof(user->limits));
    acl_list_clear(user->allocator, &user->passwords);
    selectors_keep(user, 0);
    selector_add(user);
}

static bool is_password_rule(struct base_bytes rule)
{
    return rule.size > 0 && memchr("><#!", rule.data[0], 4) != NULL;
}

static const char *password_apply(struct acl_user *user, struct base_bytes rule)
{
    char memory[ACL_HASH_SIZE + 1];
    uint8_t sign = rule.data[0];
    struct base_bytes hash = acl_word_from(rule, 1);
    if (sign == '>' || sign == '<')
        hash = acl_password_hash(hash, memory);
    else if (!acl_password_is_hash(hash))
        return "The password hash must be exactly 64 characters and contain only lowercase "
               "hexadecimal characters";
    size_t place = acl_list_find(&user->passwords, hash);
    bool has = place < user->passwords.count;
    if (sign == '<' || sign == '!') {
        if (!has)
            return "The password you are trying to remove from the user does not exist";
        acl_list_remove(user->allocator, &user->passwords, place);
        return NULL;
    }
    if (!has)
        acl_list_add(user->allocator, &user->passwords, (struct acl_item){.word = hash});
    user->needs_no_password = false;
    return NULL;
}

static const char *limit_apply(struct acl_user *user, enum acl_limit limit, struct base_bytes value)
{
    char text[BASE_UNITS_SIZE] = "";
    int64_t count = 0;
    /* Options and settings write a rate as in 1MiB/s. */
    if (limit != ACL_CONNECTIONS && value.size > 2 &&
        acl_word_is(acl_word_from(value, value.size - 2), "/s"))
        value.size -= 2;
    if (limit != ACL_BYTES) {
        if (!base_number_read(value, &count) || count < 0)
            return "The limit must be a whole number, or 0 for none";
        user->limits[limit] = (uint64_t)count;
        return NULL;
    }
    if (value.size < sizeof(text) && !acl_word_has_blank(value))
        memcpy(text, value.data, value.size);
    return base_units_read((struct base_units_form){.quantity = BASE_BYTES, .bare = 1}, text,
                           &user->limits[limit]) == NULL
               ? NULL
               : "The limit must be a size such as 10MB, or 0 for none";
}

static bool opens_selector(struct base_bytes rule)
{
    return rule.size > 0 && rule.data[0] == '(';
}

static bool closes_selector(struct base_bytes rule)
{
    return rule.size > 0 && rule.data[rule.size - 1] == ')';
}

static const char *selector_apply(struct acl_user *user, struct base_bytes rule,
                                  enum acl_origin origin)
{
    if (user->selector_count > ACL_SELECTORS_MAX)
        return "A user has at most 64 selectors";
    struct acl_selector *selector = selector_add(user);
    struct base_bytes rest = base_bytes_of(rule.data + 1, rule.size - 2), word;
    const char *error = NULL;
    while (error == NULL && acl_word_next(&rest, &word))
        error = acl_selector_apply(user->allocator, selector, word, origin);
    return error;
}

/* Returns NULL, or why the rule is wrong. A selector with its parentheses is one rule. */
static const char *rule_apply(struct acl_user *user, struct base_bytes rule, enum acl_origin origin)
{
    if (is_password_rule(rule))
        return password_apply(user, rule);
    if (rule.size > ACL_TEXT_SIZE_MAX)
        return "The rules of a user have at most 16384 bytes";
    if (opens_selector(rule) && closes_selector(rule))
        return selector_apply(user, rule, origin);
    enum acl_limit limit = limit_take(&rule);
    if (limit != ACL_LIMIT_COUNT)
        return limit_apply(user, limit, rule);
    if (acl_word_is(rule, "on") || acl_word_is(rule, "off")) {
        user->is_on = acl_word_is(rule, "on");
    } else if (acl_word_is(rule, "nopass") || acl_word_is(rule, "resetpass")) {
        user->needs_no_password = acl_word_is(rule, "nopass");
        acl_list_clear(user->allocator, &user->passwords);
    } else if (acl_word_is(rule, "sanitize-payload")) {
        user->sanitize = ACL_SANITIZE;
    } else if (acl_word_is(rule, "skip-sanitize-payload")) {
        user->sanitize = ACL_SANITIZE_SKIP;
    } else if (acl_word_is(rule, "clearselectors")) {
        selectors_keep(user, 1);
    } else if (acl_word_is(rule, "reset")) {
        reset(user);
        user->sanitize = ACL_SANITIZE;
        user->is_unreadable = false;
    } else if (rule.size > 0) {
        return acl_selector_apply(user->allocator, &user->selectors[0], rule, origin);
    }
    return NULL;
}

static void settle(struct acl_user *user)
{
    for (size_t i = 0; i < user->selector_count; i++)
        acl_selector_settle(user->allocator, &user->selectors[i]);
}

/* ---- The stored text ---- */

static void born_read(struct acl_user *user, struct base_bytes *text)
{
    size_t at = strlen(born_mark);
    if (text->size < at || memcmp(text->data, born_mark, at) != 0)
        return;
    for (; at < text->size && text->data[at] >= '0' && text->data[at] <= '9'; at++)
        user->born = user->born * 10 + (uint64_t)(text->data[at] - '0');
    *text = acl_word_from(*text, at);
}

/* A pattern may end with a parenthesis. But a stored selector always ends with a rule on commands. */
static bool stored_selector_extend(struct base_bytes *text, struct base_bytes *rule)
{
    for (struct base_bytes word; acl_word_next(text, &word);) {
        rule->size = (size_t)(word.data + word.size - rule->data);
        if (closes_selector(word) && (word.data[0] == '+' || word.data[0] == '-'))
            return true;
    }
    return false;
}

static bool text_read(struct acl_user *user, struct base_bytes text)
{
    born_read(user, &text);
    if (text.size > ACL_TEXT_SIZE_MAX)
        return false;
    for (struct base_bytes rule; acl_word_next(&text, &rule);) {
        if ((opens_selector(rule) && !stored_selector_extend(&text, &rule)) ||
            rule_apply(user, rule, ACL_STORED) != NULL)
            return false;
    }
    return true;
}

struct acl_user *acl_user_new(const struct base_allocator *allocator, struct base_bytes name,
                              struct base_bytes text)
{
    struct acl_user *user = base_alloc_zero(allocator, sizeof(*user));
    user->allocator = allocator;
    user->reference_count = 1;
    user->name = user->text = base_builder_empty(allocator);
    base_builder_append(&user->name, name);
    base_builder_append(&user->text, text);
    selector_add(user);
    if (!text_read(user, text)) {
        reset(user);
        user->is_unreadable = true;
    }
    settle(user);
    return user;
}

struct acl_user *acl_user_hold(struct acl_user *user)
{
    if (user != NULL)
        user->reference_count++;
    return user;
}

void acl_user_release(struct acl_user *user)
{
    if (user == NULL)
        return;
    TORC_ASSERT(user->reference_count > 0);
    if (--user->reference_count > 0)
        return;
    selectors_keep(user, 0);
    base_array_free(user->allocator, user->selectors, &user->selector_capacity,
                    sizeof(*user->selectors));
    acl_list_clear(user->allocator, &user->passwords);
    base_builder_fini(&user->name);
    base_builder_fini(&user->text);
    base_free(user->allocator, user, sizeof(*user));
}

size_t acl_user_flags(const struct acl_user *user, const char *ret_flags[3])
{
    size_t count = 0;
    ret_flags[count++] = user->is_on ? "on" : "off";
    if (user->needs_no_password)
        ret_flags[count++] = "nopass";
    if (user->sanitize != ACL_SANITIZE_UNSET)
        ret_flags[count++] =
            user->sanitize == ACL_SANITIZE ? "sanitize-payload" : "skip-sanitize-payload";
    return count;
}

bool acl_user_is_limited(const struct acl_user *user)
{
    return (user->limits[ACL_CONNECTIONS] | user->limits[ACL_COMMANDS] | user->limits[ACL_BYTES]) !=
           0;
}

void acl_user_write_limits(const struct acl_user *user, struct base_builder *out)
{
    for (size_t i = 0; i < ACL_LIMIT_COUNT; i++) {
        if (user->limits[i] != 0)
            base_builder_format(out, "%s%llu ", limit_marks[i],
                                (unsigned long long)user->limits[i]);
    }
}

static void rules_write(const struct acl_user *user, struct base_builder *out)
{
    const char *flags[3];
    for (size_t i = 0, count = acl_user_flags(user, flags); i < count; i++)
        base_builder_format(out, "%s ", flags[i]);
    for (size_t i = 0; i < user->passwords.count; i++) {
        base_builder_text(out, "#");
        base_builder_append(out, user->passwords.items[i].word);
        base_builder_text(out, " ");
    }
    acl_user_write_limits(user, out);
    for (size_t i = 0; i < user->selector_count; i++) {
        base_builder_text(out, i > 0 ? " (" : "");
        acl_selector_write(&user->selectors[i], out);
        base_builder_text(out, i > 0 ? ")" : "");
    }
}

void acl_user_write(const struct acl_user *user, struct base_builder *out)
{
    base_builder_text(out, "user ");
    base_builder_append(out, base_builder_bytes(&user->name));
    base_builder_text(out, " ");
    rules_write(user, out);
}

/* ---- Changes ---- */

/* Shows a rule up to its first password: a selector may have one by mistake. */
static void rule_show(struct base_bytes rule, struct base_builder *out)
{
    size_t size = 0;
    while (size < rule.size && size < SHOWN_SIZE_MAX && rule.data[size] != '\0') {
        bool begins_word = size == 0 || rule.data[size - 1] == ' ' || rule.data[size - 1] == '(';
        uint8_t byte = rule.data[size++];
        if (begins_word && (byte == '>' || byte == '<'))
            break;
    }
    base_builder_append(out, base_bytes_of(rule.data, size));
    base_builder_text(out, size < rule.size ? "..." : "");
}

/* Returns the index of the last word of the rule that begins at `first`: a selector may come in several
 * words. rule_count: its end is missing. */
static size_t rule_end(const struct acl_change *change, size_t first)
{
    size_t last = first;
    while (opens_selector(change->rules[first]) && last < change->rule_count &&
           !closes_selector(change->rules[last]))
        last++;
    return last;
}

static bool parentheses_match(const struct acl_change *change, struct base_builder *error)
{
    for (size_t first = 0, last; first < change->rule_count; first = last + 1) {
        last = rule_end(change, first);
        if (last == change->rule_count) {
            base_builder_text(error, "Unmatched parenthesis in acl selector starting at '");
            rule_show(change->rules[first], error);
            base_builder_text(error, "'.");
            return false;
        }
    }
    return true;
}

static bool change_apply(struct acl_user *user, const struct acl_change *change,
                         struct base_builder *error)
{
    struct base_builder rule = base_builder_empty(user->allocator);
    const char *why = NULL;
    for (size_t first = 0, last; first < change->rule_count && why == NULL; first = last + 1) {
        last = rule_end(change, first);
        rule.size = 0;
        for (size_t i = first; i <= last; i++) {
            base_builder_text(&rule, i > first ? " " : "");
            base_builder_append(&rule, change->rules[i]);
        }
        why = rule_apply(user, base_builder_bytes(&rule), change->origin);
    }
    if (why != NULL) {
        base_builder_text(error, "Error in ACL SETUSER modifier '");
        rule_show(base_builder_bytes(&rule), error);
        base_builder_format(error, "': %s", why);
    }
    base_builder_fini(&rule);
    return why == NULL;
}

static bool text_write(struct acl_user *user, struct base_builder *out)
{
    size_t start = out->size;
    if (user->is_unreadable) {
        base_builder_text(out, "The user has rules of a newer version of torc. Change it with that "
                               "version, or begin the rules with 'reset'");
        return false;
    }
    settle(user);
    if (user->born != 0)
        base_builder_format(out, "%s%llu ", born_mark, (unsigned long long)user->born);
    rules_write(user, out);
    if (out->size - start <= ACL_TEXT_SIZE_MAX)
        return true;
    out->size = start;
    base_builder_text(out, "The rules of a user have at most 16384 bytes");
    return false;
}

/* Bounds the time: lists of rules are searched for each new one. */
const char *acl_rules_size_flaw(const struct base_bytes *rules, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++)
        size += rules[i].size;
    return count <= ACL_RULES_MAX && size <= (size_t)4 * ACL_TEXT_SIZE_MAX
               ? NULL
               : "One change has at most 4096 rules, and 65536 bytes";
}

bool acl_rules_apply(const struct acl_change *change, struct base_builder *out)
{
    const char *flaw = acl_rules_size_flaw(change->rules, change->rule_count);
    if (flaw != NULL)
        base_builder_text(out, flaw);
    if (flaw != NULL || !parentheses_match(change, out))
        return false;
    struct acl_user *user = acl_user_new(out->allocator, base_bytes_text(""), change->text);
    if (change->born != 0)
        user->born = change->born;
    bool applied = change_apply(user, change, out) && text_write(user, out);
    acl_user_release(user);
    return applied;
}

/* ---- Checks ---- */

bool acl_user_admits(const struct acl_user *user, struct base_bytes password)
{
    static const struct acl_list none;
    bool knows = acl_password_is_among(password, user != NULL ? &user->passwords : &none);
    return user != NULL && user->is_on && (knows || user->needs_no_password);
}

bool acl_user_is_open(const struct acl_user *user)
{
    return user->is_on && user->needs_no_password;
}

static bool covers(const struct acl_user *user, const struct acl_selector *selector)
{
    for (size_t i = 0; i < user->selector_count; i++) {
        if (acl_selector_covers(&user->selectors[i], selector))
            return true;
    }
    return false;
}

bool acl_user_keeps_logins(const struct acl_user *next, const struct acl_user *present)
{
    bool has_passwords = !present->needs_no_password;
    for (size_t i = 0; i < present->passwords.count && has_passwords; i++)
        has_passwords = acl_list_find(&next->passwords, present->passwords.items[i].word) <
                        next->passwords.count;
    return next->is_on && (next->needs_no_password || has_passwords);
}

bool acl_user_keeps_rights(const struct acl_user *next, const struct acl_user *present)
{
    for (size_t i = 0; i < present->selector_count; i++) {
        if (!covers(next, &present->selectors[i]))
            return false;
    }
    return !next->is_unreadable;
}

bool acl_user_opens_more(const struct acl_user *next, const struct acl_user *present)
{
    if (next->is_unreadable) /* A newer router can read it. */
        return acl_text_has_word(base_builder_bytes(&next->text), base_bytes_text("nopass"));
    for (size_t i = 0; i < next->selector_count && acl_user_is_open(next); i++) {
        if (!acl_user_is_open(present) || !covers(present, &next->selectors[i]))
            return true;
    }
    return false;
}

struct acl_verdict acl_user_check(const struct acl_user *user, const struct acl_request *request)
{
    struct acl_verdict worst = {ACL_DENIED_DATABASE, 0};
    TORC_ASSERT(request->command < ACL_COMMAND_COUNT);
    for (size_t i = 0; i < user->selector_count; i++) {
        struct acl_verdict verdict = acl_selector_check(&user->selectors[i], request);
        if (verdict.denial == ACL_ALLOWED)
            return verdict;
        if (verdict.denial > worst.denial ||
            (verdict.denial == worst.denial && verdict.word > worst.word))
            worst = verdict;
    }
    return worst;
}

bool acl_user_has_channel(const struct acl_user *user, struct base_bytes name, bool is_pattern)
{
    for (size_t i = 0; i < user->selector_count; i++) {
        if (acl_selector_has_channel(&user->selectors[i], name, is_pattern))
            return true;
    }
    return false;
}
