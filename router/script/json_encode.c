/* cjson.encode */
#include <math.h>

#include "lib/base/hex.h"
#include "router/script/library_int.h"

enum { PIECE_SIZE = 1024 };

struct encoder {
    lua_State *lua;
    const struct router_json_settings *settings;
    struct base_builder *out;
};

static void write_value(const struct encoder *encoder, int depth);

static void refuse(lua_State *lua, int index, const char *reason)
{
    luaL_error(lua, "Cannot serialise %s: %s", luaL_typename(lua, index), reason);
}

static bool is_plain(uint8_t byte)
{
    return byte >= ' ' && byte != '"' && byte != '\\' && byte != '/' && byte != 0x7f;
}

static void write_escaped(struct base_builder *out, uint8_t byte)
{
    static const char bytes[] = "\"\\/\b\f\n\r\t", names[] = "\"\\/bfnrt";
    const char *named = memchr(bytes, byte, sizeof(bytes) - 1);
    char text[] = {'\\', 'u', '0', '0', BASE_HEX_DIGITS[byte >> 4], BASE_HEX_DIGITS[byte & 15]};
    if (named != NULL)
        text[1] = names[named - bytes];
    base_builder_append(out, base_bytes_of(text, named != NULL ? 2 : sizeof(text)));
}

static void write_string(const struct encoder *encoder, int index)
{
    struct base_bytes text = router_lua_check_bytes(encoder->lua, index);
    base_builder_text(encoder->out, "\"");
    for (size_t at = 0; at < text.size;) {
        struct base_bytes plain = base_bytes_of(text.data + at, 0);
        for (; at < text.size && plain.size < PIECE_SIZE && is_plain(text.data[at]); at++)
            plain.size++;
        router_lua_append(encoder->lua, encoder->out, plain);
        if (plain.size == 0)
            write_escaped(encoder->out, text.data[at++]);
    }
    base_builder_text(encoder->out, "\"");
}

static void write_number(const struct encoder *encoder, int index)
{
    lua_Number number = lua_tonumber(encoder->lua, index);
    int invalid = encoder->settings->encode_invalid_numbers;
    router_lua_spend(encoder->lua, ROUTER_LUA_NUMBER_UNITS);
    if (!isfinite(number) && invalid == ROUTER_JSON_OFF)
        refuse(encoder->lua, index, "must not be NaN or Inf");
    else if (!isfinite(number) && invalid == ROUTER_JSON_AS_NULL)
        base_builder_text(encoder->out, "null");
    else if (isnan(number))
        base_builder_text(encoder->out, "nan");
    else
        base_builder_format(encoder->out, "%.*g", encoder->settings->precision, number);
}

/* 0: the table has to be written as an object. */
static int array_length(const struct encoder *encoder)
{
    lua_State *lua = encoder->lua;
    const struct router_json_settings *settings = encoder->settings;
    int64_t count = 0, length = 0;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        lua_Number key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
        if (key < 1 || key > INT_MAX || key != floor(key)) {
            lua_pop(lua, 2);
            return 0;
        }
        if ((int64_t)key > length)
            length = (int64_t)key;
        count++;
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    }
    if (settings->sparse_ratio == 0 || length <= count * settings->sparse_ratio ||
        length <= settings->sparse_safe)
        return (int)length;
    if (settings->sparse_convert == ROUTER_JSON_OFF)
        refuse(lua, -1, "excessively sparse array");
    return 0;
}

static void write_object(const struct encoder *encoder, int depth)
{
    lua_State *lua = encoder->lua;
    base_builder_text(encoder->out, "{");
    lua_pushnil(lua);
    for (const char *separator = ""; lua_next(lua, -2); separator = ",") {
        base_builder_text(encoder->out, separator);
        if (lua_type(lua, -2) == LUA_TSTRING) {
            write_string(encoder, -2);
        } else if (lua_type(lua, -2) == LUA_TNUMBER) {
            base_builder_text(encoder->out, "\"");
            write_number(encoder, -2);
            base_builder_text(encoder->out, "\"");
        } else {
            refuse(lua, -2, "table key must be a number or string");
        }
        base_builder_text(encoder->out, ":");
        write_value(encoder, depth);
    }
    base_builder_text(encoder->out, "}");
}

static bool is_marked_array(lua_State *lua)
{
    if (!luaL_getmetafield(lua, -1, ROUTER_JSON_ARRAY_MARK))
        return false;
    bool is_marked = lua_toboolean(lua, -1);
    lua_pop(lua, 1);
    return is_marked;
}

static void write_table(const struct encoder *encoder, int depth)
{
    if (depth > encoder->settings->encode_depth_max || depth > ROUTER_JSON_DEPTH_MAX ||
        !lua_checkstack(encoder->lua, 8))
        luaL_error(encoder->lua, "Cannot serialise, excessive nesting (%d)", depth);
    bool is_marked = is_marked_array(encoder->lua);
    int length = is_marked ? (int)lua_objlen(encoder->lua, -1) : array_length(encoder);
    if (length == 0 && !is_marked) {
        write_object(encoder, depth);
        return;
    }
    base_builder_text(encoder->out, "[");
    for (int i = 0; i < length; i++) {
        if (i > 0)
            base_builder_text(encoder->out, ",");
        lua_rawgeti(encoder->lua, -1, i + 1);
        write_value(encoder, depth);
    }
    base_builder_text(encoder->out, "]");
}

/* Pops the value. */
static void write_value(const struct encoder *encoder, int depth)
{
    lua_State *lua = encoder->lua;
    int type = lua_type(lua, -1);
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    if (type == LUA_TSTRING)
        write_string(encoder, -1);
    else if (type == LUA_TNUMBER)
        write_number(encoder, -1);
    else if (type == LUA_TTABLE)
        write_table(encoder, depth + 1);
    else if (type == LUA_TBOOLEAN)
        base_builder_text(encoder->out, lua_toboolean(lua, -1) ? "true" : "false");
    else if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA)
        base_builder_text(encoder->out, "null");
    else
        refuse(lua, -1, "type not supported");
    lua_pop(lua, 1);
}

void router_json_encode(lua_State *lua, const struct router_json_settings *settings)
{
    struct encoder encoder = {lua, settings, router_lua_scratch(lua)};
    write_value(&encoder, 0);
    router_lua_push_scratch(lua);
}
