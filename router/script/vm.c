/* The pool of interpreters. */
#include <utlist.h>

#include "router/script/script_int.h"

enum {
    SPARE_MAX = 256,
    /* Past this size it is cheaper to start Lua again than to collect. */
    COLLECTED_SIZE_MAX = 4 * ROUTER_VM_ALLOWANCE,
};

static struct router_vm *vm_new(struct router_scripts *scripts, void (*body)(void *vm))
{
    struct router_vm *vm = base_alloc(scripts->allocator, sizeof(*vm));
    *vm = (struct router_vm){
        .scripts = scripts,
        .fiber = router_fiber_new(scripts->allocator, body, vm),
        .heap = {router_vm_resize, vm},
    };
    vm->out = vm->scratch = base_builder_empty(&vm->heap);
    if (vm->fiber != NULL)
        return vm;
    base_free(scripts->allocator, vm, sizeof(*vm));
    return NULL;
}

static void vm_free(struct router_vm *vm)
{
    base_builder_fini(&vm->out);
    router_vm_wipe(vm);
    router_fiber_free(vm->fiber);
    base_free(vm->scripts->allocator, vm, sizeof(*vm));
}

static struct router_vm *take_spare(struct router_scripts *scripts)
{
    struct router_vm *vm = scripts->spare;
    scripts->spare = vm->next;
    scripts->spare_count--;
    return vm;
}

struct router_vm *router_vm_take(struct router_script_run *run, void (*body)(void *vm))
{
    struct router_scripts *scripts = run->script->scripts;
    struct router_vm *vm = scripts->spare != NULL ? take_spare(scripts) : vm_new(scripts, body);
    if (vm == NULL)
        return NULL;
    if (vm->version_changes != scripts->version_changes) /* Its table `redis` is read-only. */
        router_vm_wipe(vm);
    vm->version_changes = scripts->version_changes;
    DL_APPEND(scripts->busy, vm);
    vm->run = run;
    vm->json = router_json_defaults();
    if (vm->lua == NULL) {
        vm->lua = lua_newstate(router_vm_resize, vm);
        vm->is_registering = false;
        lua_gc(vm->lua, LUA_GCSTOP, 0);
        router_lua_check_interning(vm->lua);
        router_lua_open_sandbox(vm->lua);
        lua_gc(vm->lua, LUA_GCRESTART, 0);
    }
    if (vm->thread == NULL) {
        vm->thread = lua_newthread(vm->lua);
        lua_rawseti(vm->lua, LUA_REGISTRYINDEX, ROUTER_VM_THREAD);
        router_fiber_rewind(vm->fiber);
    }
    router_lua_switch_thread(vm->thread);
    return vm;
}

static void collect_all(lua_State *lua)
{
    lua_rawgeti(lua, LUA_REGISTRYINDEX, ROUTER_VM_GLOBALS);
    router_lua_set_text(lua, "KEYS", "");
    router_lua_set_text(lua, "ARGV", "");
    lua_pop(lua, 1);
    lua_gc(lua, LUA_GCCOLLECT, 0);
}

void router_vm_clean(struct router_vm *vm)
{
    enum router_script_state state = vm->run->step.state;
    if (state == ROUTER_SCRIPT_FAILED || vm->heap_size > COLLECTED_SIZE_MAX) {
        router_vm_wipe(vm);
        return;
    }
    if (state != ROUTER_SCRIPT_ENDED) {
        vm->thread = vm->current = NULL;
        lua_pushboolean(vm->lua, false);
        lua_rawseti(vm->lua, LUA_REGISTRYINDEX, ROUTER_VM_THREAD);
    }
    base_builder_clear(&vm->scratch);
    if (vm->heap_size > ROUTER_VM_ALLOWANCE)
        collect_all(vm->lua);
    if (vm->heap_size > ROUTER_VM_ALLOWANCE)
        router_vm_wipe(vm);
}

void router_vm_give_back(struct router_vm *vm)
{
    struct router_scripts *scripts = vm->scripts;
    DL_DELETE(scripts->busy, vm);
    if (scripts->spare_count == SPARE_MAX || vm->lua == NULL) {
        vm_free(vm);
        return;
    }
    router_fiber_shrink(vm->fiber);
    base_builder_clear(&vm->out);
    vm->run = NULL;
    LL_PREPEND(scripts->spare, vm);
    scripts->spare_count++;
}

void router_vm_free_spares(struct router_scripts *scripts)
{
    while (scripts->spare != NULL)
        vm_free(take_spare(scripts));
}
