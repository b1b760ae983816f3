/* What brokers tell each other outside of header fields: frames of the replication port, places of table changes, and for
 * which client a request is relayed. What is accepted reads the same when it is written again. */
#include "broker/saved/change_page.h"
#include "unit/fuzz/must.h"
#include "wire/ha/ha_frame.h"
#include "wire/remoting/relay.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void frames(const uint8_t in[HA_HEAD_MAX], bool epochs)
{
    uint8_t out[HA_HEAD_MAX];
    struct ha_hello hello, hello2;
    struct ha_greeting greeting, greeting2;
    struct ha_epoch epoch;
    struct ha_chunk chunk, chunk2;
    int64_t offset, offset2;
    if (ha_hello_read(&hello, in)) {
        ha_hello_write(out, &hello);
        must(ha_hello_read(&hello2, out) && hello2.broker_id == hello.broker_id && hello2.learner == hello.learner);
    }
    if (ha_greeting_read(&greeting, in)) {
        ha_greeting_write(out, &greeting);
        must(ha_greeting_read(&greeting2, out) && greeting2.epochs == greeting.epochs &&
             greeting2.log_end == greeting.log_end);
    }
    ha_epoch_read(&epoch, in);
    ha_epoch_write(out, &epoch);
    must(memcmp(in, out, HA_EPOCH) == 0);
    if (ha_report_read(&offset, in, epochs)) {
        ha_report_write(out, epochs, offset);
        must(ha_report_read(&offset2, out, epochs) && offset2 == offset);
    }
    if (ha_chunk_read(&chunk, in, epochs)) {
        ha_chunk_write(out, epochs, &chunk);
        must(ha_chunk_read(&chunk2, out, epochs) && chunk2.offset == chunk.offset && chunk2.len == chunk.len);
    }
}

static void places(struct str text)
{
    struct change_page page = {0}, again = {0};
    char first[CHANGE_PLACES_TEXT], second[CHANGE_PLACES_TEXT];
    change_places_read(&page, text);
    change_places_write(&page, first);
    change_places_read(&again, str_from(first));
    change_places_write(&again, second);
    must(strcmp(first, second) == 0);
}

static void relay(struct str text)
{
    static struct rem_command request;
    struct rem_relay r, again;
    char address[REM_RELAY_ADDRESS];
    request.relay = text;
    rem_relay_check_nonce(&request, "nonce");
    if (!rem_relay_read(request.relay, &r))
        return;
    must(str_is_null(r.signatures) || str_find(r.signed_text, STR_LIT(" nonce")) > 0);
    must(rem_relay_read(str_make(address, net_address_format(&r.client, address)), &again));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t head[HA_HEAD_MAX] = {0};
    memcpy(head, data, size < sizeof head ? size : sizeof head);
    frames(head, false);
    frames(head, true);
    places(str_make(data, size));
    relay(str_make(data, size));
    return 0;
}
