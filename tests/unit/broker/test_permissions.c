/*
 * Every request that a broker serves, asked for by nobody, with a wrong signature, by a user without rights, with all but
 * one of the needed rights, and with exactly these: tests/harness/data/permissions.tsv says which.
 */
#include "unit/broker/broker_fixture.h"

#include "broker/access/users.h"
#include "sources.h"
#include "wire/remoting/signature.h"

enum { COLUMNS = 4, NEEDS_MAX = 4 };

struct row {
    int32_t code;
    struct str name, needs, body;
};

/* What any request may have in its header: it takes what it knows. */
static const char *const fields[][2] = {
    {"READ_AHEAD_MODE", "0"},
    {"a", "G"},
    {"b", "T"},
    {"batch", "false"},
    {"beginTimestamp", "0"},
    {"bname", "broker-a"},
    {"bornHost", "127.0.0.1:1"},
    {"bornTimestamp", "0"},
    {"boundaryType", "LOWER"},
    {"brokerId", "1"},
    {"bucket", "0"},
    {"c", "TBW102"},
    {"checkStoreTime", "0"},
    {"classCRC", "0"},
    {"className", "x"},
    {"cleanOffset", "false"},
    {"clientID", "c"},
    {"clientId", "c"},
    {"commitLogOffset", "0"},
    {"commitOffset", "0"},
    {"commitOrRollback", "0"},
    {"compareGroup", "G"},
    {"configType", "topics"},
    {"consumerGroup", "G"},
    {"count", "1"},
    {"d", "0"},
    {"defaultTopic", "TBW102"},
    {"defaultTopicQueueNums", "0"},
    {"delayLevel", "1"},
    {"destGroup", "G"},
    {"differs", "false"},
    {"dueAfter", "0"},
    {"e", "0"},
    {"endTimestamp", "0"},
    {"exp", "*"},
    {"expType", "TAG"},
    {"expressionType", "TAG"},
    {"extraInfo", "0 1 60000 0 0 broker-a 0"},
    {"f", "0"},
    {"fetches", "false"},
    {"filterServerAddr", "127.0.0.1:1"},
    {"flag", "0"},
    {"force", "false"},
    {"fromTransactionCheck", "false"},
    {"g", "0"},
    {"group", "G"},
    {"groupName", "G"},
    {"groupSysFlag", "0"},
    {"h", "0"},
    {"i", ""},
    {"index", "0"},
    {"indexLastUpdatePhyoffset", "0"},
    {"indexLastUpdateTimestamp", "0"},
    {"initMode", "0"},
    {"invisibleTime", "0"},
    {"isForce", "false"},
    {"isOrder", "false"},
    {"j", "0"},
    {"jstackEnable", "false"},
    {"k", "false"},
    {"key", "x"},
    {"l", "0"},
    {"leavingBroker", "b"},
    {"logBegin", "0"},
    {"logEnd", "0"},
    {"m", "false"},
    {"maxMsgBytes", "0"},
    {"maxMsgNum", "1"},
    {"maxMsgNums", "1"},
    {"maxNum", "1"},
    {"maxOffset", "0"},
    {"maxReconsumeTimes", "0"},
    {"messages", "1"},
    {"minOffset", "0"},
    {"msgId", "x"},
    {"n", "broker-a"},
    {"nextBeginOffset", "0"},
    {"offline", "false"},
    {"offset", "0"},
    {"offsetMsgId", "x"},
    {"order", "false"},
    {"originMsgId", "x"},
    {"originTopic", "T"},
    {"parentTopic", "T"},
    {"perm", "6"},
    {"pollTime", "0"},
    {"popTime", "0"},
    {"producerGroup", "G"},
    {"properties", ""},
    {"proxyId", "p"},
    {"queueId", "0"},
    {"queueOffset", "0"},
    {"readQueueNums", "8"},
    {"readable", "true"},
    {"recallHandle", "x"},
    {"reconsumeTimes", "0"},
    {"requestSource", "0"},
    {"reviveQid", "0"},
    {"setZeroIfNotFound", "false"},
    {"shard", "two"},
    {"shardId", "1"},
    {"srcGroup", "G"},
    {"statsKey", "x"},
    {"statsName", "x"},
    {"storeHost", "127.0.0.1:1"},
    {"storeTimestamp", "0"},
    {"subVersion", "0"},
    {"subject", "User:x"},
    {"subscription", "*"},
    {"suggestWhichBrokerId", "0"},
    {"suspendTimeoutMillis", "0"},
    {"sysFlag", "0"},
    {"table", "topics"},
    {"timestamp", "0"},
    {"topic", "T"},
    {"topicFilterType", "SINGLE_TAG"},
    {"topicSysFlag", "0"},
    {"tranStateTableOffset", "0"},
    {"unitMode", "false"},
    {"username", "x"},
    {"waitsIn", "SCHEDULE_TOPIC_XXXX"},
    {"writeQueueNums", "8"},
};

static struct fixture f;
static struct client *c;
static const struct caller own;

static int setup(void **state)
{
    static const char *const settings[] = {"authenticationEnabled",
                                           "true",
                                           "authorizationEnabled",
                                           "true",
                                           "initAuthenticationUser",
                                           "{\"username\":\"root\",\"password\":\"root-secret\"}",
                                           NULL};
    const struct user_info user = {.username = STR_LIT("user"), .password = STR_LIT("user-secret")};
    struct refusal no;
    fixture_start(&f, settings);
    assert_true(access_create_user(f.b->access, &own, &user, &no));
    c = client_new(&f);
    return 0;
}

static int teardown(void **state)
{
    client_free(c);
    fixture_stop(&f);
    return 0;
}

/* ---- asking ---- */

static void write_fields(struct rem_frame *frame)
{
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        rem_frame_str(frame, fields[i][0], str_from(fields[i][1]));
}

/* secret NULL: unsigned. */
static int32_t ask(const struct row *r, const char *user, const char *secret)
{
    struct buf out = {0};
    struct rem_frame frame;
    rem_frame_begin(&frame, &out, r->code);
    write_fields(&frame);
    if (secret) {
        assert_true(rem_sign_as(str_from(user), str_from(secret)));
        rem_frame_sign(&frame, rem_own_signer(), r->body);
    }
    rem_frame_header_end(&frame, 0, ++c->opaque, STR_NULL);
    buf_add_str(&out, r->body);
    rem_frame_finish(&frame, 0);
    client_write(c, &out);
    buf_free(&out);
    return client_answer(c);
}

static bool answered(struct str text)
{
    return c->answer.code == RESP_NO_PERMISSION && str_find(c->answer.remark, text) >= 0;
}

/* ---- rights ---- */

/* "Topic:T=Sub|Get": the last of the actions will do as well as the others. */
static void allow(struct str need)
{
    struct refusal no;
    struct str resource, action = STR_NULL;
    assert_true(str_split(&need, '=', &resource));
    while (str_split(&need, '|', &action))
        ;
    const struct policy_entry entry = {resource, &action, NULL, 1, 0, STR_LIT("Allow")};
    const struct policy policy = {STR_LIT("Custom"), &entry, 1};
    const struct acl_info acl = {STR_LIT("User:user"), &policy, 1};
    if (!access_put_acl(f.b->access, &own, &acl, &no))
        fail_msg("%s", no.text);
}

/* All the needs but one; without == count: all. */
static void allow_but(const struct str *needs, size_t count, size_t without)
{
    struct refusal no;
    access_delete_acl(f.b->access, &own, STR_LIT("User:user"), STR_NULL, STR_NULL, &no);
    for (size_t i = 0; i < count; i++)
        if (i != without)
            allow(needs[i]);
}

/* ---- the table ---- */

static bool wrong(const struct row *r, const char *when)
{
    printf("%d %.*s, %s: %d \"%.*s\"\n", r->code, STR_ARG(r->name), when, c->answer.code, STR_ARG(c->answer.remark));
    return false;
}

/* The refusal says which action is missing. */
static bool names_action(struct str need)
{
    struct str actions = str_skip(need, (size_t)str_find(need, STR_LIT("=")) + 1), one;
    int at = (int)str_find(c->answer.remark, STR_LIT("Needed: "));
    bool all = at >= 0;
    while (all && str_split(&actions, '|', &one))
        all = str_find(str_skip(c->answer.remark, (size_t)at), one) >= 0;
    return all;
}

static bool check_rights(const struct row *r)
{
    struct str needs[NEEDS_MAX], rest = r->needs;
    const struct str refused = STR_LIT("has no permission to access");
    size_t n = 0;
    while (str_split(&rest, ' ', &needs[n]))
        n++;
    for (size_t i = 0; i < n; i++) {
        allow_but(needs, n, i);
        ask(r, "user", "user-secret");
        if (!answered(refused) || !names_action(needs[i]))
            return wrong(r, "with a right too few");
    }
    allow_but(needs, n, n);
    ask(r, "user", "user-secret");
    return !answered(refused) || wrong(r, "with the needed rights");
}

static bool check(const struct row *r)
{
    if (str_eqz(r->needs, "nothing")) {
        ask(r, NULL, NULL);
        return c->answer.code != RESP_NO_PERMISSION || wrong(r, "by nobody");
    }
    ask(r, NULL, NULL);
    if (!answered(STR_LIT("username cannot be null.")))
        return wrong(r, "by nobody");
    ask(r, "user", "wrong-secret");
    if (!answered(STR_LIT("check signature failed.")))
        return wrong(r, "with a wrong signature");
    if (str_eqz(r->needs, "login")) {
        ask(r, "user", "user-secret");
        return c->answer.code == RESP_SUCCESS || wrong(r, "by a user");
    }
    return str_eqz(r->needs, "message") || check_rights(r);
}

static struct str read_file(const char *path, char *to, size_t size)
{
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    struct str text = str_make(to, fread(to, 1, size, file));
    fclose(file);
    return text;
}

static void test_every_request_needs_its_rights(void **state)
{
    static char table[65536], served[65536];
    struct str rest = read_file(source_file("tests/harness/data/permissions.tsv"), table, sizeof table), line;
    int rows = 0, bad = 0, wanted = 0;
    while (str_split(&rest, '\n', &line)) {
        struct str columns[COLUMNS] = {{0}};
        if (line.len == 0 || line.ptr[0] < '0' ||
            line.ptr[0] > '9') /* comments, and gRPC calls: tests/server/tenants */
            continue;
        for (size_t i = 0; i < COLUMNS && str_split(&line, '\t', &columns[i]); i++)
            ;
        struct row r = {.name = columns[1], .needs = columns[2], .body = columns[3]};
        assert_true(str_to_i32(columns[0], &r.code));
        bad += !check(&r);
        rows++;
    }
    rest = read_file(source_file("tests/harness/data/request-codes.tsv"), served, sizeof served);
    while (str_split(&rest, '\n', &line))
        wanted += str_find(line, STR_LIT("\tbroker\tserved")) > 0;
    assert_int_equal(bad, 0);
    assert_int_equal(rows, wanted); /* a new request has a row here too */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_request_needs_its_rights)};
    return cmocka_run_group_tests(tests, setup, teardown);
}
