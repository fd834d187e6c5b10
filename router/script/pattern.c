/* Matches the patterns of Lua 5.1. The stock matcher can neither be interrupted while it backtracks,
 * nor does it limit its recursion. */
#include <ctype.h>

#include "router/script/library_int.h"

enum { DEPTH_MAX = 2000, BATCH_UNITS = 256 };

/* A part of a pattern that matches one byte: a literal, ".", "%a" or "[...]". */
struct item {
    const uint8_t *begin, *end;
};

static const uint8_t *descend(struct router_pattern *match, const uint8_t *at,
                              const uint8_t *pattern);

static void count_work(struct router_pattern *match, ptrdiff_t units)
{
    match->work += (size_t)units;
    if (match->work >= BATCH_UNITS) {
        router_lua_spend(match->lua, match->work);
        match->work = 0;
    }
}

static struct item read_item(struct router_pattern *match, const uint8_t *pattern)
{
    if (pattern[0] == '%' && pattern[1] == '\0')
        luaL_error(match->lua, "malformed pattern (ends with '%%')");
    if (pattern[0] != '[')
        return (struct item){pattern, pattern + (pattern[0] == '%' ? 2 : 1)};
    const uint8_t *first = pattern + (pattern[1] == '^' ? 2 : 1), *at = first;
    while (at == first || *at != ']') {
        if (*at == '\0')
            luaL_error(match->lua, "malformed pattern (missing ']')");
        at += at[0] == '%' && at[1] != '\0' ? 2 : 1;
        count_work(match, 1);
    }
    return (struct item){pattern, at + 1};
}

/* `name` is the byte behind a "%". */
static bool is_in_class(uint8_t name, uint8_t byte)
{
    bool is_complement = name < 'a';
    switch (tolower(name)) {
    case 'a':
        return !isalpha(byte) == is_complement;
    case 'c':
        return !iscntrl(byte) == is_complement;
    case 'd':
        return !isdigit(byte) == is_complement;
    case 'l':
        return !islower(byte) == is_complement;
    case 'p':
        return !ispunct(byte) == is_complement;
    case 's':
        return !isspace(byte) == is_complement;
    case 'u':
        return !isupper(byte) == is_complement;
    case 'w':
        return !isalnum(byte) == is_complement;
    case 'x':
        return !isxdigit(byte) == is_complement;
    case 'z':
        return (byte != 0) == is_complement;
    default:
        return name == byte;
    }
}

static bool is_in_set(struct item set, uint8_t byte)
{
    bool is_complement = set.begin[1] == '^', is_found = false;
    const uint8_t *at = set.begin + 1 + is_complement, *close = set.end - 1;
    while (at < close && !is_found) {
        if (at[0] == '%') {
            is_found = is_in_class(at[1], byte);
            at += 2;
        } else if (close - at > 2 && at[1] == '-') {
            is_found = at[0] <= byte && byte <= at[2];
            at += 3;
        } else {
            is_found = *at++ == byte;
        }
    }
    return is_found != is_complement;
}

static bool accepts(struct router_pattern *match, struct item item, const uint8_t *at)
{
    count_work(match, 1 + (item.end - item.begin) / 4);
    if (at == match->end)
        return false;
    if (item.begin[0] == '[')
        return is_in_set(item, *at);
    if (item.begin[0] == '%')
        return is_in_class(item.begin[1], *at);
    return item.begin[0] == '.' || item.begin[0] == *at;
}

/* Matches an item with "*", "+", "?" or "-", and the rest of the pattern. */
static const uint8_t *match_repeated(struct router_pattern *match, const uint8_t *at,
                                     struct item item)
{
    const uint8_t suffix = *item.end, *rest = item.end + 1, *end = NULL;
    if (suffix == '-') {
        while ((end = descend(match, at, rest)) == NULL && accepts(match, item, at))
            at++;
        return end;
    }
    ptrdiff_t count = 0, min = suffix == '+', max = suffix == '?' ? 1 : PTRDIFF_MAX;
    while (count < max && accepts(match, item, at + count))
        count++;
    for (; count >= min && end == NULL; count--)
        end = descend(match, at + count, rest);
    return end;
}

static const uint8_t *open_capture(struct router_pattern *match, const uint8_t *at,
                                   const uint8_t *rest)
{
    if (match->capture_count == LUA_MAXCAPTURES)
        luaL_error(match->lua, "too many captures");
    bool is_position = *rest == ')';
    match->captures[match->capture_count++] =
        (struct router_capture){at, is_position ? ROUTER_CAPTURE_POSITION : ROUTER_CAPTURE_OPEN};
    const uint8_t *end = descend(match, at, rest + is_position);
    if (end == NULL)
        match->capture_count--;
    return end;
}

static const uint8_t *close_capture(struct router_pattern *match, const uint8_t *at,
                                    const uint8_t *rest)
{
    for (int i = match->capture_count - 1; i >= 0; i--) {
        struct router_capture *capture = &match->captures[i];
        if (capture->size != ROUTER_CAPTURE_OPEN)
            continue;
        capture->size = at - capture->begin;
        const uint8_t *end = descend(match, at, rest);
        if (end == NULL)
            capture->size = ROUTER_CAPTURE_OPEN;
        return end;
    }
    luaL_error(match->lua, "invalid pattern capture");
    return NULL;
}

/* "%bxy" */
static const uint8_t *skip_balanced(struct router_pattern *match, const uint8_t *at,
                                    const uint8_t *pair)
{
    if (pair[0] == '\0' || pair[1] == '\0')
        luaL_error(match->lua, "unbalanced pattern");
    if (at == match->end || *at++ != pair[0])
        return NULL;
    ptrdiff_t open_count = 1;
    for (; at < match->end && open_count > 0; at++) {
        open_count += *at == pair[1] ? -1 : *at == pair[0];
        count_work(match, 1);
    }
    return open_count == 0 ? at : NULL;
}

/* "%1" */
static const uint8_t *skip_captured(struct router_pattern *match, const uint8_t *at, int index)
{
    if (index < 0 || index >= match->capture_count ||
        match->captures[index].size == ROUTER_CAPTURE_OPEN) {
        luaL_error(match->lua, "invalid capture index");
        return NULL;
    }
    struct router_capture capture = match->captures[index];
    if (capture.size < 0 || capture.size > match->end - at)
        return NULL;
    count_work(match, capture.size / ROUTER_LUA_BYTES_PER_UNIT);
    return memcmp(at, capture.begin, (size_t)capture.size) == 0 ? at + capture.size : NULL;
}

/* "%f[set]". Moves *pattern behind it. The subject has a NUL behind its end. */
static bool is_frontier(struct router_pattern *match, const uint8_t *at, const uint8_t **pattern)
{
    if ((*pattern)[2] != '[')
        luaL_error(match->lua, "missing '[' after '%%f' in pattern");
    struct item set = read_item(match, *pattern + 2);
    *pattern = set.end;
    return !is_in_set(set, at == match->begin ? 0 : at[-1]) && is_in_set(set, *at);
}

static const uint8_t *match_rest(struct router_pattern *match, const uint8_t *at,
                                 const uint8_t *pattern)
{
    while (at != NULL && pattern[0] != '\0') {
        count_work(match, 1);
        if (pattern[0] == '(')
            return open_capture(match, at, pattern + 1);
        if (pattern[0] == ')')
            return close_capture(match, at, pattern + 1);
        if (pattern[0] == '$' && pattern[1] == '\0')
            return at == match->end ? at : NULL;
        int escaped = pattern[0] == '%' ? pattern[1] : 0;
        if (escaped == 'b') {
            at = skip_balanced(match, at, pattern + 2);
            pattern += 4;
        } else if (escaped == 'f') {
            at = is_frontier(match, at, &pattern) ? at : NULL;
        } else if (isdigit(escaped)) {
            at = skip_captured(match, at, escaped - '1');
            pattern += 2;
        } else {
            struct item item = read_item(match, pattern);
            pattern = item.end;
            if (*pattern == '*' || *pattern == '+' || *pattern == '?' || *pattern == '-')
                return match_repeated(match, at, item);
            at = accepts(match, item, at) ? at + 1 : NULL;
        }
    }
    return at;
}

static const uint8_t *descend(struct router_pattern *match, const uint8_t *at,
                              const uint8_t *pattern)
{
    if (++match->depth > DEPTH_MAX)
        luaL_error(match->lua, "pattern too complex");
    const uint8_t *end = match_rest(match, at, pattern);
    match->depth--;
    return end;
}

const uint8_t *router_pattern_match(struct router_pattern *match, const uint8_t *at,
                                    const uint8_t *pattern)
{
    match->depth = match->capture_count = 0;
    count_work(match, 1);
    return descend(match, at, pattern);
}
