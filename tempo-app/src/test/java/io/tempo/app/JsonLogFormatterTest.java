package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;
import java.util.logging.Level;
import java.util.logging.LogRecord;

final class JsonLogFormatterTest {

    @Test
    void aRecordIsOneLineOfJsonAlsoWithAStackTrace() throws IOException {
        LogRecord record = new LogRecord(Level.WARNING, "a \"{0}\"\nline");
        record.setParameters(new Object[] {"second"});
        record.setInstant(Instant.EPOCH);
        record.setLoggerName("io.tempo.app.Server");
        assertThat(new JsonLogFormatter().format(record))
                .isEqualTo(
                        """
                        {"ts":"1970-01-01T00:00:00Z","level":"warn","caller":"Server",\
                        "msg":"a \\"second\\"\\nline"}
                        """);

        record.setThrown(new IOException("disk full"));
        String line = new JsonLogFormatter().format(record);
        assertThat(line).hasLineCount(1);
        assertThat(new ObjectMapper().readTree(line).path("err").asText())
                .startsWith("java.io.IOException: disk full")
                .contains("\tat io.tempo.app.JsonLogFormatterTest");
    }
}
