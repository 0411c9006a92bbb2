package io.tempo.core.parquet;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.hardwood.InputFile;
import dev.hardwood.reader.ColumnReader;
import dev.hardwood.reader.LayerKind;
import dev.hardwood.reader.ParquetFileReader;

import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.Repetition;
import io.tempo.core.parquet.schema.SchemaNode;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** An independent reader: the entries of a leaf over all row groups, as text. */
final class Hardwood {

    private final Leaf leaf;
    private final ColumnReader column;
    private final List<String> entries = new ArrayList<>();

    /** Of the nodes on the leaf's path that have a definition level, by that level less one. */
    private final List<Repetition> levels = new ArrayList<>();

    private Hardwood(ParquetSchema schema, Leaf leaf, ColumnReader column) {
        this.leaf = leaf;
        this.column = column;
        List<SchemaNode> siblings = schema.root().children();
        for (String name : leaf.path().split("\\.")) {
            SchemaNode node =
                    siblings.stream().filter(n -> n.name().equals(name)).findFirst().orElseThrow();
            if (node.repetition() != Repetition.REQUIRED) {
                levels.add(node.repetition());
            }
            siblings = node instanceof SchemaNode.Group group ? group.children() : List.of();
        }
    }

    /** The same lines as {@link RandomColumns#entries}. */
    static List<String> entries(byte[] file, ParquetSchema schema, Leaf leaf) throws IOException {
        try (ParquetFileReader reader =
                        ParquetFileReader.open(InputFile.of(ByteBuffer.wrap(file)));
                ColumnReader column = reader.columnReader(leaf.ordinal())) {
            Hardwood read = new Hardwood(schema, leaf, column);
            while (column.nextBatch()) {
                for (int row = 0; row < column.getRecordCount(); row++) {
                    read.add(0, row, 0, 0);
                }
            }
            return read.entries;
        }
    }

    /** Turns an item of one of Hardwood's layers back into repetition and definition levels. */
    private void add(int layer, int item, int repetition, int definition) {
        boolean isLeaf = layer == column.getLayerCount();
        if ((isLeaf ? column.getLeafValidity() : column.getLayerValidity(layer)).isNull(item)) {
            entries.add(repetition + " " + definition + " null");
        } else if (isLeaf) {
            entries.add(repetition + " " + leaf.maxDefinition() + " " + value(item));
        } else if (column.getLayerKind(layer) == LayerKind.STRUCT) {
            add(layer + 1, item, repetition, definition + 1);
        } else {
            // One layer stands for an optional list and its repeated group.
            int ofList = definition + (levels.get(definition) == Repetition.OPTIONAL ? 1 : 0);
            int depth = Collections.frequency(levels.subList(0, ofList + 1), Repetition.REPEATED);
            int[] offsets = column.getLayerOffsets(layer);
            if (offsets[item] == offsets[item + 1]) {
                entries.add(repetition + " " + ofList + " null");
            }
            for (int child = offsets[item]; child < offsets[item + 1]; child++) {
                add(layer + 1, child, child == offsets[item] ? repetition : depth, ofList + 1);
            }
        }
    }

    private String value(int at) {
        return switch (leaf.type()) {
            case BOOLEAN -> column.getBooleans()[at] ? "1" : "0";
            case INT32 ->
                    leaf.annotation() == Annotation.UINT32
                            ? Integer.toUnsignedString(column.getInts()[at])
                            : Integer.toString(column.getInts()[at]);
            case INT64 -> Long.toString(column.getLongs()[at]);
            case DOUBLE -> Long.toString(Double.doubleToRawLongBits(column.getDoubles()[at]));
            case BYTE_ARRAY -> new String(column.getBinaries()[at], ISO_8859_1);
        };
    }
}
