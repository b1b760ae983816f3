#include "server/fault/packer.h"

#include <semaphore.h>

static void ignore(void *arg, enum crocket_level level, const char *text)
{
}

crocket_producer *packer_new(const char *namesrv)
{
    const char *const settings[][2] = {
        {"namesrvAddr", namesrv},   {"retryTimesWhenSendFailed", "0"},  {"sendElsewhereAfter", "0"},
        {"sendMsgTimeout", "1000"}, {"pollNameServerInterval", "1000"},
    };
    crocket_client *client = crocket_client_new();
    bool good = client != NULL;
    crocket_log(CROCKET_ERROR, ignore, NULL); /* servers die all the time */
    for (size_t i = 0; good && i < sizeof settings / sizeof settings[0]; i++)
        good = crocket_set(client, settings[i][0], settings[i][1], NULL);
    crocket_producer *packer = good ? crocket_producer_new(client, "packers", NULL) : NULL;
    crocket_client_free(client);
    return packer;
}

struct packer_result {
    bool *stored;
    sem_t *done;
};

static void take_result(void *arg, crocket_message *message, const crocket_error *err)
{
    const struct packer_result *r = arg;
    *r->stored = err == NULL && crocket_message_status(message) == CROCKET_SEND_OK;
    sem_post(r->done);
}

size_t packer_send(crocket_producer *packer, crocket_message *messages[PACKER_BURST], bool stored[PACKER_BURST])
{
    struct packer_result results[PACKER_BURST];
    size_t under_way = 0, count = 0;
    sem_t done;
    sem_init(&done, 0, 0);
    for (size_t i = 0; i < PACKER_BURST; i++) {
        stored[i] = false;
        results[i] = (struct packer_result){&stored[i], &done};
        under_way += crocket_send_async(packer, messages[i], take_result, &results[i], NULL);
    }
    while (under_way)
        under_way -= sem_wait(&done) == 0;
    sem_destroy(&done);
    for (size_t i = 0; i < PACKER_BURST; i++)
        count += stored[i];
    return count;
}
