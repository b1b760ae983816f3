/* Event loops. One round of a loop is a call of net_loop_round: from epoll_wait until the answers are sent (see
 * loop.h). */
#include "net/loop.h"

#include "base/array.h"
#include "base/log.h"
#include "net/held.h"
#include "net/lookup.h"
#include "net/loop_internal.h"
#include "net/page.h"
#include "os/clock.h"
#include "os/deadline.h"
#include "os/grace.h"
#include "os/limits.h"
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { EVENTS = 64 };

static _Thread_local struct net_loop *current;

struct net_loop *net_loop_current(void)
{
    return current;
}

bool net_on_loop(const struct net_loop *l)
{
    return current == l || !atomic_load_explicit(&l->running, memory_order_relaxed);
}

unsigned net_loop_id(const struct net_loop *l)
{
    return l->id;
}

int64_t net_loop_now_ms(const struct net_loop *l)
{
    return l->now_ms;
}

int64_t net_loop_round_ns(const struct net_loop *l)
{
    return l->round_ns;
}

void net_loop_again(struct net_loop *l)
{
    l->again = true;
}

int net_loop_watch(struct net_loop *l, int fd, uint32_t events, struct net_source *s, bool modify)
{
    struct epoll_event ev = {.events = events, .data.ptr = s};
    return epoll_ctl(l->epoll_fd, modify ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &ev);
}

void net_loop_close(struct net_loop *l, int fd, const struct net_source *s)
{
    /* close() alone leaves the socket in epoll while a child process has a copy of it: from fork to exec, in any
     * program that uses libcrocket (epoll(7)). */
    epoll_ctl(l->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    close(fd);
    for (int i = l->ready_next; i < l->ready_count; i++)
        if (l->ready[i].data.ptr == s)
            l->ready[i].data.ptr = NULL;
}

/* ---- timers: a binary heap with the position kept in each timer ---- */

static void heap_put(struct net_loop *l, size_t i, struct net_timer *t)
{
    l->heap[i] = t;
    t->heap_index = i;
}

static void heap_up(struct net_loop *l, size_t i)
{
    struct net_timer *t = l->heap[i];
    for (; i > 1 && l->heap[i / 2]->due_ms > t->due_ms; i /= 2)
        heap_put(l, i, l->heap[i / 2]);
    heap_put(l, i, t);
}

static void heap_down(struct net_loop *l, size_t i)
{
    struct net_timer *t = l->heap[i];
    for (size_t child; (child = 2 * i) <= l->heap_len; i = child) {
        if (child < l->heap_len && l->heap[child + 1]->due_ms < l->heap[child]->due_ms)
            child++;
        if (l->heap[child]->due_ms >= t->due_ms)
            break;
        heap_put(l, i, l->heap[child]);
    }
    heap_put(l, i, t);
}

void net_timer_set(struct net_loop *l, struct net_timer *t, int64_t delay_ms)
{
    net_assert_on_loop(l);
    if (l->timers_ended)
        return;
    t->due_ms = clock_mono_ms() + delay_ms;
    if (t->heap_index) {
        heap_up(l, t->heap_index);
        heap_down(l, t->heap_index);
        return;
    }
    if (!ARRAY_ROOM(l->heap, &l->heap_cap, l->heap_len + 2)) {
        LOG_LIMITED(LOG_ERROR, "net", "out of memory for %zu timers: a time-out will not fire", l->heap_len + 1);
        return;
    }
    l->heap_len++;
    heap_put(l, l->heap_len, t);
    heap_up(l, l->heap_len);
}

void net_timer_cancel(struct net_loop *l, struct net_timer *t)
{
    size_t i = t->heap_index;
    if (i == 0)
        return;
    net_assert_on_loop(l);
    t->heap_index = 0;
    struct net_timer *last = l->heap[l->heap_len--];
    if (last == t)
        return;
    heap_put(l, i, last);
    heap_up(l, i);
    heap_down(l, last->heap_index);
}

/* A change of the heap writes to other timers in it, whose owners may have freed them once the loop has ended. */
static void end_timers(struct net_loop *l)
{
    for (; l->heap_len; l->heap_len--)
        l->heap[l->heap_len]->heap_index = 0;
    l->timers_ended = true;
}

static void run_timers(struct net_loop *l)
{
    while (l->heap_len && l->heap[1]->due_ms <= l->now_ms) {
        struct net_timer *t = l->heap[1];
        net_timer_cancel(l, t);
        net_work_begins("timer", (uintptr_t)t->fn);
        t->fn(l, t);
    }
}

/* ---- tasks from other threads ---- */

static void push_task(_Atomic(struct net_task *) *list, struct net_task *t)
{
    struct net_task *head = atomic_load_explicit(list, memory_order_relaxed);
    do
        t->next = head;
    while (!atomic_compare_exchange_weak(list, &head, t));
}

static void wake_loop(struct net_loop *l)
{
    /* seq_cst on both sides: either this thread sees `sleeping`, or the loop sees the task before it sleeps. */
    if (atomic_load(&l->sleeping) && atomic_exchange(&l->sleeping, false)) {
        uint64_t one = 1;
        ssize_t n = write(l->event_fd, &one, sizeof one);
        (void)n; /* write fails only if the eventfd's counter is full: the loop is awake then */
    }
}

void net_loop_post(struct net_loop *l, struct net_task *t)
{
    push_task(&l->inbox, t);
    wake_loop(l);
}

static void inbox_ready(struct net_loop *l, struct net_source *s, uint32_t events)
{
    uint64_t count;
    ssize_t n = read(l->event_fd, &count, sizeof count);
    (void)n;
}

static void run_tasks(struct net_loop *l, _Atomic(struct net_task *) *inbox)
{
    struct net_task *list = atomic_exchange(inbox, NULL);
    struct net_task *ordered = NULL;
    while (list) { /* the last task was pushed first, so reverse the list */
        struct net_task *next = list->next;
        list->next = ordered;
        ordered = list;
        list = next;
    }
    while (ordered) {
        struct net_task *t = ordered;
        ordered = t->next;
        net_work_begins("task", (uintptr_t)t->fn);
        t->fn(l, t);
    }
}

static void run_inbox(struct net_loop *l)
{
    if (atomic_load_explicit(&l->inbox, memory_order_relaxed))
        run_tasks(l, &l->inbox);
    if (atomic_load_explicit(&l->near, memory_order_relaxed))
        run_tasks(l, &l->near);
}

struct loop_note {
    struct net_task task;
    void (*fn)(void *arg, const void *data);
    void *arg;
    _Alignas(max_align_t) char data[];
};

static void run_told(struct net_loop *l, struct net_task *t)
{
    struct loop_note *m = LIST_ENTRY(t, struct loop_note, task);
    m->fn(m->arg, m->data);
    free(m);
}

void net_loop_tell(struct net_loop *l, void (*fn)(void *arg, const void *data), void *arg, const void *data, size_t len)
{
    struct loop_note *m = malloc(sizeof *m + len);
    if (m == NULL)
        return;
    *m = (struct loop_note){.task = {.fn = run_told}, .fn = fn, .arg = arg};
    memcpy(m->data, data, len);
    net_loop_post(l, &m->task);
}

/* ---- creating and freeing ---- */

struct net_loop *net_loop_new(unsigned id, struct err *err)
{
    struct net_loop *l = calloc(1, sizeof *l);
    if (l == NULL) {
        err_set(err, ENOMEM, "out of memory for event loop %u", id);
        return NULL;
    }
    l->id = id;
    mutex_init_adaptive(&l->lock);
    l->timer_fd = -1;
    l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    l->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    l->read_buffer = malloc(NET_READ_BUFFER);
    l->inbox_source.ready = inbox_ready;
    l->free_slot = UINT32_MAX;
    l->now_ms = clock_mono_ms();
    list_init(&l->hooks);
    list_init(&l->flush);
    list_init(&l->closing);
    list_init(&l->put_off);
    list_init(&l->turns);
    list_init(&l->unfinished);
    net_round_init(l);
    if (l->epoll_fd < 0 || l->event_fd < 0 || l->read_buffer == NULL ||
        net_loop_watch(l, l->event_fd, EPOLLIN, &l->inbox_source, false) < 0) {
        err_sys(err, errno, "cannot create event loop %u (raise the limit of open files with ulimit -n)", id);
        net_loop_free(l);
        return NULL;
    }
    return l;
}

void net_loop_free(struct net_loop *l)
{
    if (l == NULL)
        return;
    net_conn_close_all(l);
    /* runs tasks that worker threads posted after the loop had ended, as the tasks free their own memory */
    run_inbox(l);
    pages_forget_loop(l);
    if (l->epoll_fd >= 0)
        close(l->epoll_fd);
    if (l->event_fd >= 0)
        close(l->event_fd);
    if (l->timer_fd >= 0)
        close(l->timer_fd);
    free(l->heap);
    free(l->slots);
    free(l->read_buffer);
    buf_free(&l->spare_output);
    pthread_mutex_destroy(&l->lock);
    free(l);
}

void net_loop_hook(struct net_loop *l, struct net_hook *h)
{
    net_assert_on_loop(l);
    list_add_tail(&l->hooks, &h->node);
}

static bool has_tasks(struct net_loop *l)
{
    return atomic_load(&l->inbox) != NULL || atomic_load(&l->near) != NULL;
}

/* Returns whether work is left of what the last epoll_wait has reported. */
static bool is_in_turns(const struct net_loop *l)
{
    return l->ready_next < l->ready_count || !list_empty(&l->turns);
}

/* Returns how long the loop may sleep, and sets `sleeping` for threads that post tasks. This runs without the lock: once
 * `sleeping` is set, another thread may run a round, so only atomic members may be read after that. */
static int go_to_sleep(struct net_loop *l)
{
    if (l->again || has_tasks(l) || !list_empty(&l->put_off) || !list_empty(&l->unfinished) || is_in_turns(l))
        return 0;
    int64_t ms = l->heap_len == 0 ? -1 : l->heap[1]->due_ms - l->now_ms;
    if (l->heap_len && ms <= 0)
        return 0;
    l->sleeps_until_ms = l->heap_len ? l->heap[1]->due_ms : INT64_MAX;
    atomic_store(&l->sleeping, true);
    return has_tasks(l) ? 0 : ms > 60000 ? 60000 : (int)ms;
}

static void run_hooks(struct net_loop *l)
{
    for (struct list *h = l->hooks.next, *next; h != &l->hooks; h = next) {
        next = h->next;
        struct net_hook *hook = LIST_ENTRY(h, struct net_hook, node);
        net_work_begins("end of the round", (uintptr_t)hook->fn);
        hook->fn(l, hook);
    }
}

static void end_round(struct net_loop *l)
{
    run_hooks(l);
    /* Run tasks that the hooks posted to this loop, such as answers to pulls that waited for new messages. Their output
     * is then sent in this round, not after another epoll_wait. */
    if (atomic_load_explicit(&l->near, memory_order_relaxed)) {
        run_tasks(l, &l->near);
        run_hooks(l);
    }
    net_work_begins("sending answers", 0);
    net_conn_flush_pending(l, false);
}

/* ---- a round of a sleeping loop, run by the thread that has work for it ---- */

enum { FEW_EVENTS = 4 }; /* a loop with more events in a round does not run the rounds of sleeping loops as well */

/* Runs a round of another loop that sleeps. Connections marked for closing are left to that loop's own thread, as its
 * epoll_wait may just have returned them. */
static void run_neighbour(struct net_loop *l)
{
    if (!atomic_load(&l->sleeping))
        return; /* the loop is awake, and checks for tasks before it sleeps */
    if (pthread_mutex_trylock(&l->lock) != 0) {
        wake_loop(l);
        return;
    }
    /* The loop may have woken and ended a round since the check above. It then uses its timers and lists without the
     * lock, until it sets `sleeping` again. Only a round or a wake-up clears that, and no round can begin now. */
    if (!atomic_load(&l->sleeping)) {
        pthread_mutex_unlock(&l->lock);
        return;
    }
    struct net_loop *own = current;
    current = l;
    l->round_ns = clock_mono_ns();
    l->now_ms = l->round_ns / 1000000;
    /* Make this round's tasks for other loops wake those loops, instead of running their rounds on this thread too. */
    l->events = FEW_EVENTS + 1;
    run_tasks(l, &l->near);
    end_round(l);
    net_work_begins(NULL, 0);
    bool up = l->again || has_tasks(l) || !list_empty(&l->closing) ||
              (l->heap_len && l->heap[1]->due_ms < l->sleeps_until_ms);
    current = own;
    pthread_mutex_unlock(&l->lock);
    if (up)
        wake_loop(l);
}

void net_loop_post_near(struct net_loop *l, struct net_task *t)
{
    net_loop_queue_near(l, t);
    net_loop_run_near(l);
}

void net_loop_queue_near(struct net_loop *l, struct net_task *t)
{
    push_task(&l->near, t);
}

void net_loop_run_near(struct net_loop *l)
{
    struct net_loop *own = current;
    if (own == l) {
        return; /* the loop runs the task before it sleeps */
    } else if (own == NULL) {
        run_neighbour(l);
    } else if (own->events > FEW_EVENTS || own->neighbour_count == NET_MAX_LOOPS) {
        wake_loop(l);
    } else {
        own->neighbours[own->neighbour_count++] = l;
    }
}

void net_loop_post_behind_near(struct net_loop *l, struct net_task *t)
{
    push_task(&l->near, t);
    wake_loop(l);
}

/* Takes the n events of epoll_wait, which began at done_ns and returns `most` events at most. */
static void begin_turns(struct net_loop *l, int64_t done_ns, int n, int most)
{
    net_waited_round(l, done_ns, n < most);
    l->ready_next = 0;
    l->ready_count = n < 0 ? 0 : n;
    l->events = n;
    list_take(&l->turns, &l->unfinished);
    if (n == 0 && list_empty(&l->turns))
        net_put_off_idle(l);
}

static void give_turns(struct net_loop *l)
{
    while (is_in_turns(l)) {
        if (l->ready_next < l->ready_count) {
            const struct epoll_event *e = &l->ready[l->ready_next++];
            struct net_source *s = e->data.ptr;
            if (s) {
                net_work_begins("socket", (uintptr_t)s->ready);
                s->ready(l, s, e->events);
            }
        } else {
            net_work_begins("requests of a longer turn", 0);
            net_conn_go_on(LIST_ENTRY(list_pop(&l->turns), struct net_conn, unfinished));
        }
        if (net_round_is_over(l))
            return;
    }
}

void net_loop_round(struct net_loop *l, bool wait)
{
    int most = l->behind || !l->saw_all ? NET_EVENTS_BEHIND : EVENTS, n = 0;
    bool looks = !is_in_turns(l);
    int64_t done_ns = clock_mono_ns();
    if (looks)
        n = epoll_wait(l->epoll_fd, l->ready, most, wait ? go_to_sleep(l) : 0);
    pthread_mutex_lock(&l->lock);
    struct net_loop *outer = current;
    current = l;
    atomic_store_explicit(&l->sleeping, false, memory_order_relaxed);
    int64_t last_ns = l->round_ns;
    l->round_ns = clock_mono_ns();
    l->now_ms = l->round_ns / 1000000;
    l->again = false;
    net_round_begin(l, l->round_ns - done_ns);
    if (looks)
        begin_turns(l, done_ns, n, most);
    if (!list_empty(&l->put_off))
        net_put_off_late(l, last_ns);
    give_turns(l);
    run_inbox(l);
    run_timers(l);
    end_round(l);
    net_work_begins("closing connections", 0);
    net_conn_destroy_closing(l);
    net_work_begins(NULL, 0);
    net_round_end(l);
    atomic_store_explicit(&l->ended, atomic_load_explicit(&l->ended, memory_order_relaxed) + 1, memory_order_release);
    current = outer;
    pthread_mutex_unlock(&l->lock);
    while (l->neighbour_count)
        run_neighbour(l->neighbours[--l->neighbour_count]);
}

/* ---- a loop driven by a program's own event loop ---- */

static void timer_ready(struct net_loop *l, struct net_source *s, uint32_t events)
{
    uint64_t count;
    ssize_t n = read(l->timer_fd, &count, sizeof count);
    (void)n;
}

int net_loop_fd(struct net_loop *l, struct err *err)
{
    if (l->timer_fd >= 0)
        return l->epoll_fd;
    l->timer_source.ready = timer_ready;
    l->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (l->timer_fd < 0 || net_loop_watch(l, l->timer_fd, EPOLLIN, &l->timer_source, false) < 0)
        return err_sys(err, errno, "cannot create a timer for the event loop");
    net_loop_drive(l);
    return l->epoll_fd;
}

void net_loop_drive(struct net_loop *l)
{
    enum { ROUNDS = 16 }; /* limit of rounds in one call, so that the application's own loop gets its turn */
    int ms = 0;
    for (int i = 0; i < ROUNDS && ms == 0; i++) {
        net_loop_round(l, false);
        ms = go_to_sleep(l);
    }
    struct itimerspec at = {.it_value = {ms / 1000, ms == 0 ? 1 : ms % 1000 * 1000000}};
    if (ms < 0)
        at.it_value = (struct timespec){0};
    timerfd_settime(l->timer_fd, 0, &at, NULL);
}

void net_loop_run(struct net_loop *l)
{
    current = l;
    atomic_store(&l->running, true);
    while (!atomic_load_explicit(&l->stopping, memory_order_relaxed)) {
        net_loop_round(l, true);
        grace_leave();
    }
    /* Send the answers of the last round. */
    net_conn_flush_pending(l, true);
    atomic_store(&l->running, false);
    current = NULL;
}

static void free_task(struct net_loop *l, struct net_task *t)
{
    free(t);
}

void net_loop_stop(struct net_loop *l)
{
    atomic_store(&l->stopping, true);
    struct net_task *t = calloc(1, sizeof *t);
    if (t) {
        t->fn = free_task;
        net_loop_post(l, t);
    }
}

/* ---- before and after a fork ---- */

bool net_loop_hold(struct net_loop *l, int64_t ms)
{
    struct timespec end = deadline_in(CLOCK_REALTIME, ms);
    return pthread_mutex_timedlock(&l->lock, &end) == 0;
}

void net_pool_settle(struct net_pool *p, int64_t ms)
{
    int64_t until = clock_mono_ms() + ms;
    for (unsigned i = 0; i < p->count; i++) {
        struct net_loop *l = p->loops[i];
        unsigned ended = atomic_load(&l->ended);
        bool idle;
        /* A busy loop takes its lock again before this thread wakes, so its rounds are counted, too. */
        while (!(idle = mutex_lock_within(&l->lock, 1)) && atomic_load(&l->ended) - ended < 2 &&
               clock_mono_ms() < until)
            ;
        if (idle)
            pthread_mutex_unlock(&l->lock);
    }
}

void net_loop_go_on(struct net_loop *l)
{
    pthread_mutex_unlock(&l->lock);
}

/* Closes the child's copies of the connections. If a program drives the loop, its descriptor stays open, as the program
 * may still watch it. */
void net_loop_abandon(struct net_loop *l)
{
    for (uint32_t i = 0; i < l->slots_cap; i++)
        if (l->slots[i].conn) {
            close(l->slots[i].conn->fd);
            net_lookup_abandon(l->slots[i].conn->lookup);
        }
    if (l->timer_fd < 0) {
        close(l->epoll_fd);
        close(l->event_fd);
    }
}

/* ---- pool of loops ---- */

int net_pool_init(struct net_pool *p, unsigned count, struct err *err)
{
    *p = (struct net_pool){0};
    /* sendfile has no flag against SIGPIPE. Without the signal, writing to a broken connection just returns an
     * error. */
    signal(SIGPIPE, SIG_IGN);
    if (count < 1 || count > NET_MAX_LOOPS)
        return err_set(err, EINVAL, "the number of event loops is %u: give 1 to %d", count, NET_MAX_LOOPS);
    for (; p->count < count; p->count++) {
        p->loops[p->count] = net_loop_new(p->count, err);
        if (p->loops[p->count] == NULL) {
            net_pool_free(p);
            return -1;
        }
    }
    return 0;
}

static void loop_main(void *loop)
{
    net_loop_run(loop);
}

int net_pool_start(struct net_pool *p, struct err *err)
{
    for (unsigned i = 0; i < p->count; i++) {
        char numbered[16];
        snprintf(numbered, sizeof numbered, "loop-%u", i);
        const char *name = p->name ? p->name : numbered;
        int r = thread_start(&p->threads[i], name, loop_main, p->loops[i]);
        if (r < 0)
            return host_no_thread(-r, name, err);
    }
    return 0;
}

void net_pool_stop(struct net_pool *p)
{
    for (unsigned i = 0; i < p->count; i++)
        net_loop_stop(p->loops[i]);
    for (unsigned i = 0; i < p->count; i++)
        thread_join(&p->threads[i]);
    for (unsigned i = 0; i < p->count; i++)
        end_timers(p->loops[i]);
    for (unsigned i = 0; i < p->count; i++) {
        run_inbox(p->loops[i]);
        /* Forwarded requests fail first, so that their clients get a response. */
        net_conn_close_outgoing(p->loops[i]);
        net_conn_flush_pending(p->loops[i], true);
        net_conn_close_all(p->loops[i]);
    }
}

unsigned net_pool_conns(const struct net_pool *p)
{
    unsigned n = 0;
    for (unsigned i = 0; i < p->count; i++)
        n += atomic_load_explicit(&p->loops[i]->conn_count, memory_order_relaxed);
    return n;
}

void net_pool_run_posted(struct net_pool *p)
{
    for (unsigned i = 0; i < p->count; i++)
        run_inbox(p->loops[i]);
}

void net_pool_free(struct net_pool *p)
{
    for (unsigned i = 0; i < p->count; i++)
        net_loop_free(p->loops[i]);
    *p = (struct net_pool){0};
}
