// libyaml's events as flat structs. Its own are unions that the caller must free.
#ifndef CYAML_H
#define CYAML_H

#include <stddef.h>
#include <stdint.h>

enum cyaml_kind {
    CYAML_END,
    CYAML_DOCUMENT,
    CYAML_DOCUMENT_END,
    CYAML_MAP,
    CYAML_MAP_END,
    CYAML_LIST,
    CYAML_LIST_END,
    CYAML_SCALAR,
    CYAML_ALIAS,
};

// Texts end with a zero byte and are good until the next event; `text` may hold zero bytes, too.
struct cyaml_event {
    enum cyaml_kind kind;
    // From 1 on.
    size_t line;
    const char *text;
    size_t count;
    int is_plain;
    // NULL where there is none.
    const char *anchor, *tag;
};

struct cyaml_reader;

// Reads bytes that stay where they are until it is closed; NULL when there is no memory.
struct cyaml_reader *cyaml_open(const uint8_t *bytes, size_t count);
// 0, or -1 when the text is broken: then `text` says why, and `line` where.
int cyaml_next(struct cyaml_reader *reader, struct cyaml_event *event);
void cyaml_close(struct cyaml_reader *reader);

struct cyaml_writer;

enum cyaml_style { CYAML_PLAIN, CYAML_QUOTED, CYAML_BLOCK };

struct cyaml_writer *cyaml_begin(void);
// Of the kinds above, all but aliases and texts.
int cyaml_put(struct cyaml_writer *writer, enum cyaml_kind kind, int is_empty);
int cyaml_put_text(struct cyaml_writer *writer, const char *text, size_t count, enum cyaml_style style);
// What was written up to now; it stays the writer's.
const uint8_t *cyaml_written(struct cyaml_writer *writer, size_t *count);
void cyaml_finish(struct cyaml_writer *writer);

#endif
