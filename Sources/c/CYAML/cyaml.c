#include "cyaml.h"

#include <stdlib.h>
#include <string.h>
#include <yaml.h>

struct cyaml_reader {
    yaml_parser_t parser;
    yaml_event_t event;
};

struct cyaml_reader *cyaml_open(const uint8_t *bytes, size_t count) {
    struct cyaml_reader *reader = calloc(1, sizeof *reader);
    if (reader == NULL) return NULL;
    if (!yaml_parser_initialize(&reader->parser)) {
        free(reader);
        return NULL;
    }
    yaml_parser_set_encoding(&reader->parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&reader->parser, bytes, count);
    return reader;
}

void cyaml_close(struct cyaml_reader *reader) {
    yaml_event_delete(&reader->event);
    yaml_parser_delete(&reader->parser);
    free(reader);
}

static int broken(struct cyaml_reader *reader, struct cyaml_event *event) {
    const char *problem = reader->parser.problem;
    event->text = problem != NULL ? problem : "out of memory";
    event->count = strlen(event->text);
    event->line = reader->parser.problem_mark.line + 1;
    return -1;
}

static void take_scalar(const yaml_event_t *found, struct cyaml_event *event) {
    event->kind = CYAML_SCALAR;
    event->text = (const char *)found->data.scalar.value;
    event->count = found->data.scalar.length;
    event->is_plain = found->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    event->anchor = (const char *)found->data.scalar.anchor;
    event->tag = (const char *)found->data.scalar.tag;
}

int cyaml_next(struct cyaml_reader *reader, struct cyaml_event *event) {
    yaml_event_t *found = &reader->event;
    memset(event, 0, sizeof *event);
    do {
        yaml_event_delete(found);
        if (!yaml_parser_parse(&reader->parser, found)) return broken(reader, event);
    } while (found->type == YAML_STREAM_START_EVENT);
    event->line = found->start_mark.line + 1;
    switch (found->type) {
    case YAML_DOCUMENT_START_EVENT: event->kind = CYAML_DOCUMENT; break;
    case YAML_DOCUMENT_END_EVENT: event->kind = CYAML_DOCUMENT_END; break;
    case YAML_MAPPING_START_EVENT:
        event->kind = CYAML_MAP;
        event->anchor = (const char *)found->data.mapping_start.anchor;
        event->tag = (const char *)found->data.mapping_start.tag;
        break;
    case YAML_MAPPING_END_EVENT: event->kind = CYAML_MAP_END; break;
    case YAML_SEQUENCE_START_EVENT:
        event->kind = CYAML_LIST;
        event->anchor = (const char *)found->data.sequence_start.anchor;
        event->tag = (const char *)found->data.sequence_start.tag;
        break;
    case YAML_SEQUENCE_END_EVENT: event->kind = CYAML_LIST_END; break;
    case YAML_SCALAR_EVENT: take_scalar(found, event); break;
    case YAML_ALIAS_EVENT:
        event->kind = CYAML_ALIAS;
        event->anchor = (const char *)found->data.alias.anchor;
        break;
    default: event->kind = CYAML_END;
    }
    return 0;
}

struct cyaml_writer {
    yaml_emitter_t emitter;
    uint8_t *bytes;
    size_t count, room;
};

static int append(void *data, unsigned char *bytes, size_t count) {
    struct cyaml_writer *writer = data;
    if (count > writer->room - writer->count) {
        size_t room = (writer->count + count) * 2;
        uint8_t *grown = realloc(writer->bytes, room);
        if (grown == NULL) return 0;
        writer->bytes = grown;
        writer->room = room;
    }
    memcpy(writer->bytes + writer->count, bytes, count);
    writer->count += count;
    return 1;
}

struct cyaml_writer *cyaml_begin(void) {
    struct cyaml_writer *writer = calloc(1, sizeof *writer);
    if (writer == NULL) return NULL;
    yaml_event_t event;
    if (!yaml_emitter_initialize(&writer->emitter)) {
        free(writer);
        return NULL;
    }
    yaml_emitter_set_output(&writer->emitter, append, writer);
    yaml_emitter_set_unicode(&writer->emitter, 1);
    // Long texts stay on their line.
    yaml_emitter_set_width(&writer->emitter, -1);
    if (!yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING) ||
        !yaml_emitter_emit(&writer->emitter, &event)) {
        cyaml_finish(writer);
        return NULL;
    }
    return writer;
}

void cyaml_finish(struct cyaml_writer *writer) {
    yaml_emitter_delete(&writer->emitter);
    free(writer->bytes);
    free(writer);
}

static int emit(struct cyaml_writer *writer, yaml_event_t *event, int is_made) {
    return is_made && yaml_emitter_emit(&writer->emitter, event) ? 0 : -1;
}

int cyaml_put(struct cyaml_writer *writer, enum cyaml_kind kind, int is_empty) {
    yaml_event_t event;
    int made = 0;
    switch (kind) {
    case CYAML_END: made = yaml_stream_end_event_initialize(&event); break;
    case CYAML_DOCUMENT: made = yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 0); break;
    case CYAML_DOCUMENT_END: made = yaml_document_end_event_initialize(&event, 1); break;
    case CYAML_MAP:
        made = yaml_mapping_start_event_initialize(
            &event, NULL, NULL, 1, is_empty ? YAML_FLOW_MAPPING_STYLE : YAML_BLOCK_MAPPING_STYLE);
        break;
    case CYAML_MAP_END: made = yaml_mapping_end_event_initialize(&event); break;
    case CYAML_LIST:
        made = yaml_sequence_start_event_initialize(
            &event, NULL, NULL, 1, is_empty ? YAML_FLOW_SEQUENCE_STYLE : YAML_BLOCK_SEQUENCE_STYLE);
        break;
    case CYAML_LIST_END: made = yaml_sequence_end_event_initialize(&event); break;
    default: break;
    }
    return emit(writer, &event, made);
}

int cyaml_put_text(struct cyaml_writer *writer, const char *text, size_t count, enum cyaml_style style) {
    static const yaml_scalar_style_t styles[] = {
        YAML_PLAIN_SCALAR_STYLE, YAML_DOUBLE_QUOTED_SCALAR_STYLE, YAML_LITERAL_SCALAR_STYLE};
    yaml_event_t event;
    int made = yaml_scalar_event_initialize(
        &event, NULL, NULL, (const yaml_char_t *)text, (int)count, 1, 1, styles[style]);
    return emit(writer, &event, made);
}

const uint8_t *cyaml_written(struct cyaml_writer *writer, size_t *count) {
    yaml_emitter_flush(&writer->emitter);
    *count = writer->count;
    return writer->bytes;
}
