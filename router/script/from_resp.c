/* Converts the reply of a command, in RESP2 or RESP3, to a Lua value. */
#include <stdlib.h>

#include "router/resp/token.h"
#include "router/script/script_int.h"

enum { DEPTH_MAX = 100 };

static void push_value(lua_State *lua, struct base_bytes *rest, int depth);

static void require(lua_State *lua, bool condition)
{
    if (!condition)
        luaL_error(lua, "malformed reply of a command");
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

static void push_value(lua_State *lua, struct base_bytes *rest, int depth)
{
    struct router_token token;
    require(lua, depth <= DEPTH_MAX && lua_checkstack(lua, 8));
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    require(lua, router_token_take(rest, SIZE_MAX, &token) == ROUTER_TOKEN_WHOLE);
    if (token.type != ':' && token.number < 0) {
        lua_pushboolean(lua, false);
        return;
    }
    switch (token.type) {
    case ':':
        lua_pushnumber(lua, (lua_Number)token.number);
        break;
    case '$':
        router_lua_push_bytes(lua, token.text);
        break;
    case '=':
        push_verbatim(lua, token.text);
        break;
    case '+':
    case '(':
        router_lua_push_bytes(lua, token.text);
        wrap(lua, token.type == '+' ? "ok" : "big_number");
        break;
    case '-':
        router_lua_push_bytes(lua, token.text);
        router_lua_push_error(lua, lua_tostring(lua, -1));
        lua_remove(lua, -2);
        lua_pushboolean(lua, true);
        lua_setfield(lua, -2, "ignore_error_stats_update");
        break;
    case '_':
        lua_pushnil(lua);
        break;
    case '#':
        lua_pushboolean(lua, token.text.data[0] == 't');
        break;
    case ',': /* strtod would skip a line end before a number, but stops at the one behind it. */
        require(lua, token.text.size > 0 && token.text.data[0] > ' ');
        lua_pushnumber(lua, strtod((const char *)token.text.data, NULL));
        wrap(lua, "double");
        break;
    case '|': /* Scripts do not see attributes. */
        push_items(lua, rest, token.type, (size_t)token.number, depth);
        lua_pop(lua, 1);
        push_value(lua, rest, depth + 1);
        break;
    default:
        push_items(lua, rest, token.type, (size_t)token.number, depth);
        if (token.type != '*')
            wrap(lua, token.type == '%' ? "map" : "set");
    }
}

void router_lua_push_reply(lua_State *lua, struct base_bytes reply)
{
    push_value(lua, &reply, 0);
}
