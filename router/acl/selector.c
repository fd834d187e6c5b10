#include "router/acl/selector.h"

#include "router/acl/newer.h"
#include "lib/base/glob.h"
#include "lib/base/number.h"

/* The kinds of selector->rules. `number` is the category or the command. */
enum { RULE_CATEGORY, RULE_COMMAND, RULE_FIRST_WORD, RULE_UNKNOWN };

enum { BOTH_USES = ACL_READS | ACL_WRITES };

const char acl_syntax_error[] = "Syntax error";
static const char unknown_name[] = "Unknown command or category name in ACL";

void acl_selector_clear(const struct base_allocator *allocator, struct acl_selector *selector)
{
    acl_list_clear(allocator, &selector->rules);
    acl_list_clear(allocator, &selector->keys);
    acl_list_clear(allocator, &selector->channels);
    *selector = (struct acl_selector){.all_keys = false};
}

/* ---- Rules on keys and channels ---- */

/* Reads "~pattern" or "%RW~pattern". As in Redis, "%R" alone has the empty pattern. */
static bool key_rule_read(struct base_bytes rule, struct acl_item *ret_item)
{
    unsigned uses = rule.data[0] == '~' ? BOTH_USES : 0;
    size_t at = 1;
    while (rule.data[0] == '%' && at < rule.size) {
        uint8_t letter = acl_lower(rule.data[at++]);
        if (letter == '~')
            break;
        if (letter != 'r' && letter != 'w')
            return false;
        uses |= letter == 'r' ? ACL_READS : ACL_WRITES;
    }
    *ret_item = (struct acl_item){.word = acl_word_from(rule, at), .kind = uses};
    return uses != 0 && !acl_word_has_blank(rule);
}

static const char *key_add(const struct base_allocator *allocator, struct acl_selector *selector,
                           struct base_bytes rule)
{
    struct acl_item item;
    if (selector->all_keys)
        return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does "
               "not have any effect. Try 'resetkeys' to start with an empty list of patterns";
    if (!key_rule_read(rule, &item))
        return acl_syntax_error;
    size_t place = acl_list_find(&selector->keys, item.word);
    if (place == selector->keys.count)
        acl_list_add(allocator, &selector->keys, item);
    else
        selector->keys.items[place].kind |= item.kind;
    return NULL;
}

static const char *channel_add(const struct base_allocator *allocator,
                               struct acl_selector *selector, struct base_bytes pattern)
{
    if (selector->all_channels)
        return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and "
               "does not have any effect. Try 'resetchannels' to start with an empty list of "
               "channels";
    if (acl_word_has_blank(pattern))
        return acl_syntax_error;
    if (acl_list_find(&selector->channels, pattern) == selector->channels.count)
        acl_list_add(allocator, &selector->channels, (struct acl_item){.word = pattern});
    return NULL;
}

/* ---- Rules on commands ---- */

/* Reads "+select|0", which allows a command only with this first word. */
static const char *first_word_read(struct base_bytes rule, struct acl_item *item)
{
    size_t bar = rule.size - 1;
    while (bar > 0 && rule.data[bar] != '|')
        bar--;
    if (bar == 0 || rule.data[0] == '-')
        return unknown_name;
    struct base_bytes name = base_bytes_of(rule.data + 1, bar - 1);
    item->kind = RULE_FIRST_WORD;
    item->number = acl_command_find(name);
    if (item->number == ACL_COMMAND_COUNT)
        return unknown_name;
    if (memchr(name.data, '|', name.size) != NULL)
        return "Allowing first-arg of a subcommand is not supported";
    if (bar + 1 == rule.size)
        return acl_syntax_error;
    if (acl_command_sub_count(item->number) > 0)
        return unknown_name;
    /* In a text, a parenthesis behind a rule on commands ends the selector. */
    return acl_word_has_blank(rule) || rule.data[rule.size - 1] == ')' ? acl_syntax_error : NULL;
}

static const char *command_rule_read(struct base_bytes rule, enum acl_origin origin,
                                     struct acl_item *ret_item)
{
    *ret_item = (struct acl_item){.word = rule, .kind = RULE_CATEGORY};
    if (rule.size > 1 && rule.data[1] == '@') {
        /* A new category may have known commands, so even a stored one cannot be ignored. */
        ret_item->number = acl_category_find(acl_word_from(rule, 2));
        return ret_item->number == ACL_CATEGORY_COUNT ? unknown_name : NULL;
    }
    ret_item->kind = RULE_COMMAND;
    ret_item->number = acl_command_find(acl_word_from(rule, 1));
    if (ret_item->number < ACL_COMMAND_COUNT)
        return NULL;
    const char *error = first_word_read(rule, ret_item);
    bool may_be_unknown = origin == ACL_STORED ||
                          (origin == ACL_FILED && acl_newer_has_command(acl_word_from(rule, 1)));
    if (error != unknown_name || !may_be_unknown || rule.data[rule.size - 1] == ')')
        return error;
    ret_item->kind = RULE_UNKNOWN;
    return NULL;
}

/* Whether `later` names the same as `earlier`, or the container of its subcommand. */
static bool replaces(struct base_bytes later, struct base_bytes earlier)
{
    if (earlier.size > later.size && earlier.data[later.size] == '|')
        earlier.size = later.size;
    return acl_words_match(acl_word_from(later, 1), acl_word_from(earlier, 1));
}

static const char *command_add(const struct base_allocator *allocator,
                               struct acl_selector *selector, struct base_bytes rule,
                               enum acl_origin origin)
{
    struct acl_item item;
    /* Routers could not read a stored text with such a category. */
    if (origin == ACL_FILED && rule.size > 1 && rule.data[1] == '@' &&
        acl_newer_has_category(acl_word_from(rule, 2)))
        return NULL;
    const char *error = command_rule_read(rule, origin, &item);
    if (error != NULL)
        return error;
    for (size_t i = selector->rules.count; i > 0; i--) {
        if (replaces(rule, selector->rules.items[i - 1].word))
            acl_list_remove(allocator, &selector->rules, i - 1);
    }
    acl_list_add(allocator, &selector->rules, item);
    return NULL;
}

/* ---- Rules on databases ---- */

/* As in Valkey, each of the rules "alldbs", "resetdbs" and "db=0,1" replaces the earlier ones. */
static const char *databases_set(struct acl_selector *selector, struct base_bytes rule)
{
    bool *lacks = selector->lacks_database, has_all = acl_word_is(rule, "alldbs");
    size_t at = strlen("db=");
    memset(lacks, !has_all, sizeof(selector->lacks_database));
    if (has_all || acl_word_is(rule, "resetdbs"))
        return NULL;
    if (rule.size < at || !acl_word_is(base_bytes_of(rule.data, at), "db="))
        return acl_syntax_error;
    for (size_t end; at <= rule.size; at = end + 1) {
        int64_t number;
        for (end = at; end < rule.size && rule.data[end] != ',';)
            end++;
        if (!base_number_read(base_bytes_of(rule.data + at, end - at), &number))
            return acl_syntax_error;
        if (number < 0 || number >= BASE_DATABASES_MAX)
            return "The provided database ID is out of range";
        lacks[number] = false;
    }
    lacks[ACL_ALL_DATABASES] = memchr(lacks, true, BASE_DATABASES_MAX) != NULL;
    return NULL;
}

/* ---- All rules ---- */

const char *acl_selector_apply(const struct base_allocator *allocator,
                               struct acl_selector *selector, struct base_bytes rule,
                               enum acl_origin origin)
{
    bool all_keys = acl_word_is(rule, "allkeys") || acl_word_is(rule, "~*");
    bool all_channels = acl_word_is(rule, "allchannels") || acl_word_is(rule, "&*");
    bool all_commands = acl_word_is(rule, "allcommands") || acl_word_is(rule, "+@all");
    uint8_t sign = rule.size > 0 ? rule.data[0] : 0;
    if (all_keys || acl_word_is(rule, "resetkeys")) {
        selector->all_keys = all_keys;
        acl_list_clear(allocator, &selector->keys);
    } else if (all_channels || acl_word_is(rule, "resetchannels")) {
        selector->all_channels = all_channels;
        acl_list_clear(allocator, &selector->channels);
    } else if (all_commands || acl_word_is(rule, "nocommands") || acl_word_is(rule, "-@all")) {
        selector->from_all = all_commands;
        acl_list_clear(allocator, &selector->rules);
    } else if (sign == '~' || sign == '%') {
        return key_add(allocator, selector, rule);
    } else if (sign == '&') {
        return channel_add(allocator, selector, acl_word_from(rule, 1));
    } else if (sign == '+' || sign == '-') {
        return command_add(allocator, selector, rule, origin);
    } else {
        return databases_set(selector, rule);
    }
    return NULL;
}

/* Applies a rule to selector->allowed. Returns false if it changes nothing, in this version or a later one. */
static bool rule_replay(struct acl_selector *selector, size_t place)
{
    const struct acl_item *rule = &selector->rules.items[place];
    bool allows = rule->word.data[0] == '+';
    if (rule->kind == RULE_CATEGORY) {
        for (size_t command = 0; command < ACL_COMMAND_COUNT; command++) {
            if (acl_command_is_in(command, rule->number))
                selector->allowed[command] = allows;
        }
    } else if (rule->kind == RULE_COMMAND) {
        size_t sub_count = acl_command_sub_count(rule->number);
        /* Earlier rules may say something else about a subcommand that comes later. */
        bool changes = selector->allowed[rule->number] != allows || (sub_count > 0 && place > 0);
        for (size_t i = 0; i <= sub_count; i++)
            selector->allowed[rule->number + i] = allows;
        return changes;
    } else if (rule->kind == RULE_FIRST_WORD) {
        for (size_t i = place + 1; i < selector->rules.count; i++) {
            const struct acl_item *later = &selector->rules.items[i];
            if (later->kind == RULE_CATEGORY && acl_command_is_in(rule->number, later->number))
                return false;
        }
        return !selector->allowed[rule->number];
    }
    return true;
}

void acl_selector_settle(const struct base_allocator *allocator, struct acl_selector *selector)
{
    for (size_t command = 0; command < ACL_COMMAND_COUNT; command++)
        selector->allowed[command] = selector->from_all;
    for (size_t place = 0; place < selector->rules.count;) {
        if (rule_replay(selector, place))
            place++;
        else
            acl_list_remove(allocator, &selector->rules, place);
    }
}

/* ---- Text ---- */

void acl_selector_write_commands(const struct acl_selector *selector, struct base_builder *out)
{
    base_builder_text(out, selector->from_all ? "+@all" : "-@all");
    for (size_t i = 0; i < selector->rules.count; i++) {
        struct base_bytes word = selector->rules.items[i].word;
        base_builder_text(out, " ");
        for (size_t at = 0; at < word.size; at++)
            *base_builder_grow(out, 1) = acl_lower(word.data[at]);
    }
}

void acl_selector_write_keys(const struct acl_selector *selector, struct base_builder *out)
{
    if (selector->all_keys)
        base_builder_text(out, "~*");
    for (size_t i = 0; i < selector->keys.count; i++) {
        const struct acl_item *key = &selector->keys.items[i];
        /* "~*" would be read as allkeys, which no other pattern may follow. */
        const char *both = acl_word_is(key->word, "*") ? "%RW~" : "~";
        base_builder_text(out, i > 0 ? " " : "");
        base_builder_text(out, key->kind == BOTH_USES   ? both
                               : key->kind == ACL_READS ? "%R~"
                                                        : "%W~");
        base_builder_append(out, key->word);
    }
}

void acl_selector_write_channels(const struct acl_selector *selector, struct base_builder *out)
{
    if (selector->all_channels)
        base_builder_text(out, "&*");
    for (size_t i = 0; i < selector->channels.count; i++) {
        base_builder_text(out, i > 0 ? " &" : "&");
        base_builder_append(out, selector->channels.items[i].word);
    }
}

void acl_selector_write_databases(const struct acl_selector *selector, struct base_builder *out)
{
    size_t start = out->size;
    for (size_t i = 0; i < BASE_DATABASES_MAX && selector->lacks_database[ACL_ALL_DATABASES]; i++) {
        if (!selector->lacks_database[i])
            base_builder_format(out, "%s%zu", out->size == start ? "db=" : ",", i);
    }
    if (out->size == start)
        base_builder_text(out, selector->lacks_database[ACL_ALL_DATABASES] ? "resetdbs" : "alldbs");
}

/* The text has no "alldbs", since Redis knows no rule on databases. */
void acl_selector_write(const struct acl_selector *selector, struct base_builder *out)
{
    acl_selector_write_keys(selector, out);
    base_builder_text(out, selector->all_keys || selector->keys.count > 0 ? " " : "");
    base_builder_text(out, selector->all_channels ? "" : "resetchannels ");
    acl_selector_write_channels(selector, out);
    base_builder_text(out, selector->all_channels || selector->channels.count > 0 ? " " : "");
    if (selector->lacks_database[ACL_ALL_DATABASES]) {
        acl_selector_write_databases(selector, out);
        base_builder_text(out, " ");
    }
    acl_selector_write_commands(selector, out);
}

/* ---- Checks ---- */

static bool has_command(const struct acl_selector *selector, const struct acl_request *request)
{
    if (selector->allowed[request->command] || request->is_free)
        return true;
    for (size_t i = 0; i < selector->rules.count && request->arg_count > 1; i++) {
        const struct acl_item *rule = &selector->rules.items[i];
        if (rule->kind != RULE_FIRST_WORD || rule->number != request->command)
            continue;
        size_t before = strlen(acl_command_name(rule->number)) + strlen("+|");
        if (acl_words_match(acl_word_from(rule->word, before), request->args[1]))
            return true;
    }
    return false;
}

/* One pattern has to allow all uses of the key. */
static bool has_key(const struct acl_selector *selector, struct base_bytes key, unsigned uses)
{
    for (size_t i = 0; i < selector->keys.count; i++) {
        const struct acl_item *pattern = &selector->keys.items[i];
        if ((pattern->kind & uses) == uses && base_glob_match(pattern->word, key))
            return true;
    }
    return false;
}

/* Whether the list has this very pattern, or the pattern *, with all these uses. */
static bool has_pattern(const struct acl_list *patterns, struct base_bytes pattern, unsigned uses)
{
    for (size_t i = 0; i < patterns->count; i++) {
        const struct acl_item *item = &patterns->items[i];
        if ((item->kind & uses) == uses &&
            (acl_word_is(item->word, "*") || base_bytes_equal(item->word, pattern)))
            return true;
    }
    return false;
}

bool acl_selector_reads_all(const struct acl_selector *selector)
{
    return selector->all_keys || has_pattern(&selector->keys, base_bytes_text("*"), ACL_READS);
}

bool acl_selector_has_channel(const struct acl_selector *selector, struct base_bytes name,
                              bool is_pattern)
{
    for (size_t i = 0; i < selector->channels.count; i++) {
        struct base_bytes pattern = selector->channels.items[i].word;
        if (is_pattern ? base_bytes_equal(pattern, name) : base_glob_match(pattern, name))
            return true;
    }
    return selector->all_channels;
}

struct acl_verdict acl_selector_check(const struct acl_selector *selector,
                                      const struct acl_request *request)
{
    for (size_t i = 0; i < request->database_count; i++) {
        if (selector->lacks_database[request->databases[i].number])
            return (struct acl_verdict){ACL_DENIED_DATABASE, request->databases[i].word};
    }
    if (!has_command(selector, request))
        return (struct acl_verdict){ACL_DENIED_COMMAND, 0};
    for (size_t i = 0; i < request->key_count && !selector->all_keys; i++) {
        size_t word = request->first_key + i * request->key_step + (i > 0 ? request->key_gap : 0);
        if (!has_key(selector, request->args[word], request->key_use(request, i)))
            return (struct acl_verdict){ACL_DENIED_KEY, word};
    }
    for (size_t word = 1; word <= request->channel_count; word++) {
        if (!acl_selector_has_channel(selector, request->args[word], request->has_patterns))
            return (struct acl_verdict){ACL_DENIED_CHANNEL, word};
    }
    return (struct acl_verdict){ACL_ALLOWED, 0};
}

bool acl_selector_allows_any(const struct acl_selector *selector,
                             const bool commands[ACL_COMMAND_COUNT], struct base_bytes key,
                             unsigned uses)
{
    if (!selector->all_keys && !has_key(selector, key, uses))
        return false;
    for (size_t command = 0; command < ACL_COMMAND_COUNT; command++) {
        if (commands[command] && selector->allowed[command])
            return true;
    }
    for (size_t i = 0; i < selector->rules.count; i++) {
        const struct acl_item *rule = &selector->rules.items[i];
        if (rule->kind == RULE_FIRST_WORD && commands[rule->number])
            return true;
    }
    return false;
}

/* ---- Comparisons ---- */

static bool covers_commands(const struct acl_selector *wide, const struct acl_selector *narrow)
{
    for (size_t command = 0; command < ACL_COMMAND_COUNT; command++) {
        if (narrow->allowed[command] && !wide->allowed[command])
            return false;
    }
    for (size_t i = 0; i < narrow->rules.count; i++) {
        const struct acl_item *rule = &narrow->rules.items[i];
        if (rule->kind == RULE_FIRST_WORD && !wide->allowed[rule->number] &&
            acl_list_find(&wide->rules, rule->word) == wide->rules.count)
            return false;
    }
    return true;
}

static bool covers_patterns(const struct acl_list *wide, const struct acl_list *narrow)
{
    for (size_t i = 0; i < narrow->count; i++) {
        if (!has_pattern(wide, narrow->items[i].word, narrow->items[i].kind))
            return false;
    }
    return true;
}

bool acl_selector_covers(const struct acl_selector *wide, const struct acl_selector *narrow)
{
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++) {
        if (wide->lacks_database[i] && !narrow->lacks_database[i])
            return false;
    }
    bool has_keys = wide->all_keys || has_pattern(&wide->keys, base_bytes_text("*"), BOTH_USES) ||
                    (!narrow->all_keys && covers_patterns(&wide->keys, &narrow->keys));
    bool has_channels = wide->all_channels || (!narrow->all_channels &&
                                               covers_patterns(&wide->channels, &narrow->channels));
    return has_keys && has_channels && covers_commands(wide, narrow);
}
