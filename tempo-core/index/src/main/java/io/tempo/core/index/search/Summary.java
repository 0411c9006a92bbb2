package io.tempo.core.index.search;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * The directory of a file's summary: its fields, and the pages that have their values. Immutable.
 *
 * @param valueHashes the number of entries in the file's value index
 * @param fields by {@linkplain FieldNames name}
 */
record Summary(
        IndexCompleteness coverage, long valueHashes, Map<String, Field> fields, long memoryBytes)
        implements Cacheable {
    static final String PART = "summary.1";
    static final String VALUES_PART = "values.1";

    /**
     * One field of the summary, with the number of the page of {@link #VALUES_PART} that has its
     * {@link FieldValues}.
     */
    record Field(FieldPresence presence, int page) {}

    /** A decoded page of {@link #VALUES_PART}: the values of some fields, by the fields' names. */
    record ValuesPage(Map<String, FieldValues> fields, long memoryBytes) implements Cacheable {
        static ValuesPage decode(ByteBuffer page, int rowGroups) throws IOException {
            PageInput in = new PageInput(page);
            Map<String, FieldValues> fields = new HashMap<>();
            long bytes = 0;
            while (in.remaining() > 0) {
                String name = in.readText();
                FieldValues values = FieldValues.read(in);
                fields.put(name, values);
                bytes += FieldPresence.memoryBytes(name, 0) + values.memoryBytes(rowGroups);
            }
            return new ValuesPage(fields, bytes);
        }
    }

    static Summary of(IndexFile file) throws IOException {
        return file.decoded(PART, 0, Summary.class, page -> decode(page, file.rowGroups()));
    }

    static Summary decode(ByteBuffer page, int rowGroups) throws IOException {
        PageInput in = new PageInput(page);
        IndexCompleteness coverage = IndexCompleteness.read(in);
        long valueHashes = in.readVarint();
        Map<String, Field> fields = new HashMap<>();
        long bytes = FieldPresence.memoryBytes("", rowGroups);
        for (int count = in.readCount(); count > 0; count--) {
            String name = in.readText();
            fields.put(name, new Field(FieldPresence.read(in), in.readVarint(Integer.MAX_VALUE)));
            bytes += FieldPresence.memoryBytes(name, rowGroups);
        }
        return new Summary(coverage, valueHashes, fields, bytes);
    }

    /** The values of one of the fields; reads their page unless it is cached. */
    FieldValues values(IndexFile file, String name) throws IOException {
        int number = fields.get(name).page;
        FieldValues values =
                file.decoded(
                                VALUES_PART,
                                number,
                                ValuesPage.class,
                                page -> ValuesPage.decode(page, file.rowGroups()))
                        .fields
                        .get(name);
        if (values == null) {
            throw file.damaged(VALUES_PART, number, "a field of the summary is missing");
        }
        return values;
    }
}
