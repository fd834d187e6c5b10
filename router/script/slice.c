/* Counts the work of a run, and stops the run after each slice. */
#include "router/script/script_int.h"

enum {
    SLICE_UNITS = 10000,
    SLICE_US = 250,
    HOOK_UNITS = 100,
    BLOCK_UNITS = 6,
    COLLECTOR_STEP_UNITS = 200,
    /* One instruction can compare, join or parse whole strings, and the hook cannot see that. So
     * each instruction costs a unit more for this many bytes of the run's largest string. */
    STRING_SIZE_PER_UNIT = 32 * 1024,
    TABLE_NODE_SIZE = 40,
};

/* Returns the time since the last reading, or 0 if there is no clock. */
static uint64_t read_clock(struct router_vm *vm)
{
    uint64_t last_us = vm->run->clock_us;
    if (vm->scripts->config.now_us != NULL)
        vm->run->clock_us = vm->scripts->config.now_us();
    return vm->run->clock_us - last_us;
}

static void time_count(struct router_vm *vm)
{
    uint64_t passed_us = read_clock(vm);
    vm->run->busy_us += passed_us;
    vm->run->total_us += passed_us;
}

/* Other runs and waits for keys do not count, so this is close to the run's own CPU time. */
static int running_seconds(lua_State *lua)
{
    struct router_vm *vm = router_vm_of(lua);
    time_count(vm);
    lua_pushnumber(lua, (lua_Number)vm->run->total_us / 1e6);
    return 1;
}

void router_lua_open_os(lua_State *lua)
{
    lua_pushcfunction(lua, running_seconds);
    lua_setfield(lua, -2, "clock");
}

void router_vm_resume(struct router_vm *vm)
{
    read_clock(vm);
    vm->is_running = true;
    router_fiber_enter(vm->fiber);
    vm->is_running = false;
    if (vm->run->step.state == ROUTER_SCRIPT_CALLS)
        time_count(vm);
}

static void add_work(struct router_vm *vm, size_t units)
{
    struct router_script_run *run = vm->run;
    run->work += units;
    router_fiber_note_depth(vm->fiber);
    if (run->work < SLICE_UNITS && run->busy_us < SLICE_US)
        return;
    run->earlier_work += run->work;
    run->work = 0;
    run->busy_us = 0;
    router_vm_stop(vm, (struct router_script_step){.state = ROUTER_SCRIPT_YIELDS});
}

void router_lua_spend(lua_State *lua, size_t units)
{
    struct router_vm *vm = router_vm_of(lua);
    if (router_vm_is_over_limit(vm))
        router_vm_enforce_limit(vm);
    add_work(vm, units);
}

void router_lua_spend_period(lua_State *lua)
{
    struct router_vm *vm = router_vm_of(lua);
    bool only_counts = vm->scripts->config.now_us == NULL || vm->is_registering;
    size_t cost = only_counts ? vm->run->instruction_cost : 1;
    time_count(vm);
    router_lua_spend(lua, (size_t)lua_gethookcount(lua) * cost);
}

static void on_count(lua_State *lua, lua_Debug *event)
{
    (void)event;
    router_lua_spend_period(lua);
    router_lua_switch_thread(lua);
}

void router_lua_switch_thread(lua_State *thread)
{
    struct router_vm *vm = router_vm_of(thread);
    vm->current = thread;
    lua_sethook(thread, on_count, LUA_MASKCOUNT, (int)(HOOK_UNITS / vm->run->instruction_cost) + 1);
}

/* Lua does not tell an allocator the type of a block. Arrays and stacks grow by resizing. So a
 * large new block is a string, unless it has the size of a table's hash part. */
static size_t instruction_cost_of(size_t size)
{
    size_t node_count = size / TABLE_NODE_SIZE;
    bool is_hash_part = size % TABLE_NODE_SIZE == 0 && (node_count & (node_count - 1)) == 0;
    return 1 + (is_hash_part ? size / 4 : size) / STRING_SIZE_PER_UNIT;
}

void router_vm_count_block(struct router_vm *vm, size_t old_size, size_t size)
{
    struct router_script_run *run = vm->run;
    run->work += BLOCK_UNITS + size / ROUTER_LUA_BYTES_PER_UNIT;
    if (old_size == 0 && size >= STRING_SIZE_PER_UNIT &&
        instruction_cost_of(size) > run->instruction_cost)
        run->instruction_cost = instruction_cost_of(size);
    if (run->work >= SLICE_UNITS || router_vm_is_over_limit(vm))
        lua_sethook(vm->current, on_count, LUA_MASKCOUNT, 1);
}

void router_lua_collect(lua_State *lua)
{
    struct router_vm *vm = router_vm_of(lua);
    /* The cycle that is under way keeps all that it has marked, so a second one follows. */
    for (int cycle_count = 0; cycle_count < 2;) {
        cycle_count += lua_gc(lua, LUA_GCSTEP, 0);
        add_work(vm, COLLECTOR_STEP_UNITS);
    }
}
