/* A ucontext only starts the body. All other switches use _longjmp, because swapcontext makes a
 * system call for the signal mask. The fortified _longjmp refuses to jump to another stack. */
#undef _FORTIFY_SOURCE

#include "router/script/fiber.h"

#include <setjmp.h>
#include <stdint.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "lib/base/assert.h"

#ifndef __has_feature
#define __has_feature(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#define WITH_ASAN(statement) statement
#else
#define WITH_ASAN(statement)
#endif
#if defined(__SANITIZE_THREAD__) || __has_feature(thread_sanitizer)
#include <sanitizer/tsan_interface.h>
#define WITH_TSAN(statement) statement
#else
#define WITH_TSAN(statement)
#endif

enum {
    /* Lua allows 225 nested C calls, and string.gsub takes 9 KiB for each. The rest is for the
     * recursion of one pattern or document, with the large frames of sanitizers. */
    STACK_SIZE = 6 * 1024 * 1024,
    GUARD_SIZE = 64 * 1024,
    KEPT_SIZE = 64 * 1024,
};

struct router_fiber {
    const struct base_allocator *allocator;
    void (*body)(void *context);
    void *context;
    uint8_t *stack; /* Lowest address above the guard. */
    bool is_started, was_deep;
    jmp_buf inside, outside;

    /* For the sanitizers. */
    const void *outer_stack;
    size_t outer_size;
    void *outer_frames, *inner_frames;
    void *outer_thread, *inner_thread;
};

struct router_fiber *router_fiber_new(const struct base_allocator *allocator,
                                      void (*body)(void *context), void *context)
{
    uint8_t *map = mmap(NULL, GUARD_SIZE + STACK_SIZE, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (map == MAP_FAILED)
        return NULL;
    if (mprotect(map, GUARD_SIZE, PROT_NONE) != 0) {
        munmap(map, GUARD_SIZE + STACK_SIZE);
        return NULL;
    }
    madvise(map + GUARD_SIZE, STACK_SIZE, MADV_NOHUGEPAGE);
    struct router_fiber *fiber = base_alloc(allocator, sizeof(*fiber));
    *fiber = (struct router_fiber){
        .allocator = allocator, .body = body, .context = context, .stack = map + GUARD_SIZE};
    return fiber;
}

void router_fiber_free(struct router_fiber *fiber)
{
    router_fiber_rewind(fiber);
    munmap(fiber->stack - GUARD_SIZE, GUARD_SIZE + STACK_SIZE);
    base_free(fiber->allocator, fiber, sizeof(*fiber));
}

/* The pointer comes in halves, because makecontext passes only ints. */
static void call_body(unsigned high, unsigned low)
{
    struct router_fiber *fiber = (void *)(uintptr_t)((uint64_t)high << 32 | low);
    WITH_ASAN(__sanitizer_finish_switch_fiber(fiber->inner_frames, &fiber->outer_stack,
                                              &fiber->outer_size));
    fiber->body(fiber->context);
    TORC_ASSERT(false);
}

/* Not instrumented, because the sanitizers would keep a frame that never returns. */
__attribute__((no_sanitize("address", "thread"))) static void start(struct router_fiber *fiber)
{
    ucontext_t context;
    getcontext(&context);
    context.uc_stack = (stack_t){.ss_sp = fiber->stack, .ss_size = STACK_SIZE};
    context.uc_link = NULL;
    uint64_t address = (uintptr_t)fiber;
    makecontext(&context, (void (*)(void))call_body, 2, (unsigned)(address >> 32),
                (unsigned)address);
    fiber->is_started = true;
    WITH_TSAN(fiber->inner_thread = __tsan_create_fiber(0));
    WITH_TSAN(__tsan_switch_to_fiber(fiber->inner_thread, 0));
    setcontext(&context);
    TORC_ASSERT(false);
}

void router_fiber_enter(struct router_fiber *fiber)
{
    if (_setjmp(fiber->outside) == 0) {
        WITH_ASAN(__sanitizer_start_switch_fiber(&fiber->outer_frames, fiber->stack, STACK_SIZE));
        WITH_TSAN(fiber->outer_thread = __tsan_get_current_fiber());
        if (!fiber->is_started)
            start(fiber);
        WITH_TSAN(__tsan_switch_to_fiber(fiber->inner_thread, 0));
        _longjmp(fiber->inside, 1);
    }
    WITH_ASAN(__sanitizer_finish_switch_fiber(fiber->outer_frames, NULL, NULL));
}

void router_fiber_leave(struct router_fiber *fiber)
{
    if (_setjmp(fiber->inside) == 0) {
        WITH_ASAN(__sanitizer_start_switch_fiber(&fiber->inner_frames, fiber->outer_stack,
                                                 fiber->outer_size));
        WITH_TSAN(__tsan_switch_to_fiber(fiber->outer_thread, 0));
        _longjmp(fiber->outside, 1);
    }
    WITH_ASAN(__sanitizer_finish_switch_fiber(fiber->inner_frames, &fiber->outer_stack,
                                              &fiber->outer_size));
}

void router_fiber_rewind(struct router_fiber *fiber)
{
    if (!fiber->is_started)
        return;
    WITH_TSAN(__tsan_destroy_fiber(fiber->inner_thread));
    fiber->is_started = false;
}

void router_fiber_note_depth(struct router_fiber *fiber)
{
    if ((uint8_t *)__builtin_frame_address(0) < fiber->stack + STACK_SIZE - KEPT_SIZE)
        fiber->was_deep = true;
}

void router_fiber_shrink(struct router_fiber *fiber)
{
    if (!fiber->was_deep)
        return;
    fiber->was_deep = false;
    router_fiber_rewind(fiber);
    madvise(fiber->stack, STACK_SIZE - KEPT_SIZE, MADV_DONTNEED);
}
