/* The table `redis`. */
#include <math.h>
#include <sha1.h>

#include "router/resp/double.h"
#include "router/script/script_int.h"

enum { COMMAND_UNITS = 100 }; /* The caller's work for a command counts towards the slice. */
enum { LOG_DEBUG, LOG_VERBOSE, LOG_NOTICE, LOG_WARNING };
enum { REPL_NONE, REPL_AOF, REPL_REPLICA, REPL_ALL };

static int return_error(lua_State *lua, const char *text)
{
    router_lua_push_error(lua, text);
    return 1;
}

static int raise_error(lua_State *lua, const char *text)
{
    router_lua_push_error(lua, text);
    return lua_error(lua);
}

static struct base_bytes *args_in(const struct base_builder *out)
{
    return (void *)out->data;
}

/* Whether all versions give the number the same text. */
static bool is_plain(lua_Number number)
{
    return !signbit(number) && number <= UINT32_MAX && number == (uint32_t)number;
}

/* The text may become a key or a member, so each byte must be that of Redis. */
static struct base_bytes word_of(lua_State *lua, lua_Number number, char text[ROUTER_DOUBLE_SIZE])
{
    bool is_short = router_vm_of(lua)->run->input.passes_short_numbers;
    if (isnan(number))
        return base_bytes_text(signbit(number) ? "-nan" : "nan");
    return router_double_text(is_short && number == 0 ? 0 : number, !is_short, text);
}

/* Writes an array of the arguments to `out`, and their bytes behind it. They are copied, because
 * the memory limit may wipe Lua's heap while the caller reads them. Returns an error, or NULL. */
static const char *copy_args(lua_State *lua, struct base_builder *out)
{
    int count = lua_gettop(lua);
    if (count == 0)
        return "ERR Please specify at least one argument for this redis lib call";
    size_t offset = (size_t)count * sizeof(struct base_bytes);
    base_builder_clear(out);
    base_builder_grow(out, offset);
    for (int i = 1; i <= count; i++) {
        size_t begin = out->size;
        char text[ROUTER_DOUBLE_SIZE];
        if (lua_type(lua, i) == LUA_TSTRING) {
            router_lua_append(lua, out, router_lua_check_bytes(lua, i));
        } else if (lua_type(lua, i) == LUA_TNUMBER) {
            router_lua_append(lua, out, word_of(lua, lua_tonumber(lua, i), text));
            router_lua_spend(lua, ROUTER_LUA_NUMBER_UNITS);
        } else {
            return "ERR Lua redis lib command arguments must be strings or integers";
        }
        args_in(out)[i - 1].size = out->size - begin;
    }
    for (int i = 0; i < count; i++) {
        args_in(out)[i].data = out->data + offset;
        offset += args_in(out)[i].size;
    }
    return NULL;
}

/* Pushes the command's result. False: the result is an error. */
static bool run_command(lua_State *lua)
{
    struct router_vm *vm = router_vm_of(lua);
    router_lua_spend(lua, COMMAND_UNITS);
    const char *error = copy_args(lua, &vm->out);
    if (error != NULL) {
        router_lua_push_error(lua, error);
        return false;
    }
    struct router_script_step step = {
        .state = ROUTER_SCRIPT_CALLS,
        .args = args_in(&vm->out),
        .arg_count = (size_t)lua_gettop(lua),
        .protocol = vm->run->protocol,
    };
    for (int i = lua_gettop(lua); i > 0; i--)
        step.has_number |= lua_type(lua, i) == LUA_TNUMBER && !is_plain(lua_tonumber(lua, i));
    lua_settop(lua, 0);
    router_vm_stop(vm, step);

    /* The reply is borrowed for one step, and its conversion may take several. */
    struct base_builder *reply = router_lua_scratch(lua);
    base_builder_append(reply, vm->run->reply);
    base_builder_clear(&vm->out);
    router_lua_push_reply(lua, base_builder_bytes(reply));
    bool is_ok = reply->data[0] != '-';
    base_builder_clear(reply);
    return is_ok;
}

static int call(lua_State *lua)
{
    return run_command(lua) ? 1 : lua_error(lua);
}

static int protected_call(lua_State *lua)
{
    run_command(lua);
    return 1;
}

static int return_true(lua_State *lua)
{
    lua_pushboolean(lua, true);
    return 1;
}

static int return_false(lua_State *lua)
{
    lua_pushboolean(lua, false);
    return 1;
}

static int return_nothing(lua_State *lua)
{
    (void)lua;
    return 0;
}

static int check_command(lua_State *lua)
{
    struct router_vm *vm = router_vm_of(lua);
    const struct router_scripts_config *config = &vm->scripts->config;
    const char *error = copy_args(lua, &vm->out);
    if (error != NULL)
        return raise_error(lua, error);
    if (config->is_command != NULL &&
        !config->is_command(args_in(&vm->out), (size_t)lua_gettop(lua)))
        return raise_error(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
    const struct router_script_input *input = &vm->run->input;
    lua_pushboolean(lua, input->allows == NULL || input->allows(input->context, args_in(&vm->out),
                                                                (size_t)lua_gettop(lua)));
    return 1;
}

static int error_reply(lua_State *lua)
{
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
        return return_error(lua, "ERR wrong number or type of arguments");
    const char *text = lua_tostring(lua, 1);
    return return_error(lua, text[0] == '-' ? text + 1 : text);
}

static int status_reply(lua_State *lua)
{
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
        return return_error(lua, "ERR wrong number or type of arguments");
    lua_createtable(lua, 0, 1);
    lua_insert(lua, 1);
    lua_setfield(lua, 1, "ok");
    return 1;
}

static int sha1_hex(lua_State *lua)
{
    enum { PIECE_SIZE = 4096 };
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR wrong number of arguments");
    size_t size;
    const uint8_t *data = (const uint8_t *)lua_tolstring(lua, 1, &size);
    SHA1_CTX hash;
    SHA1Init(&hash);
    for (size_t at = 0; at < size; at += PIECE_SIZE) {
        size_t piece_size = size - at < PIECE_SIZE ? size - at : PIECE_SIZE;
        SHA1Update(&hash, data + at, piece_size);
        router_lua_spend(lua, ROUTER_LUA_NUMBER_UNITS + piece_size / 4);
    }
    char hex[SHA1_DIGEST_STRING_LENGTH];
    lua_pushstring(lua, SHA1End(&hash, hex));
    return 1;
}

static bool is_first_within(lua_State *lua, int min, int max)
{
    int64_t number = router_lua_integer_of(lua_tonumber(lua, 1));
    return number >= min && number <= max;
}

static int drop_log_line(lua_State *lua)
{
    if (lua_gettop(lua) < 2)
        return raise_error(lua, "ERR redis.log() requires two arguments or more.");
    if (!lua_isnumber(lua, 1))
        return raise_error(lua, "ERR First argument must be a number (log level).");
    if (!is_first_within(lua, LOG_DEBUG, LOG_WARNING))
        return raise_error(lua, "ERR Invalid debug level.");
    return 0;
}

static int set_protocol(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR redis.setresp() requires one argument.");
    if (!is_first_within(lua, 2, 3))
        return raise_error(lua, "ERR RESP version must be 2 or 3.");
    router_vm_of(lua)->run->protocol = (unsigned)lua_tonumber(lua, 1);
    return 0;
}

/* Has no effect: every write is replicated. */
static int set_replication(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR redis.set_repl() requires two arguments.");
    if (!is_first_within(lua, REPL_NONE, REPL_ALL))
        return raise_error(
            lua,
            "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    return 0;
}

/* "7.0.15" as 0x07000f */
static lua_Integer version_number(const char *version)
{
    lua_Integer number = 0, part = 0;
    for (; *version != '\0'; version++) {
        if (*version == '.')
            number = (number + part) * 256;
        part = *version == '.' ? 0 : part * 10 + (*version - '0');
    }
    return number + part;
}

void router_lua_open_redis(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"acl_check_cmd", check_command},
        {"breakpoint", return_false},
        {"call", call},
        {"debug", return_nothing},
        {"error_reply", error_reply},
        {"log", drop_log_line},
        {"pcall", protected_call},
        {"replicate_commands", return_true},
        {"set_repl", set_replication},
        {"setresp", set_protocol},
        {"sha1hex", sha1_hex},
        {"status_reply", status_reply},
        {0},
    };
    static const struct {
        char name[20];
        int value;
    } constants[] = {
        {"LOG_DEBUG", LOG_DEBUG},     {"LOG_VERBOSE", LOG_VERBOSE},   {"LOG_NOTICE", LOG_NOTICE},
        {"LOG_WARNING", LOG_WARNING}, {"REPL_NONE", REPL_NONE},       {"REPL_AOF", REPL_AOF},
        {"REPL_SLAVE", REPL_REPLICA}, {"REPL_REPLICA", REPL_REPLICA}, {"REPL_ALL", REPL_ALL},
    };
    luaL_register(lua, NULL, functions);
    for (size_t i = 0; i < sizeof(constants) / sizeof(constants[0]); i++) {
        lua_pushinteger(lua, constants[i].value);
        lua_setfield(lua, -2, constants[i].name);
    }
    const char *version = router_vm_of(lua)->scripts->version;
    router_lua_set_text(lua, "REDIS_VERSION", version);
    lua_pushinteger(lua, version_number(version));
    lua_setfield(lua, -2, "REDIS_VERSION_NUM");
}
