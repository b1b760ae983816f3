/* What the calling thread has read from files, by the kernel's count. sendfile counts as a read, recv does not. */
#ifndef CROCKET_TESTS_UNIT_THREAD_IO_H
#define CROCKET_TESTS_UNIT_THREAD_IO_H

#include "base/str.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "unit/outcome.h"

/* name: "rchar" for bytes, "syscr" for calls. */
static inline int64_t thread_io(const char *name)
{
    char text[512] = "";
    FILE *file = fopen("/proc/thread-self/io", "r");
    if (file == NULL) {
        skip_because("the kernel does not count the reads of a thread");
        return 0;
    }
    assert_true(fread(text, 1, sizeof text - 1, file) > 0);
    fclose(file);
    const char *line = strstr(text, name);
    assert_non_null(line);
    return strtoll(line + strlen(name) + 1, NULL, 10);
}

#endif
