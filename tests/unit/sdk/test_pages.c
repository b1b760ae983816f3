/* Bodies from a backlog stay in their responses, but a few kept messages do not hold all of those. */
#include "unit/canned_server.h"

#include "message/message.h"
#include "net/page.h"
#include "sdk/message.h"
#include "unit/moving_clock.h"
#include "unit/patience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

enum { RESPONSES = 60, EACH = 200, MESSAGES = RESPONSES * EACH, BODY = 1100 };

static const char route[] = "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'b','cluster':'C'}],"
                            "'queueDatas':[{'brokerName':'b','perm':6,'readQueueNums':1,'writeQueueNums':1}]}";

static struct canned_server server;
static struct canned_answer answers[RESPONSES + 6];
static struct response {
    char having[40], fields[100];
    struct buf records;
} responses[RESPONSES];
static crocket_client *client;
static crocket_consumer *k;

static struct str body_at(int64_t offset)
{
    static char body[BODY];
    memset(body, 'a' + (int)(offset % 26), sizeof body);
    return str_make(body, sizeof body - (size_t)(offset % 7));
}

static struct canned_answer pull_answer(struct response *r, int from)
{
    for (int offset = from; offset < from + EACH; offset++) {
        const struct msg m = {.topic = STR_LIT("T"),
                              .body = body_at(offset),
                              .properties = STR_LIT("TAGS\1books\2"),
                              .queue_offset = offset,
                              .born_host.addr_len = 4,
                              .store_host.addr_len = 4};
        msg_encode(buf_extend(&r->records, msg_record_size(&m)), &m);
    }
    snprintf(r->having, sizeof r->having, "queueOffset=%d ", from);
    snprintf(r->fields, sizeof r->fields, "suggestWhichBrokerId=0 minOffset=0 maxOffset=%d nextBeginOffset=%d",
             MESSAGES, from + EACH);
    return (struct canned_answer){REQ_PULL_MESSAGE, r->having, .fields = r->fields, .raw = buf_str(&r->records)};
}

static int setup(void **state)
{
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    size_t n = 0;
    for (int i = 0; i < RESPONSES; i++)
        answers[n++] = pull_answer(&responses[i], i * EACH);
    answers[n++] = (struct canned_answer){REQ_GET_ROUTEINFO_BY_TOPIC, .body = route};
    answers[n++] = (struct canned_answer){REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"};
    answers[n++] = (struct canned_answer){REQ_UPDATE_CONSUMER_OFFSET};
    answers[n++] = (struct canned_answer){REQ_GET_MIN_OFFSET, .fields = "offset=0"};
    answers[n++] = (struct canned_answer){REQ_HEART_BEAT};
    answers[n++] = (struct canned_answer){REQ_PULL_MESSAGE, .silent = true};
    canned_start(&server, answers, n);
    client = crocket_client_new();
    assert_true(crocket_set(client, "namesrvAddr", server.address, NULL));
    k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_assign(k, &q, 1, NULL));
    return 0;
}

static void end_consumer(void)
{
    crocket_consumer_free(k);
    crocket_client_free(client);
    k = NULL;
    client = NULL;
}

static int teardown(void **state)
{
    end_consumer();
    canned_stop(&server);
    for (size_t i = 0; i < RESPONSES; i++)
        buf_free(&responses[i].records);
    buf_free(&server.asked);
    return 0;
}

static void check_message(const crocket_message *m)
{
    size_t size;
    const char *body = crocket_message_body(m, &size);
    assert_true(str_eq(str_make(body, size), body_at(crocket_message_offset(m))));
    assert_int_equal(body[size], '\0');
    assert_string_equal(crocket_message_topic(m), "T");
    assert_string_equal(crocket_message_get(m, CROCKET_TAG), "books");
}

static crocket_message *poll_at(int offset)
{
    crocket_message *m;
    assert_int_equal(crocket_poll(k, &m, 1, PATIENCE_MS, NULL), 1);
    assert_int_equal(crocket_message_offset(m), offset);
    check_message(m);
    return m;
}

static void await_mapped(size_t most)
{
    for (int ms = 0; ms < PATIENCE_MS && pages_mapped() > most; ms++) {
        crocket_message *none;
        clock_forward(20);
        crocket_poll(k, &none, 1, 1, NULL); /* wakes the loop */
    }
    assert_in_range(pages_mapped(), 0, most);
}

static void bodies_stay_in_pages_which_are_freed_at_rest(void **state)
{
    int lent = 0;
    for (int offset = 0; offset < MESSAGES; offset++) {
        crocket_message *m = poll_at(offset);
        lent += m->page != NULL;
        crocket_message_free(m);
    }
    assert_in_range(lent, MESSAGES * 3 / 4, MESSAGES);
    await_mapped(0);
}

static void kept_messages_hold_few_pages_and_outlive_their_consumer(void **state)
{
    crocket_message *kept[RESPONSES];
    for (int offset = 0; offset < MESSAGES; offset++) {
        crocket_message *m = poll_at(offset);
        if (offset % EACH == 0)
            kept[offset / EACH] = m;
        else
            crocket_message_free(m);
    }
    await_mapped(RESPONSES / 3);
    end_consumer();
    assert_true(pages_mapped() > 0);
    for (int i = 0; i < RESPONSES; i++) {
        check_message(kept[i]);
        crocket_message_free(kept[i]);
    }
    assert_int_equal(pages_mapped(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(bodies_stay_in_pages_which_are_freed_at_rest, setup, teardown),
        cmocka_unit_test_setup_teardown(kept_messages_hold_few_pages_and_outlive_their_consumer, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
