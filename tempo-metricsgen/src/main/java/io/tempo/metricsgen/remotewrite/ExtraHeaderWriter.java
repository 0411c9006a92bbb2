package io.tempo.metricsgen.remotewrite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;

import io.tempo.core.config.ExtraHeaders;
import io.tempo.core.files.FileFailure;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds a receiver's {@code http_headers} to its requests. Files are read for each request, so that
 * a secret can be replaced while the process runs. Thread-safe.
 */
final class ExtraHeaderWriter {

    /** The size limit of a header's file, which exceeds what servers accept in one header. */
    private static final int MAX_FILE_BYTES = 64 << 10;

    private final String key;
    private final List<ExtraHeaders.Header> headers;
    private final RateLimitedLogger warnings = new RateLimitedLogger(ExtraHeaderWriter.class);

    /** Warns at once of files that cannot be used. The key is for these warnings. */
    ExtraHeaderWriter(String key, List<ExtraHeaders.Header> headers) {
        this.key = key;
        this.headers = headers;
        addTo(HttpHeaders.builder());
    }

    /** Leaves out the headers that the request already has, such as the tenant and credentials. */
    void addTo(HttpHeadersBuilder request) {
        for (ExtraHeaders.Header header : headers) {
            if (request.contains(header.name())) {
                warn(header, "the request already has this header");
                continue;
            }
            try {
                request.add(header.name(), values(header));
            } catch (IOException e) {
                warn(header, FileFailure.describe(e));
            } catch (InvalidPathException e) {
                warn(header, e.getMessage());
            }
        }
    }

    private static List<String> values(ExtraHeaders.Header header) throws IOException {
        List<String> values = new ArrayList<>();
        header.values().forEach(value -> values.add(value.value()));
        for (String file : header.files()) {
            try (InputStream in = Files.newInputStream(Path.of(file))) {
                byte[] content = in.readNBytes(MAX_FILE_BYTES + 1);
                String value = new String(content, ISO_8859_1).strip();
                if (content.length > MAX_FILE_BYTES || !ExtraHeaders.isValue(value)) {
                    throw new IOException(
                            file
                                    + ": expected one line of printable ASCII characters, up to 64"
                                    + " KiB");
                }
                values.add(value);
            }
        }
        return values;
    }

    private void warn(ExtraHeaders.Header header, String reason) {
        warnings.warn(header.name(), "{}: {} is not sent: {}", key, header.name(), reason);
    }
}
