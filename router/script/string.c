/* The functions of `string` whose work has to be counted, or cut into slices. */
#include <ctype.h>

#include "router/script/library_int.h"

enum { PIECE_SIZE = 4096 };

/* `end` NULL: nothing was found. */
struct span {
    const uint8_t *begin, *end;
};

static struct base_bytes bytes_of(struct span span)
{
    return base_bytes_of(span.begin, (size_t)(span.end - span.begin));
}

static void begin_match(struct router_pattern *match, lua_State *lua, int subject_index)
{
    struct base_bytes subject = router_lua_check_bytes(lua, subject_index);
    match->lua = lua;
    match->begin = subject.data;
    match->end = subject.data + subject.size;
    match->work = 0;
    match->capture_count = 0;
}

/* Finds the first match at or behind `at`. */
static struct span search(struct router_pattern *match, const uint8_t *at, const uint8_t *pattern,
                          bool is_anchored)
{
    const uint8_t *end;
    while ((end = router_pattern_match(match, at, pattern)) == NULL && !is_anchored &&
           at < match->end)
        at++;
    router_lua_spend(match->lua, match->work);
    match->work = 0;
    return (struct span){at, end};
}

static struct span search_plain(struct router_pattern *match, const uint8_t *at,
                                struct base_bytes text)
{
    if (text.size == 0)
        return (struct span){at, at};
    while ((size_t)(match->end - at) >= text.size) {
        const uint8_t *first = memchr(at, text.data[0], (size_t)(match->end - at) - text.size + 1);
        size_t skipped = (size_t)((first != NULL ? first : match->end) - at);
        router_lua_spend(match->lua, 2 + (skipped + text.size) / ROUTER_LUA_BYTES_PER_UNIT);
        if (first == NULL)
            break;
        if (memcmp(first, text.data, text.size) == 0)
            return (struct span){first, first + text.size};
        at = first + 1;
    }
    return (struct span){at, NULL};
}

/* In a pattern without captures, the whole match is the first one. */
static void push_capture(const struct router_pattern *match, int index, struct span whole)
{
    const struct router_capture *capture = &match->captures[index];
    if (index == 0 && match->capture_count == 0)
        router_lua_push_bytes(match->lua, bytes_of(whole));
    else if (index >= match->capture_count)
        luaL_error(match->lua, "invalid capture index");
    else if (capture->size == ROUTER_CAPTURE_OPEN)
        luaL_error(match->lua, "unfinished capture");
    else if (capture->size == ROUTER_CAPTURE_POSITION)
        lua_pushinteger(match->lua, capture->begin - match->begin + 1);
    else
        router_lua_push_bytes(match->lua, base_bytes_of(capture->begin, (size_t)capture->size));
}

static int push_captures(const struct router_pattern *match, struct span whole)
{
    int count = match->capture_count > 0 ? match->capture_count : 1;
    luaL_checkstack(match->lua, count, "too many captures");
    for (int i = 0; i < count; i++)
        push_capture(match, i, whole);
    return count;
}

static int find_or_match(lua_State *lua, bool is_find)
{
    struct router_pattern match;
    begin_match(&match, lua, 1);
    struct base_bytes pattern = router_lua_check_bytes(lua, 2);
    ptrdiff_t size = match.end - match.begin, position = luaL_optinteger(lua, 3, 1);
    ptrdiff_t offset = position < 0 ? size + position : position - 1;
    const uint8_t *at = offset < 0 ? match.begin : offset > size ? match.end : match.begin + offset;

    bool is_anchored = pattern.data[0] == '^';
    bool is_plain = is_find && (lua_toboolean(lua, 4) ||
                                strpbrk((const char *)pattern.data, "^$*+?.([%-") == NULL);
    struct span found = is_plain ? search_plain(&match, at, pattern)
                                 : search(&match, at, pattern.data + is_anchored, is_anchored);
    if (found.end == NULL) {
        lua_pushnil(lua);
        return 1;
    }
    if (!is_find)
        return push_captures(&match, found);
    lua_pushinteger(lua, found.begin - match.begin + 1);
    lua_pushinteger(lua, found.end - match.begin);
    return 2 + (match.capture_count > 0 ? push_captures(&match, found) : 0);
}

static int find(lua_State *lua)
{
    return find_or_match(lua, true /* is_find */);
}

static int match_first(lua_State *lua)
{
    return find_or_match(lua, false /* is_find */);
}

static int match_next(lua_State *lua)
{
    enum {
        SUBJECT = lua_upvalueindex(1),
        PATTERN = lua_upvalueindex(2),
        OFFSET = lua_upvalueindex(3)
    };
    struct router_pattern match;
    begin_match(&match, lua, SUBJECT);
    const uint8_t *at = match.begin + lua_tointeger(lua, OFFSET);
    if (at > match.end)
        return 0;
    struct span found =
        search(&match, at, router_lua_check_bytes(lua, PATTERN).data, false /* is_anchored */);
    if (found.end == NULL)
        return 0;
    lua_pushinteger(lua, found.end - match.begin + (found.end == found.begin));
    lua_replace(lua, OFFSET);
    return push_captures(&match, found);
}

static int match_all(lua_State *lua)
{
    router_lua_check_bytes(lua, 1);
    router_lua_check_bytes(lua, 2);
    lua_settop(lua, 2);
    lua_pushinteger(lua, 0);
    lua_pushcclosure(lua, match_next, 3);
    return 1;
}

static void add_span(luaL_Buffer *out, struct span span)
{
    struct base_bytes bytes = bytes_of(span);
    if (bytes.size <= ROUTER_LUA_BYTES_PER_UNIT) {
        luaL_addlstring(out, (const char *)bytes.data, bytes.size);
    } else {
        router_lua_push_bytes(out->L, bytes);
        luaL_addvalue(out);
    }
}

static void add_template(const struct router_pattern *match, luaL_Buffer *out, struct span found)
{
    struct base_bytes text = router_lua_check_bytes(match->lua, 3);
    for (size_t i = 0; i < text.size; i++) {
        router_lua_spend(match->lua, 1);
        bool is_escaped = text.data[i] == '%';
        i += is_escaped;
        if (!is_escaped || !isdigit(text.data[i])) {
            luaL_addchar(out, text.data[i]);
        } else if (text.data[i] == '0') {
            add_span(out, found);
        } else {
            push_capture(match, text.data[i] - '1', found);
            luaL_addvalue(out);
        }
    }
}

/* Adds the replacement that a function or a table gives. */
static void add_computed(const struct router_pattern *match, luaL_Buffer *out, struct span found)
{
    lua_State *lua = match->lua;
    if (lua_istable(lua, 3)) {
        push_capture(match, 0, found);
        lua_gettable(lua, 3);
    } else {
        lua_pushvalue(lua, 3);
        lua_call(lua, push_captures(match, found), 1);
    }
    if (lua_isstring(lua, -1)) {
        luaL_addvalue(out);
    } else if (lua_toboolean(lua, -1)) {
        luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
    } else {
        lua_pop(lua, 1);
        add_span(out, found);
    }
}

/* Cannot use the scratch buffer, because it calls the script. */
static int substitute(lua_State *lua)
{
    struct router_pattern match;
    begin_match(&match, lua, 1);
    const uint8_t *pattern = router_lua_check_bytes(lua, 2).data;
    int count = 0, count_max = luaL_optint(lua, 4, INT_MAX);
    bool is_template = lua_isstring(lua, 3), is_anchored = pattern[0] == '^';
    luaL_argcheck(lua, is_template || lua_isfunction(lua, 3) || lua_istable(lua, 3), 3,
                  "string/function/table expected");
    if (is_anchored && count_max > 1)
        count_max = 1;

    luaL_Buffer out;
    luaL_buffinit(lua, &out);
    const uint8_t *copied = match.begin;
    for (const uint8_t *at = match.begin; at <= match.end && count < count_max; count++) {
        struct span found = search(&match, at, pattern + is_anchored, is_anchored);
        if (found.end == NULL)
            break;
        add_span(&out, (struct span){copied, found.begin});
        if (is_template)
            add_template(&match, &out, found);
        else
            add_computed(&match, &out, found);
        copied = found.end;
        at = found.end + (found.end == found.begin);
    }
    add_span(&out, (struct span){copied, match.end});
    luaL_pushresult(&out);
    lua_pushinteger(lua, count);
    return 2;
}

static int repeat(lua_State *lua)
{
    struct base_bytes text = router_lua_check_bytes(lua, 1);
    int count = luaL_checkint(lua, 2);
    size_t size = count > 0 ? text.size * (size_t)count : 0;
    struct base_builder *out = router_lua_scratch(lua);
    base_builder_reserve(out, size);
    while (out->size < size) {
        if (text.size > size - out->size)
            text.size = size - out->size;
        router_lua_append(lua, out, text);
        if (out->size < PIECE_SIZE)
            text = base_builder_bytes(out);
    }
    router_lua_push_scratch(lua);
    return 1;
}

/* Converts each byte. `convert` NULL: reverses their order. */
static int map_bytes(lua_State *lua, int (*convert)(int byte))
{
    struct base_bytes text = router_lua_check_bytes(lua, 1);
    struct base_builder *out = router_lua_scratch(lua);
    base_builder_reserve(out, text.size);
    for (size_t i = 0; i < text.size; i++) {
        out->data[i] =
            convert != NULL ? (uint8_t)convert(text.data[i]) : text.data[text.size - 1 - i];
        if (i % 64 == 0)
            router_lua_spend(lua, 16);
    }
    out->size = text.size;
    router_lua_push_scratch(lua);
    return 1;
}

static int lower(lua_State *lua)
{
    return map_bytes(lua, tolower);
}

static int upper(lua_State *lua)
{
    return map_bytes(lua, toupper);
}

static int reverse(lua_State *lua)
{
    return map_bytes(lua, NULL);
}

/* Calls a stock function, and counts the work by its results. */
static int metered(lua_State *lua)
{
    int count = router_lua_call_original(lua);
    size_t size = count == 1 && lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0;
    router_lua_spend(lua, (size_t)count + size);
    return count;
}

/* Calls the stock function for one directive at a time. */
static int format_in_pieces(lua_State *lua)
{
    struct base_bytes text = router_lua_check_bytes(lua, 1);
    struct base_builder *out = router_lua_scratch(lua);
    for (int index = 2; text.size > 0;) {
        const uint8_t *mark = memchr(text.data, '%', text.size);
        size_t size = mark == NULL ? text.size : (size_t)(mark - text.data);
        if (size > 0) {
            router_lua_append(lua, out, base_bytes_of(text.data, size));
        } else {
            size = 1 + strspn((const char *)text.data + 1, "-+ #.0123456789");
            size += size < text.size;
            int value = text.data[1] == '%' ? 1 : index++;
            luaL_argcheck(lua, !lua_isnone(lua, value), value, "no value");
            if (value > 1 && lua_type(lua, value) == LUA_TSTRING)
                router_lua_spend(lua, lua_objlen(lua, value) / 4);
            lua_pushvalue(lua, lua_upvalueindex(1));
            router_lua_push_bytes(lua, base_bytes_of(text.data, size));
            lua_pushvalue(lua, value);
            lua_call(lua, 2, 1);
            router_lua_append(lua, out, router_lua_check_bytes(lua, -1));
            lua_pop(lua, 1);
        }
        text = base_bytes_of(text.data + size, text.size - size);
    }
    router_lua_push_scratch(lua);
    return 1;
}

static int format(lua_State *lua)
{
    enum { WHOLE_SIZE_MAX = 64 * 1024, NUMBER_SIZE_MAX = 512 };
    size_t size = 0;
    for (int i = lua_gettop(lua); i > 0; i--)
        size += lua_type(lua, i) == LUA_TSTRING ? lua_objlen(lua, i) : NUMBER_SIZE_MAX;
    router_lua_spend(lua, size / ROUTER_LUA_BYTES_PER_UNIT);
    return size > WHOLE_SIZE_MAX ? format_in_pieces(lua) : metered(lua);
}

void router_lua_open_string(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"byte", metered},     {"char", router_lua_call_with_numbers},
        {"dump", metered},     {"find", find},
        {"format", format},    {"gfind", match_all},
        {"gmatch", match_all}, {"gsub", substitute},
        {"lower", lower},      {"match", match_first},
        {"rep", repeat},       {"reverse", reverse},
        {"upper", upper},      {0},
    };
    router_lua_replace(lua, functions);
}
