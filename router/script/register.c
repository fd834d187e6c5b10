/*
 * The top level of a library of functions, and redis.register_function.
 *
 * The top level runs once when the library is loaded, which lists its functions. It runs again at the
 * start of each call, which picks one of them. So a call leaves nothing in the library's variables.
 */
#include "lib/base/word.h"
#include "router/script/script_int.h"

enum { FUNCTIONS_MAX = 1024 };

/* The places of a function's parts on the stack. */
enum { NAME = 1, CALLBACK, DESCRIPTION, FLAGS };

const char *router_function_flag_name(unsigned index)
{
    static const char names[ROUTER_FUNCTION_FLAG_COUNT][22] = {
        "no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"};
    return names[index];
}

static void require(lua_State *lua, bool holds, const char *error)
{
    if (holds)
        return;
    router_lua_push_error(lua, error);
    lua_error(lua);
}

static void named_part_place(lua_State *lua)
{
    require(lua, lua_isstring(lua, -2),
            "ERR named argument key given to redis.register_function is not a string");
    struct base_bytes key = router_lua_check_bytes(lua, -2);
    if (base_word_is(key, "function_name")) {
        require(lua, lua_isstring(lua, -1),
                "ERR function_name argument given to redis.register_function must be a string");
        lua_replace(lua, NAME);
    } else if (base_word_is(key, "callback")) {
        require(lua, lua_isfunction(lua, -1),
                "ERR callback argument given to redis.register_function must be a function");
        lua_replace(lua, CALLBACK);
    } else if (base_word_is(key, "description")) {
        require(lua, lua_isstring(lua, -1),
                "ERR description argument given to redis.register_function must be a string");
        lua_replace(lua, DESCRIPTION);
    } else {
        require(lua, base_word_is(key, "flags"),
                "ERR unknown argument given to redis.register_function");
        require(lua, lua_istable(lua, -1),
                "ERR flags argument to redis.register_function must be a table representing "
                "function flags");
        lua_replace(lua, FLAGS);
    }
}

/* Puts the arguments into their places, in whichever form they came. A missing part is nil. */
static void parts_place(lua_State *lua)
{
    int count = lua_gettop(lua);
    require(lua, count == 1 || count == 2,
            "ERR wrong number of arguments to redis.register_function");
    lua_settop(lua, FLAGS + 1);
    if (count == 2) {
        require(lua, lua_isstring(lua, NAME),
                "ERR first argument to redis.register_function must be a string");
        require(lua, lua_isfunction(lua, CALLBACK),
                "ERR second argument to redis.register_function must be a function");
        return;
    }
    require(lua, lua_istable(lua, 1),
            "ERR calling redis.register_function with a single argument is only applicable to Lua "
            "table (representing named arguments).");
    lua_pushvalue(lua, 1);
    lua_replace(lua, FLAGS + 1);
    lua_pushnil(lua);
    lua_replace(lua, NAME);
    for (lua_pushnil(lua); lua_next(lua, FLAGS + 1) != 0;) {
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
        named_part_place(lua);
    }
    require(lua, !lua_isnil(lua, NAME),
            "ERR redis.register_function must get a function name argument");
    require(lua, !lua_isnil(lua, CALLBACK),
            "ERR redis.register_function must get a callback argument");
}

static unsigned flags_read(lua_State *lua)
{
    unsigned flags = 0;
    for (int i = 1; !lua_isnil(lua, FLAGS); i++) {
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
        lua_rawgeti(lua, FLAGS, i);
        if (lua_isnil(lua, -1))
            break;
        unsigned index = lua_isstring(lua, -1) ? 0 : ROUTER_FUNCTION_FLAG_COUNT;
        while (index < ROUTER_FUNCTION_FLAG_COUNT &&
               !base_word_is(router_lua_check_bytes(lua, -1), router_function_flag_name(index)))
            index++;
        require(lua, index < ROUTER_FUNCTION_FLAG_COUNT, "ERR unknown flag given");
        flags |= 1U << index;
        lua_pop(lua, 1);
    }
    return flags;
}

static void function_list(lua_State *lua, struct router_script *script)
{
    const struct base_allocator *allocator = script->scripts->allocator;
    struct router_library *library = script->library;
    struct router_function function = {.library = script,
                                       .name = base_builder_empty(allocator),
                                       .description = base_builder_empty(allocator),
                                       .has_description = !lua_isnil(lua, DESCRIPTION),
                                       .flags = flags_read(lua)};
    struct base_bytes name = router_lua_check_bytes(lua, NAME);
    struct base_bytes description =
        function.has_description ? router_lua_check_bytes(lua, DESCRIPTION) : base_bytes_text("");
    router_lua_spend(lua, name.size + description.size + library->function_count);
    require(lua, router_library_name_is_valid(name), ROUTER_LIBRARY_BAD_NAME);
    for (size_t i = 0; i < library->function_count; i++)
        require(lua, !router_function_is_called(&library->functions[i], name),
                "ERR Function already exists in the library");
    require(lua, library->function_count < FUNCTIONS_MAX,
            "ERR a library may have at most 1024 functions");
    base_builder_append(&function.name, name);
    base_builder_append(&function.description, description);
    library->functions =
        base_array_reserve(allocator, library->functions, &library->function_capacity,
                           library->function_count + 1, sizeof(function));
    library->functions[library->function_count++] = function;
}

static int register_function(lua_State *lua)
{
    const struct router_vm *vm = router_vm_of(lua);
    const struct router_function *wanted = vm->run->input.function;
    require(lua, vm->is_registering,
            "ERR redis.register_function can only be called on FUNCTION LOAD command");
    parts_place(lua);
    if (wanted == NULL) {
        function_list(lua, vm->run->script);
    } else if (base_bytes_equal(router_lua_check_bytes(lua, NAME),
                                base_builder_bytes(&wanted->name))) {
        lua_pushvalue(lua, CALLBACK);
        lua_rawseti(lua, LUA_REGISTRYINDEX, ROUTER_VM_CALLBACK);
    }
    return 0;
}

static void open_redis(lua_State *lua)
{
    static const char shared[][18] = {
        "log",         "LOG_DEBUG",     "LOG_VERBOSE",      "LOG_NOTICE",
        "LOG_WARNING", "REDIS_VERSION", "REDIS_VERSION_NUM"};
    lua_pushcfunction(lua, register_function);
    lua_setfield(lua, -2, "register_function");
    lua_getglobal(lua, "redis");
    for (size_t i = 0; i < sizeof(shared) / sizeof(shared[0]); i++) {
        lua_getfield(lua, -1, shared[i]);
        lua_setfield(lua, -3, shared[i]);
    }
    lua_pop(lua, 1);
}

void router_vm_set_registering(struct router_vm *vm, bool is_registering)
{
    lua_State *lua = vm->thread;
    if (vm->is_registering == is_registering)
        return;
    vm->is_registering = is_registering;
    lua_getmetatable(lua, LUA_GLOBALSINDEX);
    lua_rawgeti(lua, LUA_REGISTRYINDEX,
                is_registering ? ROUTER_VM_LIBRARY_GLOBALS : ROUTER_VM_GLOBALS);
    lua_setfield(lua, -2, "__index");
    lua_pop(lua, 1);
}

/* Pushes the text of the error value on top of the stack. */
static void error_describe(lua_State *lua)
{
    bool has_code = lua_istable(lua, -1);
    if (has_code) {
        lua_pushliteral(lua, "err");
        lua_rawget(lua, -2);
    }
    lua_pushfstring(lua, "ERR Error registering functions: %s%s", has_code ? "" : "ERR ",
                    lua_isstring(lua, -1) ? lua_tostring(lua, -1) : "unknown error");
}

static void callback_clear(lua_State *lua)
{
    lua_pushboolean(lua, false);
    lua_rawseti(lua, LUA_REGISTRYINDEX, ROUTER_VM_CALLBACK);
}

int router_vm_register(struct router_vm *vm)
{
    lua_State *lua = vm->thread;
    lua_rawgeti(lua, LUA_REGISTRYINDEX, ROUTER_VM_LIBRARY_GLOBALS);
    if (lua_isnil(lua, -1)) /* Most interpreters never need them. */
        router_lua_open_library_globals(lua, open_redis);
    lua_pop(lua, 1);
    callback_clear(lua); /* A dropped run may have left one. */
    router_vm_set_registering(vm, true);
    int status = lua_pcall(lua, 0, 0, 0 /* handler */);
    router_vm_set_registering(vm, false);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, ROUTER_VM_CALLBACK);
    callback_clear(lua);
    if (status == 0)
        return 0;
    lua_pop(lua, 1);
    error_describe(lua);
    return LUA_ERRRUN;
}
