package io.tempo.querier.diagnosis.incident;

import com.google.common.hash.Hashing;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies an incident by its start and a hash of its cause, such as {@code
 * 20260314-090700-3fa9c1}. With the id, an incident can be found again although incidents are not
 * stored.
 *
 * <p>While traces are split across blocks, an incident may appear to start one or two time steps
 * early, if a caller had an unrelated error just before. Compaction corrects the start, which
 * changes the id. A link with either id finds the incident.
 *
 * @param second the start in Unix seconds; the text shows it in UTC
 * @param cause six hexadecimal digits
 */
public record IncidentId(long second, String cause) {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss")
                    .withResolverStyle(ResolverStyle.STRICT)
                    .withZone(ZoneOffset.UTC);

    private static final Pattern TEXT = Pattern.compile("([12]\\d{7}-\\d{6})-([0-9a-f]{6})");

    static IncidentId of(long second, Anomaly.Kind kind, String suspect) {
        return new IncidentId(
                second,
                Hashing.farmHashFingerprint64()
                        .hashString(kind + " " + suspect, StandardCharsets.UTF_8)
                        .toString()
                        .substring(0, 6));
    }

    /** Parses the {@link #text} of an id; empty if the text is not a valid id. */
    public static Optional<IncidentId> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        try {
            return parts.matches()
                    ? Optional.of(
                                    new IncidentId(
                                            TIME.parse(parts.group(1), Instant::from)
                                                    .getEpochSecond(),
                                            parts.group(2)))
                            .filter(id -> id.second >= 0)
                    : Optional.empty();
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }

    /** Returns the id as users see it, such as {@code 20260314-090700-3fa9c1}. */
    public String text() {
        return TIME.format(Instant.ofEpochSecond(second)) + "-" + cause;
    }
}
