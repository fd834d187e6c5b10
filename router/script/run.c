/* A run: calls its script on the interpreter's fiber, and turns each stop into a step. */
#include "lib/base/assert.h"
#include "router/script/script_int.h"

/* Pushes the text of the error value at index 1. */
static void push_error_text(lua_State *lua)
{
    if (lua_istable(lua, 1)) {
        lua_pushliteral(lua, "err");
        lua_rawget(lua, 1);
        if (!lua_isstring(lua, -1))
            lua_pushliteral(lua, "ERR unknown error");
        return;
    }
    lua_pushliteral(lua, "ERR ");
    lua_getglobal(lua, "tostring");
    lua_pushvalue(lua, 1);
    lua_call(lua, 1, 1);
    lua_concat(lua, 2);
}

/* Pushes the name by which errors know the run's script or function. */
static const char *push_name(lua_State *lua)
{
    const struct router_script_run *run = router_vm_of(lua)->run;
    const struct router_function *function = run->input.function;
    if (function != NULL)
        lua_pushlstring(lua, (const char *)function->name.data, function->name.size);
    else
        lua_pushstring(lua, run->script->sha);
    return lua_tostring(lua, -1);
}

/* The handler of errors that the script does not catch. Adds the innermost place in Lua code. */
static int describe_error(lua_State *lua)
{
    push_error_text(lua);
    lua_Debug frame;
    for (int level = 1; lua_getstack(lua, level, &frame); level++) {
        lua_getinfo(lua, "Sl", &frame);
        if (strcmp(frame.what, "C") != 0) {
            const char *text = lua_tostring(lua, -1);
            lua_pushfstring(lua, "%s script: %s, on %s:%d.", text, push_name(lua), frame.source,
                            frame.currentline);
            break;
        }
    }
    return 1;
}

static void push_words(lua_State *lua, size_t begin, size_t end)
{
    const struct base_bytes *words = router_vm_of(lua)->run->input.words;
    lua_createtable(lua, (int)(end - begin), 0);
    for (size_t i = begin; i < end; i++) {
        router_lua_push_bytes(lua, words[i]);
        lua_rawseti(lua, -2, (int)(i - begin + 1));
    }
}

/* Pushes the keys, and the other arguments. */
static void push_arguments(lua_State *lua)
{
    const struct router_script_input *input = &router_vm_of(lua)->run->input;
    push_words(lua, 0, input->key_count);
    push_words(lua, input->key_count, input->word_count);
}

/* Pops the values of KEYS and ARGV. */
static void set_arguments(lua_State *lua)
{
    lua_rawgeti(lua, LUA_REGISTRYINDEX, ROUTER_VM_GLOBALS);
    lua_insert(lua, -3);
    lua_setfield(lua, -3, "ARGV");
    lua_setfield(lua, -2, "KEYS");
    lua_pop(lua, 1);
}

/* These two pop the compiled text, push its result or its error, and return Lua's status. */
static int call_script(lua_State *lua)
{
    push_arguments(lua);
    set_arguments(lua);
    return lua_pcall(lua, 0, 1, 1 /* handler */);
}

static int call_library(struct router_vm *vm)
{
    lua_State *lua = vm->thread;
    lua_pushnil(lua);
    lua_pushnil(lua);
    set_arguments(lua);
    int status = router_vm_register(vm);
    if (status != 0 || vm->run->input.function == NULL)
        return status;
    push_arguments(lua);
    return lua_pcall(lua, 2, 1, 1 /* handler */);
}

/* Pushes the script's function, or an error. Returns Lua's status. Runs can share the function,
 * because it has no upvalues and nothing can change its environment. */
static int push_function(struct router_vm *vm, const struct router_script *script)
{
    int slot = (int)(script->serial % ROUTER_VM_LOADED_MAX);
    if (vm->loaded[slot] != script->serial) {
        int status = luaL_loadbuffer(vm->thread, (const char *)script->bytecode.data,
                                     script->bytecode.size, "@user_script");
        if (status != 0)
            return status;
        lua_rawseti(vm->thread, LUA_REGISTRYINDEX, ROUTER_VM_LOADED + slot);
        vm->loaded[slot] = script->serial;
    }
    lua_rawgeti(vm->thread, LUA_REGISTRYINDEX, ROUTER_VM_LOADED + slot);
    return 0;
}

/* Leaves the reply in vm->out. The error handler is the only value on the stack. */
static void run_script(struct router_vm *vm)
{
    lua_State *lua = vm->thread;
    struct router_script_run *run = vm->run;
    int status = push_function(vm, run->script);
    run->work = 0; /* Slices do not depend on whether the function was loaded already. */
    router_vm_set_registering(vm, false); /* A run may have been dropped in a top level. */
    if (status == 0)
        status = run->script->library != NULL ? call_library(vm) : call_script(lua);
    if (status != 0) {
        const char *text = lua_tostring(lua, -1);
        if (status != LUA_ERRRUN)
            lua_pushfstring(lua, "ERR Error running script %s, %s", push_name(lua), text);
        lua_createtable(lua, 0, 1);
        router_lua_set_text(lua, "err", lua_tostring(lua, -2));
    }
    base_builder_clear(&vm->out);
    router_lua_write_reply(lua);
    lua_settop(lua, 1);
}

/* The body of a fiber. */
static void serve_runs(void *context)
{
    struct router_vm *vm = context;
    lua_settop(vm->thread, 0);
    lua_pushcfunction(vm->thread, describe_error);
    for (;;) {
        run_script(vm);
        router_vm_stop(vm, (struct router_script_step){.state = ROUTER_SCRIPT_ENDED,
                                                       .reply = base_builder_bytes(&vm->out)});
    }
}

void router_vm_stop(struct router_vm *vm, struct router_script_step step)
{
    TORC_ASSERT(vm->is_running);
    vm->run->step = step;
    router_fiber_leave(vm->fiber);
}

struct router_script_run *router_script_run_new(struct router_script *script,
                                                const struct router_script_input *input)
{
    TORC_ASSERT(input->key_count <= input->word_count);
    TORC_ASSERT(input->protocol == 2 || input->protocol == 3);
    struct router_script_run *run = base_alloc(script->scripts->allocator, sizeof(*run));
    *run = (struct router_script_run){
        .script = script, .input = *input, .protocol = 2, .instruction_cost = 1};
    router_lua_seed(run, input->seed);
    return run;
}

static bool is_over(const struct router_script_run *run)
{
    return run->step.state == ROUTER_SCRIPT_ENDED || run->step.state == ROUTER_SCRIPT_FAILED;
}

struct router_script_step router_script_run_step(struct router_script_run *run,
                                                 struct base_bytes reply)
{
    if (is_over(run)) /* The memory limit also fails runs while they are stopped. */
        return run->step;
    if (run->vm == NULL)
        run->vm = router_vm_take(run, serve_runs);
    struct router_vm *vm = run->vm;
    if (vm == NULL) {
        run->step.state = ROUTER_SCRIPT_FAILED;
        run->step.reply = base_bytes_text("-OOM Too many scripts are running\r\n");
        return run->step;
    }
    run->reply = reply;
    run->is_collected = false;
    router_vm_resume(vm);
    if (run->step.state == ROUTER_SCRIPT_FAILED)
        base_builder_fini(&vm->out);
    if (is_over(run))
        router_vm_clean(vm);
    return run->step;
}

void router_script_run_free(struct router_script_run *run)
{
    if (run == NULL)
        return;
    if (run->vm != NULL) {
        if (!is_over(run))
            router_vm_clean(run->vm);
        router_vm_give_back(run->vm);
    }
    base_free(run->script->scripts->allocator, run, sizeof(*run));
}
