#include "store/around.h"

#include "store/store_int.h"

enum { FIRST_REACH = 4096, LAST_REACH = 16 << 20 };

bool store_record_around(struct store *s, int64_t offset, struct buf *bytes, struct msg_view *view)
{
    int64_t in_file = offset % clog_segment_size(s->log);
    for (int64_t reach = FIRST_REACH; reach <= LAST_REACH; reach *= 4) {
        int64_t back = reach < in_file ? reach : in_file, from = offset - back;
        uint8_t *p = buf_reserve(bytes, (size_t)(back + reach)) ? bytes->data : NULL;
        ssize_t n = p ? clog_read(s->log, from, p, (size_t)(back + reach)) : -1;
        if (n <= back)
            return false;
        for (int64_t i = back; i >= 0; i--)
            if (i + MSG_FIXED_V4 <= n && get_be64(p + i + MSG_POS_PHYSICAL_OFFSET) == (uint64_t)(from + i)) {
                enum msg_decode_status status = msg_decode(p + i, (size_t)(n - i), view);
                if (status == MSG_OK)
                    return true;
                if (status == MSG_INCOMPLETE)
                    break;
            }
    }
    return false;
}
