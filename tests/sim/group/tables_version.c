#include "tables_version.h"

#include "broker/broker.h"
#include "broker/ha/replicas.h"

int64_t tables_version(struct broker *b)
{
    struct replicas *rs = broker_replicas(b);
    return rs ? replicas_tables(rs) : 0;
}
