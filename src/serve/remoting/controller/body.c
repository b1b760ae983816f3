/* JSON bodies of the controller's answers. */
#include "serve/remoting/controller/face_int.h"

static void write_ids(struct jw *w, const struct replica_set *s)
{
    jw_karray(w, "syncStateSet");
    for (size_t i = 0; i < s->in_sync.count; i++)
        jw_i64(w, s->in_sync.ids[i]);
    jw_end_array(w);
}

/* Returns the number of brokers in the group. One that has lost its data and got another id counts once. */
static int64_t count_replicas(const struct replica_set *s)
{
    int64_t n = 0;
    for (size_t i = 0; i < s->count; i++) {
        size_t k = i + 1;
        while (k < s->count && !str_eq(s->replicas[k].address, s->replicas[i].address))
            k++;
        n += k == s->count;
    }
    return n;
}

/* Writes the members that Java's controllers do not have. */
static void write_own_members(struct jw *w, const struct controller *c, const struct replica_set *s)
{
    jw_members(w, JW("replicas", count_replicas(s)), JW(CLUSTER_ID_FIELD, controller_cluster_id(c)),
               JW_BOOL("cleanElections", !controller_conf(c)->enableElectUncleanMaster));
    int64_t home = controller_home(c, s);
    if (home != NO_BROKER)
        jw_members(w, JW("homeId", home), JW("homeAddress", replica_address(s, home)));
}

void controller_write_in_sync(struct buf *out, const struct controller *c, const struct replica_set *s)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    write_ids(&w, s);
    jw_ki64(&w, "syncStateSetEpoch", s->in_sync_epoch);
    write_own_members(&w, c, s);
    jw_end_object(&w);
}

struct replica_role controller_role(const struct replica_set *s)
{
    return (struct replica_role){
        .master_broker_id = s->master,
        .master_address = replica_address(s, s->master),
        .master_epoch = s->master_epoch,
        .sync_state_set_epoch = s->in_sync_epoch,
    };
}

void controller_write_elected(struct buf *out, const struct controller *c, const struct replica_set *s)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_kobject(&w, "brokerMemberGroup");
    jw_kobject(&w, "brokerAddrs");
    for (size_t i = 0; i < s->count; i++) {
        jw_key_i64(&w, s->replicas[i].id, true); /* mqadmin 5.5 cannot read keys here that are plain numbers */
        jw_str(&w, s->replicas[i].address);
    }
    jw_end_object(&w);
    jw_members(&w, JW("brokerName", s->name), JW("cluster", s->cluster));
    jw_end_object(&w);
    write_ids(&w, s);
    write_own_members(&w, c, s);
    jw_end_object(&w);
}

static void write_health(struct jw *w, const struct controller *c, const struct replica_set *s, int64_t id)
{
    const struct health_report *health = controller_health(c, s->name, id);
    char slow[ASIDE_TEXT];
    enum pace_part part = controller_why_slow(c, s->name, id, slow);
    if (*slow)
        jw_members(w, JW("slow", str_from(slow)), JW("slowPart", (int64_t)part));
    if (health)
        jw_kstr(w, "health", str_from(health_name(health->verdict)));
    if (health && *health->disk)
        jw_kstr(w, "disk", str_from(health->disk));
}

static void write_replicas(struct jw *w, const char *key, const struct controller *c, const struct replica_set *s,
                           bool in_sync)
{
    jw_karray(w, key);
    for (size_t i = 0; i < s->count; i++) {
        const struct set_replica *r = &s->replicas[i];
        if (id_set_has(&s->in_sync, r->id) != in_sync)
            continue;
        jw_begin_object(w);
        jw_members(w, JW_BOOL("alive", controller_is_alive(c, s, r->id)), JW("brokerAddress", r->address),
                   JW("brokerId", r->id), JW("brokerName", s->name));
        /* Java's controllers do not have these members. */
        write_health(w, c, s, r->id);
        if (!in_sync)
            jw_ki64(w, "lacksForMs", controller_lacks_ms(c, s->name, r->id));
        jw_end_object(w);
    }
    jw_end_array(w);
}

void controller_write_replicas(struct buf *out, const struct controller *c, const struct json *names)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_kobject(&w, "replicasInfoTable");
    JSON_EACH(name, names) {
        const struct replica_set *s = controller_look(c, json_text(name));
        if (s == NULL)
            continue;
        jw_key(&w, s->name);
        jw_begin_object(&w);
        write_replicas(&w, "inSyncReplicas", c, s, true);
        jw_kstr(&w, "masterAddress", replica_address(s, s->master));
        if (s->master != NO_BROKER)
            jw_ki64(&w, "masterBrokerId", s->master);
        jw_ki64(&w, "masterEpoch", s->master_epoch);
        write_replicas(&w, "notInSyncReplicas", c, s, false);
        jw_ki64(&w, "syncStateSetEpoch", s->in_sync_epoch);
        jw_end_object(&w);
    }
    jw_end_object(&w);
    jw_end_object(&w);
}
