package io.tempo.core.testing;

import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/** Records that a Tempo distributor wrote of the first 80 golden requests. */
public final class TempoRecords {

    private TempoRecords() {}

    /** Their values, in order. */
    public static List<byte[]> values() throws IOException {
        List<byte[]> values = new ArrayList<>();
        ObjectMapper json = new ObjectMapper();
        try (BufferedReader lines =
                new BufferedReader(
                        new InputStreamReader(
                                new GZIPInputStream(
                                        Objects.requireNonNull(
                                                TempoRecords.class.getResourceAsStream(
                                                        "/kafka/records.jsonl.gz"))),
                                StandardCharsets.UTF_8))) {
            String line;
            while ((line = lines.readLine()) != null) {
                values.add(json.readTree(line).get("value").binaryValue());
            }
        }
        return values;
    }
}
