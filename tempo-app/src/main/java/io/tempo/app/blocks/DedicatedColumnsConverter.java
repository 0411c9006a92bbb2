package io.tempo.app.blocks;

import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Parses a comma-separated list of dedicated columns. Each is a TraceQL attribute, with an optional
 * type or option after a colon: {@code span.server.port:int}.
 */
final class DedicatedColumnsConverter implements ITypeConverter<List<DedicatedColumn>> {

    @Override
    public List<DedicatedColumn> convert(String value) {
        return value.isBlank()
                ? List.of()
                : Arrays.stream(value.split(",", -1))
                        .map(DedicatedColumnsConverter::column)
                        .toList();
    }

    private static DedicatedColumn column(String value) {
        String attribute = value.strip();
        DedicatedColumn.Type type = DedicatedColumn.Type.STRING;
        Set<DedicatedColumn.Option> options = Set.of();
        int colon = attribute.lastIndexOf(':');
        if (colon > 0) {
            // Keys may have colons themselves.
            String special = attribute.substring(colon + 1);
            switch (special) {
                case "string" -> {}
                case "int" -> type = DedicatedColumn.Type.INT;
                case "array" -> options = Set.of(DedicatedColumn.Option.ARRAY);
                case "blob" -> options = Set.of(DedicatedColumn.Option.BLOB);
                default -> colon = -1;
            }
        }
        if (colon > 0) {
            attribute = attribute.substring(0, colon);
        }
        int dot = attribute.indexOf('.');
        try {
            if (dot > 0) {
                return new DedicatedColumn(
                        DedicatedColumns.scope(attribute.substring(0, dot)),
                        attribute.substring(dot + 1),
                        type,
                        options);
            }
        } catch (IllegalArgumentException wrong) {
            // The exception below reports it.
        }
        throw new TypeConversionException(
                "expected an attribute such as span.http.route, resource.cloud.region or"
                        + " event.level, found '"
                        + value
                        + "'");
    }
}
