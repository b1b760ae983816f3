/*
 * On x86-64 and AArch64 the frame pointer points to a record of two words: the caller's frame pointer, and the return
 * address. Each record lies above that of its callee, so a walk ends.
 *
 * On x86-64 the C library and OpenSSL keep no records, and may use the register for something else. After a signal in
 * their code, the stack is searched for the innermost record of ours.
 */
#include "os/stack_trace.h"

#include <link.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

enum {
    WORD = sizeof(uintptr_t),
    SMALLEST_PAGE = 4096,
    CODE_SEGMENTS = 32,
    BUILD_ID_BYTES = 32,
    SEARCHED_BYTES = 32 * 1024,
    SEARCHED_RECORDS = 1024, /* of one chain */
};

/* ---- where the code is ---- */

struct code_segment {
    uintptr_t begin, end;
    uintptr_t base; /* what the loader has added to the addresses in the file */
    bool is_ours;
    char file[32];
};

static struct code_segment segments[CODE_SEGMENTS];
static size_t segment_count;
static char build_id[2 * BUILD_ID_BYTES + 1];

static size_t padded(size_t bytes, size_t alignment)
{
    return (bytes + alignment - 1) / alignment * alignment;
}

static void find_build_id(const uint8_t *notes, size_t len, size_t alignment)
{
    ElfW(Nhdr) head;
    for (size_t at = 0; at + sizeof head <= len;) {
        memcpy(&head, notes + at, sizeof head);
        size_t value = padded(at + sizeof head + head.n_namesz, alignment);
        if (value + head.n_descsz > len)
            return;
        if (head.n_type == NT_GNU_BUILD_ID && head.n_namesz == 4 && memcmp(notes + at + sizeof head, "GNU", 4) == 0)
            for (size_t i = 0; i < head.n_descsz && i < BUILD_ID_BYTES; i++)
                snprintf(build_id + 2 * i, 3, "%02x", notes[value + i]);
        at = padded(value + head.n_descsz, alignment);
    }
}

static int note_file(struct dl_phdr_info *file, size_t size, void *arg)
{
    bool is_ours = segment_count == 0; /* the executable comes first */
    const char *slash = strrchr(file->dlpi_name, '/'), *name = slash ? slash + 1 : file->dlpi_name;
    for (size_t i = 0; i < file->dlpi_phnum; i++) {
        const ElfW(Phdr) *p = &file->dlpi_phdr[i];
        uintptr_t begin = file->dlpi_addr + p->p_vaddr;
        if (p->p_type == PT_NOTE && is_ours)
            find_build_id((const uint8_t *)begin, p->p_memsz, p->p_align == 8 ? 8 : 4);
        if (p->p_type != PT_LOAD || !(p->p_flags & PF_X) || segment_count == CODE_SEGMENTS)
            continue;
        struct code_segment *s = &segments[segment_count++];
        *s = (struct code_segment){begin, begin + p->p_memsz, file->dlpi_addr, is_ours};
        snprintf(s->file, sizeof s->file, "%.31s", is_ours ? "crocket" : name);
    }
    return 0;
}

void stack_trace_init(void)
{
    segment_count = 0;
    dl_iterate_phdr(note_file, NULL);
}

const char *stack_trace_build_id(void)
{
    return build_id;
}

static const struct code_segment *segment_of(uintptr_t address)
{
    for (size_t i = 0; i < segment_count; i++)
        if (address >= segments[i].begin && address < segments[i].end)
            return &segments[i];
    return NULL;
}

static bool is_our_code(uintptr_t address)
{
    const struct code_segment *s = segment_of(address);
    return s && s->is_ours;
}

/* ---- the processor ---- */

struct registers {
    uintptr_t pc, sp, fp;
    uintptr_t link; /* the return address of the last call; 0 if the processor keeps it on the stack */
};

static uintptr_t without_signature(uintptr_t return_address)
{
#if defined __aarch64__
    return return_address & (((uintptr_t)1 << 48) - 1); /* pointer authentication uses the upper bits */
#else
    return return_address;
#endif
}

static struct registers registers_of(const ucontext_t *context)
{
#if defined __x86_64__
    const greg_t *r = context->uc_mcontext.gregs;
    return (struct registers){(uintptr_t)r[REG_RIP], (uintptr_t)r[REG_RSP], (uintptr_t)r[REG_RBP]};
#elif defined __aarch64__
    const mcontext_t *m = &context->uc_mcontext;
    return (struct registers){m->pc, m->sp, m->regs[29], without_signature(m->regs[30])};
#else
    return (struct registers){0};
#endif
}

/* ---- reading a stack that may be damaged ---- */

/* Lets the kernel try the address first, which fails with EFAULT where we would crash. The sandbox forbids
 * process_vm_readv. Blocking the signals that the word happens to name changes nothing, as all are blocked. */
__attribute__((no_sanitize("address", "thread"))) static bool read_word(uintptr_t address, uintptr_t *word)
{
    enum { KERNEL_SIGSET_BYTES = 8 };
    if (address < SMALLEST_PAGE || address % WORD)
        return false;
    if (syscall(SYS_rt_sigprocmask, SIG_BLOCK, address, NULL, (size_t)KERNEL_SIGSET_BYTES))
        return false;
    *word = *(const volatile uintptr_t *)address;
    return true;
}

struct frame_record {
    uintptr_t next; /* 0: this is the last one */
    uintptr_t return_address;
};

static bool read_record(uintptr_t at, struct frame_record *r)
{
    if (!read_word(at, &r->next) || !read_word(at + WORD, &r->return_address))
        return false;
    r->return_address = without_signature(r->return_address);
    if (r->next <= at)
        r->next = 0;
    return segment_of(r->return_address) != NULL;
}

/* Returns the last record that returns to our code, of the chain that begins at `at`; 0 if there is none. */
static uintptr_t chain_end(uintptr_t at)
{
    struct frame_record r;
    uintptr_t end = 0;
    for (int i = 0; i < SEARCHED_RECORDS && read_record(at, &r); i++, at = r.next)
        if (is_our_code(r.return_address))
            end = at;
    return end;
}

/* Returns the innermost record above sp, or 0. Earlier calls have left records too, but their chains mostly break off, so
 * the chain that leads farthest wins. */
static uintptr_t search_record(uintptr_t sp)
{
    uintptr_t best = 0, best_end = 0, word;
    for (uintptr_t at = sp; at < sp + SEARCHED_BYTES && read_word(at + WORD, &word); at += WORD) {
        if (!is_our_code(without_signature(word)))
            continue;
        uintptr_t end = chain_end(at);
        if (end > at && end > best_end) { /* a single record may be any pointer to a function */
            best = at;
            best_end = end;
        }
        if (best && at >= best_end)
            break;
    }
    return best;
}

/* A function without a record hides its caller from the chain. Returns the likely return address into that caller, or 0.
 * `record` is the first of the chain, or 0. */
static uintptr_t hidden_caller(const struct registers *r, uintptr_t record)
{
    struct frame_record first;
    uintptr_t word;
    if (r->link) {
        bool is_in_chain = read_record(record, &first) && first.return_address == r->link;
        return is_our_code(r->link) && !is_in_chain ? r->link : 0;
    }
    /* Functions of ours go without a record only if they leave the stack alone. */
    uintptr_t end = r->sp + (is_our_code(r->pc) ? WORD : SEARCHED_BYTES);
    for (uintptr_t at = r->sp; at < end && at != record && read_word(at, &word); at += WORD)
        if (is_our_code(word))
            return word;
    return 0;
}

/* ---- the trace ---- */

static void add_frame(struct stack_trace *t, uintptr_t address, bool is_guessed)
{
    const struct code_segment *s = segment_of(address);
    if (t->count == STACK_TRACE_FRAMES)
        t->is_cut = true;
    else if (s)
        t->frames[t->count++] = (struct stack_frame){s->file, address - s->base, is_guessed};
    else
        t->frames[t->count++] = (struct stack_frame){NULL, address, is_guessed};
}

static void add_chain(struct stack_trace *t, uintptr_t at, bool is_guessed)
{
    for (struct frame_record r; !t->is_cut && read_record(at, &r); at = r.next)
        add_frame(t, r.return_address - 1, is_guessed);
}

void stack_trace_of_signal(struct stack_trace *t, const void *context)
{
    struct registers r = registers_of(context);
    bool has_chain = r.fp >= r.sp && chain_end(r.fp);
    uintptr_t record = has_chain ? r.fp : search_record(r.sp);
    uintptr_t caller = hidden_caller(&r, record);
    t->count = 0;
    t->is_cut = false;
    add_frame(t, r.pc, false);
    if (caller)
        add_frame(t, caller - 1, true);
    add_chain(t, record, !has_chain);
}

void stack_trace_of_frame(struct stack_trace *t, const void *frame)
{
    t->count = 0;
    t->is_cut = false;
    add_chain(t, (uintptr_t)frame, false);
}
