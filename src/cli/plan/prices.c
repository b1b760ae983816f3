/*
 * Parses price tables whose cells are separated by tabs, semicolons or commas. The character after the first "machine"
 * or "disk" is the separator, so "disk;18,50" has a decimal comma. Rows without the name of an item are titles or notes
 * and are ignored, and so are cells after the price.
 */
#include "cli/plan/prices.h"

#include "os/saved_text.h"

#include <math.h>
#include <stdio.h>

const struct price_row price_rows[PRICES] = {
    [PRICE_MACHINE] = {"machine", "machines"},
    [PRICE_DISK] = {"disk", "TB of disk"},
    [PRICE_TRAFFIC] = {"traffic", "TB between zones"},
};

enum { CELLS = 3, DAYS_A_MONTH = 30 };

static int price_of(struct str name)
{
    for (int i = 0; i < PRICES; i++)
        if (str_ieq(name, str_from(price_rows[i].name)))
            return i;
    return -1;
}

/* Returns the character after the first item name. */
static char separator_of(struct str all)
{
    struct str text = all, row;
    while (str_split(&text, '\n', &row)) {
        row = str_trim(row);
        if (row.len && row.ptr[0] == '"')
            row = str_skip(row, 1);
        size_t end = 0;
        while (end < row.len && !strchr("\t;,\"", row.ptr[end]))
            end++;
        struct str rest = str_skip(row, end);
        if (rest.len && rest.ptr[0] == '"')
            rest = str_skip(rest, 1);
        if (rest.len && price_of(str_trim(str_make(row.ptr, end))) >= 0)
            return rest.ptr[0];
    }
    return all.len && memchr(all.ptr, ';', all.len) ? ';' : ',';
}

/* Removes the first cell from the row and returns it. It may be in quotes and then contain separators. */
static struct str take_cell(struct str *row, char separator)
{
    struct str cell;
    *row = str_trim(*row);
    if (row->len && row->ptr[0] == '"') {
        const char *end = memchr(row->ptr + 1, '"', row->len - 1);
        cell = str_make(row->ptr + 1, end ? (size_t)(end - row->ptr) - 1 : row->len - 1);
        *row = str_skip(*row, cell.len + 2);
        struct str rest;
        str_split(row, separator, &rest);
        return str_trim(cell);
    }
    return str_split(row, separator, &cell) ? str_trim(cell) : STR_LIT("");
}

/* Splits "410,50 EUR" into the number and the text beside it. */
static struct str number_in(struct str cell, struct str *beside)
{
    size_t from = 0, to = cell.len;
    while (from < to && !char_is_digit(cell.ptr[from]))
        from++;
    while (to > from && !char_is_digit(cell.ptr[to - 1]))
        to--;
    *beside = str_trim(from ? str_make(cell.ptr, from) : str_skip(cell, to));
    const struct str fixed_space = STR_LIT("\xC2\xA0"); /* spreadsheets put it between a price and its currency */
    if (str_starts(*beside, fixed_space))
        *beside = str_skip(*beside, fixed_space.len);
    if (str_ends(*beside, fixed_space))
        beside->len -= fixed_space.len;
    return str_make(cell.ptr + from, to - from);
}

static void set_currency(struct prices *p, struct str name)
{
    if (name.len && p->currency[0] == '\0')
        snprintf(p->currency, sizeof p->currency, "%.*s", STR_ARG(name));
}

static int read_price(struct prices *p, enum price which, const struct str *cells, char separator, struct err *err)
{
    struct str beside, unused, number = number_in(cells[1], &beside), next = number_in(cells[2], &unused);
    double more;
    if (number.len == 0)
        return err_set(err, 0, "has no price");
    if (memchr(beside.ptr ? beside.ptr : "", '-', beside.len))
        return err_set(err, 0, "is below 0");
    if (separator == ',' && next.len && next.len == cells[2].len && amount_number(next, true, &more, NULL) == 0)
        return err_set(err, 0,
                       "has a comma in its price; put the price in quotes, or separate the cells with semicolons");
    set_currency(p, beside);
    p->known[which] = true;
    return amount_number(number, false, &p->price[which], err);
}

static int read_row(struct prices *p, const struct str *cells, char separator, struct err *err)
{
    double number;
    int which = price_of(cells[0]);
    if (which >= 0)
        return read_price(p, (enum price)which, cells, separator, err);
    if (str_ieq(cells[0], STR_LIT("currency")))
        snprintf(p->currency, sizeof p->currency, "%.*s", STR_ARG(cells[1]));
    else if (cells[0].len && cells[1].len && amount_number(cells[1], true, &number, NULL) == 0)
        return err_set(err, 0, "is not an item that a plan knows: machine, disk, traffic or currency");
    return 0;
}

int prices_read(struct prices *p, struct str text, const char *path, struct err *err)
{
    char separator = separator_of(text);
    struct str row, cells[CELLS];
    struct err why;
    *p = (struct prices){0};
    for (int line = 1; str_split(&text, '\n', &row); line++) {
        for (int i = 0; i < CELLS; i++)
            cells[i] = take_cell(&row, separator);
        if (read_row(p, cells, separator, &why))
            return err_set(err, 0, "%s, line %d: \"%.*s\" %.*s %s", path, line, STR_ARG(cells[0]), STR_ARG(cells[1]),
                           why.text);
    }
    for (int i = 0; i < PRICES; i++)
        if (p->known[i])
            return 0;
    return err_set(err, 0, "%s has no price; write rows like machine;410.50 for the items machine, disk and traffic",
                   path);
}

int prices_load(struct prices *p, const char *path, struct err *err)
{
    struct buf text = {0};
    int failed = saved_text_load(&text, path, err) || prices_read(p, buf_str(&text), path, err);
    buf_free(&text);
    return failed;
}

/* Calculates the bytes that one message causes between zones: its replicas in other zones, and producers and consumers
 * outside the master's zone. */
static double bytes_between_zones(const struct figures *f)
{
    double zones = f->all[ZONES].value, copies = f->all[COPIES].value, size = f->all[SIZE].value;
    double stored = size + f->all[STORED].value;
    return (copies - fmax(1, copies / zones)) * stored +
           (size + f->all[SENT].value + f->all[GROUPS].value * stored) * (zones - 1) / zones;
}

double prices_amount(enum price which, const struct figures *f, const struct sizing *s)
{
    switch (which) {
    case PRICE_MACHINE:
        return s->machines;
    case PRICE_DISK:
        return s->machines * f->all[DISK].value / 1e12;
    default:
        return f->all[ZONES].value > 1 ? f->all[PER_DAY].value * DAYS_A_MONTH * bytes_between_zones(f) / 1e12 : 0;
    }
}
