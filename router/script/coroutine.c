/* The script's own coroutines. The engine has to know which one runs, to interrupt it. */
#include "router/script/script_int.h"

/* NULL: the coroutine can be resumed. */
static const char *blocking_status(lua_State *lua, lua_State *thread)
{
    lua_Debug frame;
    if (thread == lua)
        return "running";
    if (lua_status(thread) == LUA_YIELD)
        return NULL;
    if (lua_status(thread) != 0)
        return "dead";
    if (lua_getstack(thread, 0, &frame))
        return "normal";
    return lua_gettop(thread) == 0 ? "dead" : NULL;
}

/* Replaces `count` arguments by the coroutine's results. False: by an error. */
static bool transfer(lua_State *lua, lua_State *thread, int count)
{
    const char *blocking = blocking_status(lua, thread);
    if (blocking != NULL) {
        lua_pop(lua, count);
        lua_pushfstring(lua, "cannot resume %s coroutine", blocking);
        return false;
    }
    router_lua_spend_period(lua); /* A switch restarts the count of the hook. */
    if (!lua_checkstack(thread, count))
        luaL_error(lua, "too many arguments to resume");
    lua_xmove(lua, thread, count);
    lua_setlevel(lua, thread);
    router_lua_switch_thread(thread);
    int status = lua_resume(thread, count);
    router_lua_switch_thread(lua);

    bool is_ok = status == 0 || status == LUA_YIELD;
    int result_count = is_ok ? lua_gettop(thread) : 1;
    if (!lua_checkstack(lua, result_count + 1))
        luaL_error(lua, "too many results to resume");
    lua_xmove(thread, lua, result_count);
    router_lua_spend(lua, (size_t)count + (size_t)result_count);
    return is_ok;
}

static int resume(lua_State *lua)
{
    luaL_argcheck(lua, lua_isthread(lua, 1), 1, "coroutine expected");
    lua_pushboolean(lua, transfer(lua, lua_tothread(lua, 1), lua_gettop(lua) - 1));
    lua_replace(lua, 1);
    return lua_gettop(lua);
}

static int resume_wrapped(lua_State *lua)
{
    if (transfer(lua, lua_tothread(lua, lua_upvalueindex(1)), lua_gettop(lua)))
        return lua_gettop(lua);
    if (lua_isstring(lua, 1)) {
        luaL_where(lua, 1);
        lua_pushvalue(lua, 1);
        lua_concat(lua, 2);
    }
    return lua_error(lua);
}

static int wrap(lua_State *lua)
{
    router_lua_call_original(lua);
    lua_getupvalue(lua, -1, 1); /* The new coroutine. */
    lua_pushcclosure(lua, resume_wrapped, 1);
    return 1;
}

/* The run's thread has to look like the main thread. */
static int running(lua_State *lua)
{
    if (lua == router_vm_of(lua)->thread)
        lua_pushnil(lua);
    else
        lua_pushthread(lua);
    return 1;
}

void router_lua_open_coroutine(lua_State *lua)
{
    const luaL_Reg functions[] = {{"resume", resume}, {"running", running}, {"wrap", wrap}, {0}};
    router_lua_replace(lua, functions);
}
