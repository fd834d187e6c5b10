/* The heap of an interpreter: counts its blocks, and lists them so that all can be freed. */
#include <utlist.h>

#include "router/script/script_int.h"

/* Stands before each block. Lua's values need an alignment of 8 bytes. */
struct router_block {
    struct router_block *prev, *next;
    uint64_t size; /* With this head. */
};

static size_t charge_of(const struct router_vm *vm)
{
    return vm->heap_size > ROUTER_VM_ALLOWANCE ? vm->heap_size - ROUTER_VM_ALLOWANCE : 0;
}

/* `size` includes the head, or is 0. */
static struct router_block *resize_block(struct router_vm *vm, struct router_block *block,
                                         size_t size)
{
    struct router_scripts *scripts = vm->scripts;
    size_t old_size = block == NULL ? 0 : block->size;
    scripts->charged_size -= charge_of(vm);
    vm->heap_size += size - old_size;
    scripts->heap_size += size - old_size;
    scripts->charged_size += charge_of(vm);

    if (block != NULL)
        DL_DELETE(vm->blocks, block);
    block = scripts->allocator->resize(scripts->allocator->context, block, old_size, size);
    if (size > 0) {
        block->size = size;
        DL_PREPEND(vm->blocks, block);
    }
    return block;
}

void *router_vm_resize(void *context, void *old, size_t old_size, size_t size)
{
    struct router_vm *vm = context;
    struct router_block *block = old == NULL ? NULL : (struct router_block *)old - 1;
    if (size == 0)
        return block == NULL ? NULL : resize_block(vm, block, 0);
    bool is_metered = vm->is_running && size > old_size;
    if (is_metered)
        router_vm_check_block(vm, size - old_size);
    block = resize_block(vm, block, sizeof(*block) + size);
    if (is_metered)
        router_vm_count_block(vm, old_size, size);
    return block + 1;
}

void router_vm_wipe(struct router_vm *vm)
{
    base_builder_fini(&vm->scratch);
    for (struct router_block *block = vm->blocks, *next; block != NULL; block = next) {
        next = block->next;
        if ((uint8_t *)(block + 1) != vm->out.data)
            resize_block(vm, block, 0);
    }
    vm->lua = vm->thread = vm->current = NULL;
    memset(vm->loaded, 0, sizeof(vm->loaded));
}
