/* Converts the reply of a command, in RESP2 or RESP3, to a Lua value. */
#include <stdlib.h>

#include "router/script/script_int.h"

enum { DEPTH_MAX = 100 };

static void push_value(lua_State *lua, struct base_bytes *rest, int depth);

static void require(lua_State *lua, bool condition)
{
    if (!condition)
        luaL_error(lua, "malformed reply of a command");
}

/* Takes `size` bytes, and the line end behind them. */
static struct base_bytes take(lua_State *lua, struct base_bytes *rest, size_t size)
{
    require(lua, rest->size >= 2 && size <= rest->size - 2);
    struct base_bytes taken = base_bytes_of(rest->data, size);
    *rest = base_bytes_of(rest->data + size + 2, rest->size - size - 2);
    return taken;
}

/* The C library would skip a line end before a number, but stops at the one behind it. */
static const char *number_in(lua_State *lua, struct base_bytes line)
{
    require(lua, line.size > 0 && line.data[0] > ' ');
    return (const char *)line.data;
}

/* Replaces the value on top of the stack by {name = value}. */
static void wrap(lua_State *lua, const char *name)
{
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, name);
}

void router_lua_push_error(lua_State *lua, const char *text)
{
    const char *blank = strchr(text, ' '), *message = blank == NULL ? text : blank + 1;
    router_lua_push_bytes(lua, blank == NULL ? base_bytes_text("ERR ")
                                             : base_bytes_of(text, (size_t)(message - text)));
    message += strspn(message, "\r\n");
    size_t size = strlen(message);
    while (size > 0 && (message[size - 1] == '\r' || message[size - 1] == '\n'))
        size--;
    router_lua_push_bytes(lua, base_bytes_of(message, size));
    lua_concat(lua, 2);
    wrap(lua, "err");
}

static void push_items(lua_State *lua, struct base_bytes *rest, uint8_t type, size_t count,
                       int depth)
{
    lua_newtable(lua);
    for (size_t i = 1; i <= count; i++) {
        if (type == '*')
            lua_pushnumber(lua, (lua_Number)i);
        else
            push_value(lua, rest, depth + 1);
        if (type == '~')
            lua_pushboolean(lua, true);
        else
            push_value(lua, rest, depth + 1);
        lua_rawset(lua, -3);
    }
}

static void push_verbatim(lua_State *lua, struct base_bytes text)
{
    require(lua, text.size >= 4);
    router_lua_push_bytes(lua, base_bytes_of(text.data + 4, text.size - 4));
    wrap(lua, "string");
    router_lua_push_bytes(lua, base_bytes_of(text.data, 3));
    lua_setfield(lua, -2, "format");
    wrap(lua, "verbatim_string");
}

/* Pushes a value whose first line has an integer. */
static void push_counted(lua_State *lua, struct base_bytes *rest, uint8_t type, int64_t number,
                         int depth)
{
    if (type == ':') {
        lua_pushnumber(lua, (lua_Number)number);
    } else if (number < 0) {
        lua_pushboolean(lua, false);
    } else if (type == '$') {
        router_lua_push_bytes(lua, take(lua, rest, (size_t)number));
    } else if (type == '=') {
        push_verbatim(lua, take(lua, rest, (size_t)number));
    } else if (type == '|') { /* Scripts do not see attributes. */
        push_items(lua, rest, type, (size_t)number, depth);
        lua_pop(lua, 1);
        push_value(lua, rest, depth + 1);
    } else {
        require(lua, type == '*' || type == '%' || type == '~');
        push_items(lua, rest, type, (size_t)number, depth);
        if (type != '*')
            wrap(lua, type == '%' ? "map" : "set");
    }
}

static void push_value(lua_State *lua, struct base_bytes *rest, int depth)
{
    require(lua, rest->size > 0 && depth <= DEPTH_MAX && lua_checkstack(lua, 8));
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    uint8_t type = rest->data[0];
    *rest = base_bytes_of(rest->data + 1, rest->size - 1);
    const uint8_t *end = memchr(rest->data, '\r', rest->size);
    require(lua, end != NULL);
    struct base_bytes line = take(lua, rest, (size_t)(end - rest->data));
    switch (type) {
    case '+':
    case '(':
        router_lua_push_bytes(lua, line);
        wrap(lua, type == '+' ? "ok" : "big_number");
        break;
    case '-':
        router_lua_push_bytes(lua, line);
        router_lua_push_error(lua, lua_tostring(lua, -1));
        lua_remove(lua, -2);
        lua_pushboolean(lua, true);
        lua_setfield(lua, -2, "ignore_error_stats_update");
        break;
    case '_':
        lua_pushnil(lua);
        break;
    case '#':
        lua_pushboolean(lua, line.data[0] == 't');
        break;
    case ',':
        lua_pushnumber(lua, strtod(number_in(lua, line), NULL));
        wrap(lua, "double");
        break;
    default:
        push_counted(lua, rest, type, strtoll(number_in(lua, line), NULL, 10), depth);
    }
}

void router_lua_push_reply(lua_State *lua, struct base_bytes reply)
{
    push_value(lua, &reply, 0);
}
