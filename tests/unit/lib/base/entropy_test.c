#include "lib/base/entropy.h"

#include <criterion/criterion.h>

Test(entropy, each_bit_takes_both_values)
{
    uint64_t ones = 0, zeros = 0;
    for (int i = 0; i < 128; i++) {
        uint64_t number = base_entropy_number();
        ones |= number;
        zeros |= ~number;
    }
    cr_assert(ones == UINT64_MAX && zeros == UINT64_MAX);
}
