package io.tempo.querier.diagnosis.alert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.incident.FaultState;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and reads alerts in the form of Alertmanager's API v2. Thread-safe. */
final class AlertJson {

    static final String ALERT_NAME = "TempoIncident";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern LABEL_NAME = Pattern.compile("[a-zA-Z_][a-zA-Z0-9_]*");
    private static final Pattern INVISIBLE =
            Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\\s]+");
    private static final Pattern URL_QUERY = Pattern.compile("(?<=[\\w/])\\?[\\w%.-]++=[^\\s”]*+");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm 'UTC'").withZone(ZoneOffset.UTC);
    private static final String NAMESPACE = "namespace";
    private static final int MAX_MESSAGE = 200;
    private static final int MAX_SERVICES = 20;

    private final Map<String, String> externalLabels;
    private final Supplier<Optional<IncidentLinks>> links;

    /**
     * Creates a writer.
     *
     * @throws IOException if Alertmanager would refuse the name of an external label
     */
    AlertJson(Map<String, String> externalLabels, Supplier<Optional<IncidentLinks>> links)
            throws IOException {
        for (String name : externalLabels.keySet()) {
            if (!LABEL_NAME.matcher(name).matches()) {
                throw new IOException(
                        "alertmanager.external_labels: expected a name of letters, digits and"
                                + " underscores, such as cluster, found "
                                + name);
            }
        }
        this.externalLabels = externalLabels;
        this.links = links;
    }

    byte[] write(List<Alert> alerts) {
        ArrayNode body = JsonNodeFactory.instance.arrayNode();
        Optional<IncidentLinks> ui = links.get();
        for (Alert alert : alerts) {
            ObjectNode json = body.addObject();
            writeLabels(alert.labels(), json.putObject("labels"));
            ObjectNode annotations =
                    json.putObject("annotations")
                            .put("summary", plain(summary(alert.latest())))
                            .put("description", plain(description(alert)));
            putUnlessEmpty(annotations, "services", plain(servicesOf(alert.latest())));
            json.put("startsAt", alert.startsAt().toString())
                    .put("endsAt", alert.endsAt().toString());
            if (ui.isPresent()) {
                String link = ui.get().to(alert.labels().tenant(), alert.latest().id());
                annotations.put("link", link);
                json.put("generatorURL", link);
            }
        }
        return body.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns the start of each alert in a list from Alertmanager that has exactly the labels that
     * this writer would give it. Other installations may use the same Alertmanager.
     *
     * @throws IOException if the list is not JSON
     */
    Map<Alert.Labels, Instant> readStarts(byte[] body) throws IOException {
        Map<Alert.Labels, Instant> starts = new HashMap<>();
        for (JsonNode alert : JSON.readTree(body)) {
            try {
                Instant start = Instant.parse(alert.path("startsAt").asText());
                JsonNode json = alert.path("labels");
                // The environment may be an external label, and not that of the fault.
                Stream.of(json.path("environment").asText(), "")
                        .map(environment -> readLabels(json, environment))
                        .filter(labels -> isWrittenAs(labels, json))
                        .forEach(labels -> starts.put(labels, start));
            } catch (IllegalArgumentException | DateTimeException _) {
                // The alert is from another sender.
            }
        }
        return starts;
    }

    private boolean isWrittenAs(Alert.Labels labels, JsonNode json) {
        ObjectNode own = JSON.createObjectNode();
        writeLabels(labels, own);
        // Alertmanager drops labels that are empty.
        return own.removeIf(value -> value.asText().isEmpty()).equals(json);
    }

    private Alert.Labels readLabels(JsonNode json, String environment) {
        String dependency = json.path("dependency").asText();
        return new Alert.Labels(
                new TenantId(json.path("tenant").asText()),
                environment,
                hasNamespace() ? "" : json.path(NAMESPACE).asText(),
                IncidentKind.valueOf(json.path("kind").asText().toUpperCase(Locale.ROOT)),
                new FaultState.Culprit(
                        dependency.isEmpty() ? json.path("service").asText() : "", dependency),
                Severity.valueOf(json.path("severity").asText().toUpperCase(Locale.ROOT)));
    }

    private boolean hasNamespace() {
        return externalLabels.containsKey(NAMESPACE);
    }

    private void writeLabels(Alert.Labels labels, ObjectNode json) {
        externalLabels.forEach(json::put);
        json.put("alertname", ALERT_NAME)
                .put("tenant", labels.tenant().value())
                .put("severity", labels.severity().word())
                .put("kind", labels.kind().word());
        putUnlessEmpty(json, "environment", labels.environment());
        // The default rules of kube-prometheus mute warnings in the namespace of a critical alert.
        putUnlessEmpty(json, NAMESPACE, hasNamespace() ? "" : labels.namespace());
        // Unlike the others, this name may come from a user, as the host of a webhook does.
        String dependency = plain(labels.culprit().dependency());
        putUnlessEmpty(json, "dependency", dependency);
        // Templates and group_by rely on this label, so a dependency has it too. Its callers
        // would not be stable.
        putUnlessEmpty(json, "service", labels.culprit().service() + dependency);
        json.put("cause", causeOf(labels));
    }

    /** Returns six hexadecimal digits that stay the same when a fault becomes more severe. */
    private static String causeOf(Alert.Labels labels) {
        String fault =
                String.join(
                        " ",
                        labels.kind().word(),
                        labels.environment(),
                        labels.culprit().service(),
                        plain(labels.culprit().dependency()));
        return Hashing.farmHashFingerprint64()
                .hashString(fault, StandardCharsets.UTF_8)
                .toString()
                .substring(0, 6);
    }

    private static String servicesOf(FaultState fault) {
        return fault.suspects().stream()
                .map(FaultState.Culprit::service)
                .filter(name -> !name.isEmpty())
                .sorted()
                .limit(MAX_SERVICES)
                .collect(Collectors.joining(", "));
    }

    private static void putUnlessEmpty(ObjectNode json, String name, String value) {
        if (!value.isEmpty()) {
            json.put(name, value);
        }
    }

    private static String summary(FaultState fault) {
        if (fault.incident().isEmpty()) {
            String culprit = fault.culprit().service() + fault.culprit().dependency();
            return (culprit.isEmpty() ? "Every service" : culprit)
                    + switch (fault.kind()) {
                        case ERRORS, FAILING -> " has errors";
                        case SLOWER -> " is slow";
                        case MORE_CALLS -> " makes more calls";
                        case FEWER_CALLS -> " is silent";
                    };
        }
        Incident incident = fault.incident().get();
        String title = incident.description().title();
        String message =
                incident.cause() == null || title.endsWith("”")
                        ? ""
                        : incident.cause().message().strip();
        if (message.codePointCount(0, message.length()) > MAX_MESSAGE) {
            message = message.substring(0, message.offsetByCodePoints(0, MAX_MESSAGE)) + "…";
        }
        return message.isEmpty() ? title : title + ": “" + message + "”";
    }

    private static String description(Alert alert) {
        FaultState fault = alert.latest();
        List<String> sentences = new ArrayList<>();
        sentences.add(fault.incident().map(one -> one.description().text()).orElse(summary(fault)));
        fault.incident()
                .map(Incident::release)
                .ifPresent(release -> sentences.add("It began with release " + release.version()));
        if (fault.occurrences() > 1) {
            sentences.add(fault.occurrences() + " times since " + time(fault.since()));
        }
        status(alert).ifPresent(sentences::add);
        return String.join(". ", sentences) + ".";
    }

    private static Optional<String> status(Alert alert) {
        String end = time(alert.latest().end());
        if (alert.isLost()) {
            return Optional.of("It was last detected at " + end + ", and no recovery was seen");
        }
        return Optional.ofNullable(
                switch (alert.latest().phase()) {
                    case ONGOING -> null;
                    case WITHOUT_TRAFFIC ->
                            "Since " + end + " there were too few requests to show a recovery";
                    case RECOVERED -> "Recovered at " + end;
                    case BASELINE -> "It has not recovered: after a day, this is the new baseline";
                });
    }

    private static String time(Instant instant) {
        return TIME.format(instant);
    }

    /**
     * Replaces what chat systems take for mentions, links and code by similar characters.
     * Alertmanager passes text on to them unescaped. Drops the queries of URLs, which may hold
     * tokens.
     */
    private static String plain(String text) {
        return INVISIBLE
                .matcher(URL_QUERY.matcher(text).replaceAll("?…"))
                .replaceAll(" ")
                .replace('<', '‹')
                .replace('>', '›')
                .replace('@', '＠')
                .replace('`', '\'')
                .replace("](", "] (");
    }
}
