/*
 * Keeps the runs within memory_max.
 *
 * Lua 5.1 cannot collect garbage inside an allocation. So an allocation may pass the limit, and the
 * limit is enforced before the next instruction. A failed run is never resumed, so pcall cannot
 * catch the failure.
 */
#include "lib/base/assert.h"
#include "router/script/script_int.h"

enum {
    /* A heap may be full of garbage when one instruction needs a buffer and a result. */
    OVERDRAFT_FACTOR = 3,
    /* A heap has to grow by this part between checks, or a run near the limit would only collect. */
    GROWTH_DIVISOR = 8,
};

static void fail(struct router_vm *vm)
{
    struct router_script_step step = {
        .state = ROUTER_SCRIPT_FAILED,
        .reply = base_bytes_text("-OOM Script used more memory than is allowed for scripts\r\n"),
    };
    if (vm->is_running) {
        router_vm_stop(vm, step);
        TORC_ASSERT(false);
    }
    if (vm->run->step.state != ROUTER_SCRIPT_CALLS) /* Else the caller may read the arguments. */
        base_builder_fini(&vm->out);
    vm->run->step = step;
    router_vm_wipe(vm);
}

void router_vm_check_block(struct router_vm *vm, size_t size)
{
    size_t max = vm->scripts->config.memory_max;
    if (max < ROUTER_VM_ALLOWANCE)
        max = ROUTER_VM_ALLOWANCE;
    if (size > max || (vm->heap_size + size) / OVERDRAFT_FACTOR > max)
        fail(vm);
    if (vm->run->checked_size > vm->heap_size)
        vm->run->checked_size = vm->heap_size;
}

static bool is_full(const struct router_scripts *scripts)
{
    return scripts->charged_size > scripts->config.memory_max;
}

bool router_vm_is_over_limit(const struct router_vm *vm)
{
    return is_full(vm->scripts) && vm->heap_size > ROUTER_VM_ALLOWANCE &&
           vm->heap_size > vm->run->checked_size + vm->run->checked_size / GROWTH_DIVISOR;
}

static bool is_candidate(const struct router_vm *vm)
{
    return vm->heap_size > ROUTER_VM_ALLOWANCE && vm->lua != NULL &&
           vm->run->step.state != ROUTER_SCRIPT_ENDED;
}

static struct router_vm *find_largest(const struct router_scripts *scripts)
{
    struct router_vm *largest = NULL;
    for (struct router_vm *vm = scripts->busy; vm != NULL; vm = vm->next) {
        if (is_candidate(vm) && (largest == NULL || vm->heap_size > largest->heap_size))
            largest = vm;
    }
    return largest;
}

void router_vm_enforce_limit(struct router_vm *vm)
{
    struct router_scripts *scripts = vm->scripts;
    /* Far past the limit the run must not yield, or the overdrafts of many runs would add up. */
    if (scripts->charged_size - scripts->config.memory_max > scripts->config.memory_max / 2)
        lua_gc(vm->current, LUA_GCCOLLECT, 0);
    else
        router_lua_collect(vm->current);
    vm->run->checked_size = vm->heap_size;
    for (struct router_vm *other = scripts->busy; other != NULL && is_full(scripts);
         other = other->next) {
        if (other != vm && is_candidate(other) && !other->run->is_collected) {
            lua_gc(other->lua, LUA_GCCOLLECT, 0);
            other->run->is_collected = true;
            other->run->checked_size = other->heap_size;
        }
    }
    while (is_full(scripts)) {
        struct router_vm *largest = find_largest(scripts);
        if (largest == NULL)
            break;
        fail(largest);
    }
}
