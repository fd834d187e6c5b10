/* Converts the result of a script to a reply, in RESP2 or RESP3. */
#include "router/resp/double.h"
#include "router/resp/version.h"
#include "router/script/script_int.h"

struct writer {
    lua_State *lua;
    struct base_builder *out;
    bool is_resp3;     /* The client's protocol. */
    bool has_booleans; /* The script has called redis.setresp(3). */
};

static void write_value(const struct writer *writer);

static void write_integer(struct base_builder *out, int64_t number)
{
    char text[20];
    size_t at = sizeof(text);
    uint64_t rest = number < 0 ? -(uint64_t)number : (uint64_t)number;
    do {
        text[--at] = (char)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (number < 0)
        text[--at] = '-';
    base_builder_append(out, base_bytes_of(text + at, sizeof(text) - at));
}

static void write_head(const struct writer *writer, uint8_t type, int64_t number)
{
    *base_builder_grow(writer->out, 1) = type;
    write_integer(writer->out, number);
    base_builder_text(writer->out, "\r\n");
}

static void write_body(const struct writer *writer, struct base_bytes bytes)
{
    router_lua_append(writer->lua, writer->out, bytes);
    base_builder_text(writer->out, "\r\n");
}

static void write_bulk(const struct writer *writer, struct base_bytes bytes)
{
    write_head(writer, '$', (int64_t)bytes.size);
    write_body(writer, bytes);
}

/* Line ends in the text become blanks. */
static void write_line(const struct writer *writer, uint8_t type, struct base_bytes text)
{
    if (type == '$')
        write_head(writer, type, (int64_t)text.size);
    else
        *base_builder_grow(writer->out, 1) = type;
    size_t begin = writer->out->size;
    write_body(writer, text);
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\r' || text.data[i] == '\n')
            writer->out->data[begin + i] = ' ';
    }
}

static void write_null(const struct writer *writer)
{
    base_builder_text(writer->out, writer->is_resp3 ? "_\r\n" : "$-1\r\n");
}

static void write_boolean(const struct writer *writer, bool value)
{
    if (writer->has_booleans && writer->is_resp3)
        base_builder_text(writer->out, value ? "#t\r\n" : "#f\r\n");
    else if (writer->has_booleans || value)
        write_head(writer, ':', value);
    else
        write_null(writer);
}

static void write_error(const struct writer *writer, const char *text)
{
    size_t size = strlen(text);
    router_lua_spend(writer->lua, size / 8);
    while (size > 0 && (text[size - 1] == '\r' || text[size - 1] == '\n'))
        size--;
    write_line(writer, '-', base_bytes_of(text, size));
}

static void write_double(const struct writer *writer, lua_Number number)
{
    char text[ROUTER_DOUBLE_SIZE];
    bool is_early = router_version_is_early(router_vm_of(writer->lua)->scripts->version);
    write_line(writer, writer->is_resp3 ? ',' : '$', router_double_text(number, is_early, text));
}

/* Pushes a field only if it has this type. */
static bool push_field(lua_State *lua, int table, const char *name, int type)
{
    lua_pushstring(lua, name);
    lua_rawget(lua, table);
    if (lua_type(lua, -1) == type)
        return true;
    lua_pop(lua, 1);
    return false;
}

/* Pushes the inner table, the format and the text, if the table describes a verbatim string. */
static bool push_verbatim(lua_State *lua, int table)
{
    if (push_field(lua, table, "verbatim_string", LUA_TTABLE) &&
        push_field(lua, table + 1, "format", LUA_TSTRING) &&
        push_field(lua, table + 1, "string", LUA_TSTRING))
        return true;
    lua_settop(lua, table);
    return false;
}

static void write_verbatim(const struct writer *writer, const char *format, struct base_bytes text)
{
    if (!writer->is_resp3) {
        write_bulk(writer, text);
        return;
    }
    write_head(writer, '=', (int64_t)text.size + 4);
    base_builder_format(writer->out, "%-3.3s:", format);
    write_body(writer, text);
}

static void write_map_or_set(const struct writer *writer, bool is_map)
{
    lua_State *lua = writer->lua;
    int64_t count = 0, width = is_map ? 2 : 1;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
        count++;
    }
    if (writer->is_resp3)
        write_head(writer, is_map ? '%' : '~', count);
    else
        write_head(writer, '*', count * width);
    for (lua_pushnil(lua); lua_next(lua, -2); count--) {
        lua_pushvalue(lua, -2);
        write_value(writer);
        if (is_map)
            write_value(writer);
        else
            lua_pop(lua, 1);
    }
    /* A weak table may have lost entries since they were counted. */
    for (int64_t i = 0; i < count * width; i++)
        write_null(writer);
}

static void write_array(const struct writer *writer)
{
    lua_State *lua = writer->lua;
    int count = 0;
    for (lua_rawgeti(lua, -1, 1); !lua_isnil(lua, -1); lua_rawgeti(lua, -1, count + 1)) {
        lua_pop(lua, 1);
        router_lua_spend(lua, 2);
        count++;
    }
    lua_pop(lua, 1);
    write_head(writer, '*', count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(lua, -1, i);
        write_value(writer);
    }
}

static void write_table(const struct writer *writer, int table)
{
    lua_State *lua = writer->lua;
    if (push_field(lua, table, "err", LUA_TSTRING))
        write_error(writer, lua_tostring(lua, -1));
    else if (push_field(lua, table, "ok", LUA_TSTRING))
        write_line(writer, '+', base_bytes_text(lua_tostring(lua, -1)));
    else if (push_field(lua, table, "double", LUA_TNUMBER))
        write_double(writer, lua_tonumber(lua, -1));
    else if (push_field(lua, table, "big_number", LUA_TSTRING))
        write_line(writer, writer->is_resp3 ? '(' : '$', router_lua_check_bytes(lua, -1));
    else if (push_verbatim(lua, table))
        write_verbatim(writer, lua_tostring(lua, -2), router_lua_check_bytes(lua, -1));
    else if (push_field(lua, table, "map", LUA_TTABLE))
        write_map_or_set(writer, true /* is_map */);
    else if (push_field(lua, table, "set", LUA_TTABLE))
        write_map_or_set(writer, false /* is_map */);
    else
        write_array(writer);
}

/* Pops the value. The 8000 slots of Lua's stack bound the recursion. */
static void write_value(const struct writer *writer)
{
    lua_State *lua = writer->lua;
    int index = lua_gettop(lua), type = lua_type(lua, index);
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    if (!lua_checkstack(lua, 4))
        write_error(writer, "ERR reached lua stack limit");
    else if (type == LUA_TSTRING)
        write_bulk(writer, router_lua_check_bytes(lua, index));
    else if (type == LUA_TNUMBER)
        write_head(writer, ':', router_lua_integer_of(lua_tonumber(lua, index)));
    else if (type == LUA_TBOOLEAN)
        write_boolean(writer, lua_toboolean(lua, index));
    else if (type == LUA_TTABLE)
        write_table(writer, index);
    else
        write_null(writer);
    lua_settop(lua, index - 1);
}

void router_lua_write_reply(lua_State *lua)
{
    struct router_vm *vm = router_vm_of(lua);
    struct writer writer = {lua, &vm->out, vm->run->input.protocol == 3, vm->run->protocol == 3};
    write_value(&writer);
}
