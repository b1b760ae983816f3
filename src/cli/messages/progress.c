#include "cli/messages/progress.h"

#include "admin/print/safe_text.h"
#include "base/need.h"
#include "client/failure.h"
#include "os/clock.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

enum { WIDTH = 20, TERMINAL_MS = 200, LOG_MS = 10000 };

static struct {
    int64_t began_ms, shown_ms;
    bool is_terminal, is_visible;
} bar;

static void remove_bar(void)
{
    if (bar.is_visible)
        fputs("\r\033[K", stderr);
    bar.is_visible = false;
}

void progress_show(int64_t done, int64_t total, int64_t sent)
{
    static const char full[WIDTH + 1] = "####################";
    int64_t now = clock_mono_ms();
    if (bar.began_ms == 0) {
        bar.began_ms = bar.shown_ms = now;
        bar.is_terminal = isatty(STDERR_FILENO);
    }
    if (now - bar.shown_ms < (bar.is_terminal ? TERMINAL_MS : LOG_MS) || done <= 0 || total < done)
        return;
    double part = (double)done / (double)total, seconds = (double)(now - bar.began_ms) / 1000;
    int64_t left = (int64_t)(seconds / part - seconds);
    fprintf(stderr, "%s[%-*.*s] %3d%%  %" PRId64 " sent  %.0f/s  %" PRId64 ":%02d left%s", bar.is_terminal ? "\r" : "",
            WIDTH, (int)(part * WIDTH), full, (int)(part * 100), sent, (double)sent / seconds, left / 60,
            (int)(left % 60), bar.is_terminal ? "\033[K" : "\n");
    bar.shown_ms = now;
    bar.is_visible = bar.is_terminal;
}

void progress_end(void)
{
    remove_bar();
    bar.began_ms = 0;
}

void progress_note(const char *fmt, ...)
{
    struct buf text = {0};
    char plain[PLAIN_ERROR];
    va_list ap;
    va_start(ap, fmt);
    safe_vformat(&text, fmt, ap);
    va_end(ap);
    remove_bar();
    buf_add_byte(&text, '\0');
    fprintf(stderr, "crocket: %s\n", rmq_plain_error(need_text(&text).ptr, plain));
    buf_free(&text);
}
