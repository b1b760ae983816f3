/* The queue that each SDK chooses for a message group. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "model/queue_places.h"
#include "serve/grpc/face_int.h"

static void each_sdk_has_its_own_hash(void **state)
{
    static const struct {
        const char *language, *group;
        int32_t queue_id, chosen;
    } cases[] = {
        {"JAVA", "", 0, 0x726fdb47dd0e0e31 % 7}, /* Guava's sipHash24() of no bytes */
        {"PYTHON", "a", 0, 1},                   /* SHA-256 as a number, modulo 7 */
        {"PYTHON", "key", 0, 4},
        {"HTTP", "key", 3, 5}, /* Node's SDK */
        {"GO", "key", 0, 2},
        {"GO", "key", INT32_MAX, (int32_t)((2 + (int64_t)INT32_MAX) % 7)},
        {"GO", "key", -5, 2},
    };
    const struct queue_places p = {.first = 2, .count = 7};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_int_equal(
            sdk_queue_of_group(&p, str_from(cases[i].language), cases[i].queue_id, str_from(cases[i].group)),
            cases[i].chosen);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_sdk_has_its_own_hash)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
