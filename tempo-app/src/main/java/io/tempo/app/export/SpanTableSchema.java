package io.tempo.app.export;

import io.tempo.core.parquet.Codec;
import io.tempo.core.parquet.ColumnOptions;
import io.tempo.core.parquet.Encoding;
import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.GroupKind;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.PhysicalType;
import io.tempo.core.parquet.schema.Repetition;
import io.tempo.core.parquet.schema.SchemaNode;

import java.util.List;

/**
 * The schema of exported Parquet files, with a row for each span. The views in {@code docs/sql.md}
 * have the same columns, so that SQL queries run on both.
 */
final class SpanTableSchema {

    static final ParquetSchema SCHEMA =
            new ParquetSchema(
                    new SchemaNode.Group(
                            "spans",
                            Repetition.REQUIRED,
                            GroupKind.NONE,
                            List.of(
                                    text("trace_id", Repetition.REQUIRED),
                                    text("span_id", Repetition.REQUIRED),
                                    text("parent_span_id", Repetition.OPTIONAL),
                                    text("service_name", Repetition.OPTIONAL),
                                    text("name", Repetition.REQUIRED),
                                    text("kind", Repetition.REQUIRED),
                                    time("start_time"),
                                    new SchemaNode.Primitive(
                                            "duration_ms",
                                            Repetition.REQUIRED,
                                            PhysicalType.DOUBLE,
                                            Annotation.NONE),
                                    text("status", Repetition.REQUIRED),
                                    text("status_message", Repetition.OPTIONAL),
                                    text("scope_name", Repetition.OPTIONAL),
                                    text("scope_version", Repetition.OPTIONAL),
                                    attributes("resource_attributes"),
                                    attributes("attributes"),
                                    list(
                                            "events",
                                            time("time"),
                                            text("name", Repetition.REQUIRED),
                                            attributes("attributes")),
                                    list(
                                            "links",
                                            text("trace_id", Repetition.REQUIRED),
                                            text("span_id", Repetition.REQUIRED),
                                            attributes("attributes")))));

    static final List<ColumnOptions> OPTIONS =
            SCHEMA.leaves().stream().map(SpanTableSchema::options).toList();

    private SpanTableSchema() {}

    /** Returns the index of the leaf column with this path. */
    static int leaf(String path) {
        return SCHEMA.leaf(path).ordinal();
    }

    private static ColumnOptions options(Leaf leaf) {
        Encoding encoding =
                switch (leaf.type()) {
                    case BYTE_ARRAY -> Encoding.DICTIONARY;
                    case INT32, INT64 -> Encoding.DELTA_BINARY_PACKED;
                    case DOUBLE, BOOLEAN -> Encoding.PLAIN;
                };
        return new ColumnOptions(encoding, Codec.ZSTD, true);
    }

    private static SchemaNode text(String name, Repetition repetition) {
        return new SchemaNode.Primitive(
                name, repetition, PhysicalType.BYTE_ARRAY, Annotation.STRING);
    }

    private static SchemaNode time(String name) {
        return new SchemaNode.Primitive(
                name, Repetition.REQUIRED, PhysicalType.INT64, Annotation.TIMESTAMP_MICROS);
    }

    /** Returns the schema of a string map, in the three levels that Parquet requires. */
    private static SchemaNode attributes(String name) {
        return new SchemaNode.Group(
                name,
                Repetition.REQUIRED,
                GroupKind.MAP,
                List.of(
                        new SchemaNode.Group(
                                "key_value",
                                Repetition.REPEATED,
                                GroupKind.NONE,
                                List.of(
                                        text("key", Repetition.REQUIRED),
                                        text("value", Repetition.REQUIRED)))));
    }

    private static SchemaNode list(String name, SchemaNode... fields) {
        return new SchemaNode.Group(
                name,
                Repetition.REQUIRED,
                GroupKind.LIST,
                List.of(
                        new SchemaNode.Group(
                                "list",
                                Repetition.REPEATED,
                                GroupKind.NONE,
                                List.of(
                                        new SchemaNode.Group(
                                                "element",
                                                Repetition.REQUIRED,
                                                GroupKind.NONE,
                                                List.of(fields))))));
    }
}
