/*
 * An error: a text for people that says what happened, to what, and what to do. The function that fails fills in the
 * struct; a caller that can react prints or logs the text. Plain value, no allocation. Thread-safe.
 */
#ifndef CROCKET_BASE_ERR_H
#define CROCKET_BASE_ERR_H

/* An errno value, a server's refusal (ERR_RESP in wire/remoting/codes.h) or a module's own code. It is an enum so that the
 * compiler rejects a bare response code in its place: those have the same numbers as errno values. */
enum err_code { ERR_CODE_MIN = -0x7fffffff, ERR_CODE_MAX = 0x7fffffff };

struct err {
    enum err_code code; /* 0: none */
    char text[480];
};

/* Sets the text and evaluates to -1, so that a function can `return err_set(err, code, fmt, ...)`. err may be NULL. */
#define err_set(...) (err_fill(__VA_ARGS__), err_failed())
/* Sets the text like err_set, with ": strerror(code)" appended. */
#define err_sys(...) (err_fill_sys(__VA_ARGS__), err_failed())

void err_fill(struct err *err, enum err_code code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void err_fill_sys(struct err *err, enum err_code code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Defined in the header so that compilers and checkers know that it returns -1. */
static inline int err_failed(void)
{
    return -1;
}

#endif
