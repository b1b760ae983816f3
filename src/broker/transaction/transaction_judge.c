/* Rules that say when to ask a producer about an undecided half message, and when to give it up. The functions only
 * depend on their arguments. */
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"

/* Parses a number; -1 if it is invalid, as in Java. */
static int64_t number_of(struct str text)
{
    int64_t n;
    return str_to_i64(text, &n) ? n : -1;
}

int32_t transaction_check_times(const struct msg *half)
{
    int32_t times;
    struct str text = msg_property(half->properties, STR_LIT(MSG_PROP_CHECK_TIMES));
    return str_is_null(text) ? 0 : str_to_i32(text, &times) ? times : -1;
}

int64_t transaction_first_stored(const struct msg *half)
{
    int64_t first = number_of(msg_property(half->properties, STR_LIT(TRANSACTION_FIRST_STORED)));
    return first >= 0 ? first : half->store_time < 0 ? 0 : half->store_time;
}

int64_t transaction_original_offset(const struct msg *half)
{
    int64_t offset = number_of(msg_property(half->properties, STR_LIT(MSG_PROP_PREPARED_OFFSET)));
    return offset >= 0 ? offset : half->queue_offset;
}

static int64_t seconds_to_ms(int64_t seconds)
{
    return seconds > INT64_MAX / 1000 ? INT64_MAX : seconds < INT64_MIN / 1000 ? INT64_MIN : seconds * 1000;
}

int64_t transaction_immunity_ms(struct str seconds, int64_t timeout_ms)
{
    int64_t n, ms = str_to_i64(seconds, &n) ? seconds_to_ms(n) : 0;
    return ms < timeout_ms ? timeout_ms : ms;
}

bool transaction_stalls(const struct transaction_rules *rules, int64_t checks)
{
    return rules->check_max == TRANSACTION_NO_CHECK_MAX && checks >= TRANSACTION_QUICK_CHECKS;
}

/* A check is due if the time of the last one is unknown, or lies in the future because the clock was set back. */
static bool is_paused(const struct transaction_rules *rules, const struct msg *half, int64_t now)
{
    int64_t last = number_of(msg_property(half->properties, STR_LIT(TRANSACTION_LAST_CHECK)));
    return last > rules->recheck_ms && last <= now + CLOCK_BACK_MS && now - last < rules->pause_ms;
}

enum transaction_verdict transaction_judge(const struct transaction_rules *rules, const struct msg *half, int64_t now,
                                           int64_t begin)
{
    int64_t age = now - transaction_first_stored(half);
    struct str asked_for = msg_property(half->properties, STR_LIT(MSG_PROP_CHECK_IMMUNITY));
    /* The current search for undecided half messages has stored this one again, so its producer has time to answer
     * until the next search, even after the last question. A store time in the future is ignored: the clock was set
     * back, and the half messages after this one must not wait for it. */
    if (half->store_time >= begin && half->store_time <= now + CLOCK_BACK_MS)
        return TRANSACTION_LATER;
    if (transaction_stalls(rules, transaction_check_times(half)))
        return is_paused(rules, half, now) ? TRANSACTION_PAUSED : TRANSACTION_ASK;
    if (transaction_check_times(half) >= rules->check_max)
        return TRANSACTION_DISCARD;
    /* Age ends any immunity. It never gives a half message up, because a wrong clock can make a new one look old. */
    if (age > rules->reserved_ms)
        return TRANSACTION_ASK;
    if (!str_is_null(asked_for)) {
        int64_t seconds = number_of(asked_for);
        int64_t immunity = seconds == -1 ? rules->timeout_ms : seconds_to_ms(seconds);
        return age < immunity ? TRANSACTION_IMMUNE : TRANSACTION_ASK;
    }
    /* With a store time in the future the clock was set back, so the half message counts as old enough. */
    return age >= 0 && age < rules->timeout_ms ? TRANSACTION_LATER : TRANSACTION_ASK;
}
